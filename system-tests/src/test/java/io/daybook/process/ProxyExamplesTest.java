package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.manual.Manual;
import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the Python and JavaScript examples of docs/develop/http.md, if their interpreters are installed. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
@Tag("interop")
class ProxyExamplesTest {
    @TempDir
    static Path directory;

    private static DaybookProcess dev;
    private static String proxy;

    @BeforeAll
    static void start() throws IOException {
        dev = DaybookProcess.start(
                directory.resolve("dev.log"),
                Map.of("XDG_RUNTIME_DIR", directory.toString()),
                DaybookProcess.devOnFreePorts(
                        "--data", directory.resolve("data").toString()));
        Matcher http = Pattern.compile("http=(\\S+)").matcher(dev.awaitReady());
        assertThat(http.find()).isTrue();
        proxy = "http://" + http.group(1);
    }

    @AfterAll
    static void stop() throws Exception {
        dev.close();
    }

    @ParameterizedTest
    @CsvSource({"python, python3, from-python", "js, node, from-node"})
    void runs(String language, String interpreter, String stream) throws Exception {
        Programs.require(Programs.installed(interpreter) != null, interpreter + " is not installed");
        Path program = directory.resolve("example." + language);
        Files.writeString(program, Manual.exampleRunBy(ProxyExamplesTest.class, stream));

        ProcessBuilder builder = new ProcessBuilder(interpreter, program.toString()).redirectErrorStream(true);
        builder.environment().put("DAYBOOK", proxy);
        builder.environment()
                .keySet()
                .removeIf(name -> name.toLowerCase(java.util.Locale.ROOT).endsWith("_proxy"));
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

        assertThat(output).isEqualTo("0 hello\n1 world\n");
        assertThat(process.waitFor()).isZero();
    }
}
