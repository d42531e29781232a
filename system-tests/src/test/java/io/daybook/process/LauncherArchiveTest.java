package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.process.LauncherTest.ScriptResult;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the launcher script creates and selects the class data sharing archive of an installation. */
@Timeout(120)
class LauncherArchiveTest {
    /** Selects a JDK that counts its dumps in a file, and otherwise prints whether it was given an archive. */
    private static final String FAKE_JDK = """
            mkdir -p jdk/bin jdk/lib && echo 'JAVA_VERSION="25.0.1"' >jdk/release && : >jdk/lib/modules
            cat >jdk/bin/java <<'END'
            #!/bin/sh
            for option; do case $option in -XX:SharedArchiveFile=*) archive=${option#*=} ;; esac; done
            [ "$1" = -Xshare:dump ] || { [ -n "$archive" ] && exec echo archive || exec echo default; }
            echo dump >>"$JAVA_HOME/dumps" && : >"$archive" && exit "${DUMP_CODE:-0}"
            END
            chmod +x jdk/bin/java && export JAVA_HOME=$PWD/jdk
            """;

    @TempDir
    private Path directory;

    private Path lib;

    @BeforeEach
    void unpack() throws IOException {
        Path home = directory.resolve("daybook 1.0");
        lib = Files.createDirectories(home.resolve("lib"));
        Files.copy(
                Path.of("../daybook"),
                Files.createDirectory(home.resolve("bin")).resolve("daybook"));
        LauncherTest.copyJvmOptions(home.resolve("conf"));
        LauncherTest.program(lib.resolve("daybook-tests.jar"));
        Files.writeString(lib.resolve("classes.list"), "java/lang/Object\n");
    }

    @Test
    void usesTheArchiveOnlyWithTheSameJarsJdkAndPath() throws Exception {
        ScriptResult ran = run(FAKE_JDK + """
                check() { printf '%s: ' "$1" && daybook*/bin/daybook dev && daybook*/bin/daybook --archive-classes; }
                check new
                check unchanged
                touch -t 200101010000 daybook*/lib/*.jar && check jar
                touch -t 200101010000 jdk/lib/modules && check jdk
                mv daybook* daybook-moved && check path
                printf 'own option: ' && DAYBOOK_JAVA_OPTS=-Xshare:on daybook*/bin/daybook dev
                printf 'benchmark: ' && daybook*/bin/daybook bench write
                printf 'bookie: ' && daybook*/bin/daybook bookie start
                printf 'proxy: ' && daybook*/bin/daybook proxy start
                ls daybook*/lib | grep -c jsa
                """);

        assertThat(ran.errors()).isEmpty();
        assertThat(ran.output().lines())
                .containsExactly(
                        "new: default",
                        "unchanged: archive",
                        "jar: default",
                        "jdk: default",
                        "path: default",
                        "own option: default",
                        "benchmark: default",
                        "bookie: default",
                        "proxy: default",
                        "2");
    }

    @Test
    void keepsOnlyTheLogOfAFailedDumpAndDoesNotRetryAtOnce() throws Exception {
        ScriptResult ran = run(FAKE_JDK + """
                DUMP_CODE=1 daybook*/bin/daybook --archive-classes; echo $?
                for log in daybook*/lib/*.log; do echo first >"$log"; done
                daybook*/bin/daybook --version && cat daybook*/lib/classes-*
                """);

        assertThat(ran.errors())
                .contains("cannot create the class cache", ".log")
                .hasLineCount(1);
        assertThat(ran.output().lines()).containsExactly("1", "default", "first");
    }

    @Test
    @Tag("deploy")
    void createsOneArchiveInTheBackgroundAfterConcurrentFirstRuns() throws Exception {
        ScriptResult ran = run(FAKE_JDK + """
                unset HOME
                for run in 1 2 3 4; do daybook*/bin/daybook --version >/dev/null & done
                wait
                while ls daybook*/lib | grep -q 'jsa[.]'; do sleep 0.1; done
                daybook*/bin/daybook --version && cat jdk/dumps
                """);

        assertThat(ran.errors()).isEmpty();
        assertThat(ran.output().lines()).containsExactly("archive", "dump");
    }

    @Test
    @Tag("deploy")
    void ignoresAnInvalidArchiveSilently() throws Exception {
        // The real JDK rejects a malformed class list at once, and the log of that failure has the archive's name.
        Files.writeString(lib.resolve("classes.list"), "@malformed\n");
        ScriptResult ran = run("""
                daybook*/bin/daybook --archive-classes 2>/dev/null
                for log in daybook*/lib/*.jsa.log; do mv "$log" "${log%.log}"; done
                daybook*/bin/daybook --version
                """);

        assertThat(ran.errors()).isEmpty();
        assertThat(ran.output()).startsWith("daybook ").hasLineCount(1);
    }

    private ScriptResult run(String script) throws IOException, InterruptedException {
        return LauncherTest.run(directory, script);
    }
}
