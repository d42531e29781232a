package io.daybook.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.suite.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks the syntax of all JavaScript and nginx examples of the manual. */
@Tag("interop")
class ExampleSyntaxTest {
    @TempDir
    private Path directory;

    @Test
    void nodeAcceptsEveryScript() throws Exception {
        Programs.require(Programs.installed("node") != null, "node is not installed");
        check("js", "%s", "node", "--check", directory + "/example.mjs");
    }

    @Test
    void nginxAcceptsEveryConfiguration() throws Exception {
        String template = """
                user root;
                pid nginx.pid;
                events {}
                http {
                    access_log off;
                    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp;
                    uwsgi_temp_path tmp; scgi_temp_path tmp;
                    server { listen unix:nginx.sock; %s }
                }
                """;
        check(
                "nginx",
                template,
                Programs.fetched("nginx", "nginx"),
                "-t",
                "-e",
                "stderr",
                "-p",
                directory.toString(),
                "-c",
                directory + "/example.conf");
    }

    private void check(String kind, String template, String... command) throws Exception {
        for (String example : Manual.examples(block -> block.kind().equals(kind))) {
            assertThat(errors(template.formatted(example), command)).as(example).isEmpty();
        }
        assertThat(errors(template.formatted("broken example;"), command)).contains("broken");
    }

    /** Writes the file that the command's last word names, and returns the command's output if it fails. */
    private String errors(String text, String... command) throws Exception {
        Files.writeString(Path.of(command[command.length - 1]), text);
        Process tool = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .start();
        String output = new String(tool.getInputStream().readAllBytes(), UTF_8);
        return tool.waitFor() == 0 ? "" : "failed: " + output;
    }
}
