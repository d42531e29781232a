package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.manual.Manual;
import io.daybook.suite.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Follows the quick start of the README, on free ports. {@code TutorialsTest} runs its Java program. */
@Tag("kafka")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class QuickStartTest {
    @Test
    void theCommandsWriteAndReadRecords(@TempDir Path directory) throws Exception {
        Programs.require(Programs.installed("curl") != null, "curl is not installed");
        Programs.require(Programs.installed("kcat") != null, "kcat is not installed");
        List<String> commands = Manual.examplesRunBy(QuickStartTest.class).stream()
                .flatMap(String::lines)
                .toList();
        assertThat(commands).as("the command that the sandbox runs").startsWith("./daybook dev --data data");

        StringBuilder output = new StringBuilder();
        try (KafkaSandbox sandbox = new KafkaSandbox(directory)) {
            for (String command : commands.subList(1, commands.size())) {
                if (command.contains("stream tail")) {
                    Path log = directory.resolve("tail.log");
                    Process tail = sandbox.start(log, sandbox.shell("exec " + command));
                    // The command prints only records that arrive after it has started.
                    while (tail.isAlive() && !Files.readString(log).contains("fresh")) {
                        sandbox.run("fresh\n", sandbox.shell("./daybook stream append numbers"));
                    }
                    assertThat(log).content().contains("fresh");
                } else {
                    output.append(sandbox.run("", sandbox.shell(command)));
                }
            }
        }

        assertThat(output)
                .containsSubsequence("998\n999\n1000\n", "\"one\"", "\"two\"")
                .endsWith("one\ntwo\n");
    }
}
