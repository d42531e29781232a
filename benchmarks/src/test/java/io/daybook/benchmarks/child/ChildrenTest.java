package io.daybook.benchmarks.child;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 2, unit = TimeUnit.MINUTES)
final class ChildrenTest {
    private static final List<String> SMALL = List.of("-Xmx32m", "-XX:TieredStopAtLevel=1");

    @TempDir
    private Path directory;

    /** Prints its arguments and runs until it is stopped. */
    public static final class EndlessProgram {
        public static void main(String[] args) throws InterruptedException {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                System.out.println("shutdown hook ran");
                System.out.flush();
            }));
            System.out.println("ready " + String.join(" ", args));
            new CountDownLatch(1).await();
        }
    }

    /** Exits with an exception. */
    public static final class FailingProgram {
        public static void main(String[] args) {
            throw new IllegalStateException("no " + args[0]);
        }
    }

    /** Starts and suspends a child, prints its id, and runs until it is stopped. */
    public static final class SuspendingProgram {
        public static void main(String[] args) throws Exception {
            Child child = new Children().start("it", command(EndlessProgram.class), Path.of(args[0]));
            child.suspend();
            System.out.println(child.pid());
            child.exitCode();
        }
    }

    private static JavaCommand command(Class<?> main, String... args) {
        return JavaCommand.withCurrentClassPath(SMALL, main.getName(), List.of(args));
    }

    @Test
    void stopsChildrenGracefullyAndWaitsForTheirExit() throws Exception {
        try (Children children = new Children()) {
            Child child = children.start("it", command(EndlessProgram.class, "a", "b c"), directory.resolve("log"));
            assertThat(child.output().readLine()).isEqualTo("ready a b c");
            ProcessHandle process = ProcessHandle.of(child.pid()).orElseThrow();
            assertThat(children.pids()).containsExactly(child.pid());

            children.stop();

            assertThat(process.isAlive()).isFalse();
            assertThat(child.output().readLine()).as("its hooks ran").isEqualTo("shutdown hook ran");
            assertThat(children.pids()).isEmpty();
            assertThat(children.start("another", command(EndlessProgram.class), directory.resolve("log"))
                            .output()
                            .readLine())
                    .isEqualTo("ready ");
        }
    }

    @Test
    void childrenInheritTheNativeLibraryPaths() {
        assertThat(command(EndlessProgram.class).line())
                .contains(
                        "-Djava.library.path=" + System.getProperty("java.library.path"),
                        "-Djava.io.tmpdir=" + System.getProperty("java.io.tmpdir"));
    }

    @Test
    void childrenIgnoreCtrlC() throws Exception {
        try (Children children = new Children()) {
            Child child = children.start("it", command(EndlessProgram.class), directory.resolve("log"));
            assertThat(child.output().readLine()).isEqualTo("ready ");

            new ProcessBuilder("sh", "-c", "kill -INT " + child.pid()).start().waitFor();

            assertThat(child.waitForExit(200)).isFalse();
            assertThat(Files.readString(Path.of("/proc", Long.toString(child.pid()), "status")))
                    .as("signals that are ignored, among them number 2")
                    .containsPattern("SigIgn:\\s[0-9a-f]*[2367abef]\n");
        }
    }

    @Test
    void suspendsAndResumesAChild() throws Exception {
        try (Children children = new Children()) {
            Child child = children.start("it", command(EndlessProgram.class), directory.resolve("log"));
            Path status = Path.of("/proc", Long.toString(child.pid()), "status");

            child.suspend();
            await().until(() -> Files.readString(status).contains("(stopped)"));
            child.resume();

            assertThat(Files.readString(status)).doesNotContain("(stopped)");
        }
    }

    @Test
    void aSuspendedChildExitsWhenItsParentIsKilled() throws Exception {
        Path log = directory.resolve("log");
        try (Children children = new Children()) {
            Child parent = children.start("parent", command(SuspendingProgram.class, log.toString()), log);
            ProcessHandle child =
                    ProcessHandle.of(Long.parseLong(parent.output().readLine())).orElseThrow();
            try {
                parent.kill();

                // An orphan counts as alive until it is reaped, but loses its command when it exits.
                await().atMost(1, TimeUnit.MINUTES)
                        .until(() -> child.info().command().isEmpty());
            } finally {
                child.destroyForcibly();
            }
        }
    }

    @Test
    void cannotStartAChildAfterClose() {
        Children children = new Children();
        children.close();

        assertThatThrownBy(() -> children.start("it", command(EndlessProgram.class), directory.resolve("log")))
                .isInstanceOf(IOException.class)
                .hasMessage("it was closed while it started");
    }

    @Test
    void logsUncaughtExceptionAndEndsChild() throws Exception {
        try (Children children = new Children()) {
            Child child = children.start("it", command(FailingProgram.class, "luck"), directory.resolve("log"));

            assertThat(child.exitCode()).isEqualTo(1);
            assertThat(child.log()).anyMatch(line -> line.contains("IllegalStateException: no luck"));
        }
    }

    @Test
    void childExitsWhenItsStandardInputCloses() throws Exception {
        Process process = new ProcessBuilder(command(EndlessProgram.class).line())
                .redirectOutput(directory.resolve("out").toFile())
                .start();

        process.getOutputStream().close();

        assertThat(process.waitFor()).isEqualTo(1);
        assertThat(Files.readString(directory.resolve("out"))).doesNotContain("shutdown hook ran");
    }

    @Test
    void exitWithParentNeedsOnlyItsOwnClassFile() throws Exception {
        Path classes = ExitWithParent.copyTo(directory.resolve("classes"));
        JavaCommand alone = new JavaCommand(SMALL, classes.toString(), EndlessProgram.class.getName(), List.of());

        try (Children children = new Children()) {
            Child child = children.startLogged("it", alone, directory.resolve("log"));

            assertThat(child.exitCode()).isEqualTo(1);
            assertThat(child.lastLogLine())
                    .isEqualTo("there is no class %s on the class path".formatted(EndlessProgram.class.getName()));
        }
    }
}
