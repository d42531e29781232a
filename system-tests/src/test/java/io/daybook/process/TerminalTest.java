package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.process.LauncherTest.ScriptResult;
import io.daybook.suite.Programs;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the launcher under a pseudo-terminal, which the {@code script} program of util-linux provides. */
@Tag("cli")
class TerminalTest {
    @Test
    void drawsBarsOnlyOnATerminalAndDespiteRedirectedInput(@TempDir Path directory) throws Exception {
        Programs.require(Programs.installed("script") != null, "script is not installed");
        LauncherTest.build(directory.resolve("checkout"));
        Files.writeString(directory.resolve("input"), ("x".repeat(1023) + "\n").repeat(300));
        ScriptResult ran;
        try (EmbeddedBookies cluster = EmbeddedBookies.start(1)) {
            Files.writeString(directory.resolve("session"), """
                    stty columns 70
                    append() { checkout/daybook stream append s --create --replication 1/1/1 --metadata %s; }
                    append <input >/dev/null
                    cat input | append
                    append <input 2>log
                    """.formatted(cluster.uri()));
            ran = LauncherTest.run(directory, "TERM=xterm script -qec 'sh session' /dev/null");
        }

        assertThat(ran.code()).as(ran.output()).isZero();
        assertThat(ran.output()).containsPattern("appending .* 300/\\? records");
        List<String> screen = ran.output()
                .replaceAll("[^\n]*\r\033\\[K", "")
                .lines()
                .filter(line -> !line.contains("SlowCalls"))
                .toList();
        assertThat(screen)
                .satisfiesExactly(
                        line -> assertThat(line)
                                .startsWith("appending 100%")
                                .contains("300/300 KiB")
                                .hasSizeLessThan(70),
                        line -> assertThat(line).isEqualTo("appended 300 records to s; its tail is 300"),
                        line -> assertThat(line).isEqualTo("appended 300 records to s; its tail is 600"));
        assertThat(directory.resolve("log"))
                .content()
                .contains("its tail is 900")
                .doesNotContain("\r");
    }
}
