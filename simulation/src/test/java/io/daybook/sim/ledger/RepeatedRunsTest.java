package io.daybook.sim.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.ResourceLeakDetector;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the same seeds give the same events, regardless of the number of threads, the JVM instance, JIT
 * compilation and identity hash codes.
 */
final class RepeatedRunsTest {
    private static final long FIRST_SEED = 77_000;
    private static final long RUNS = 20;
    private static ResourceLeakDetector.Level level = ResourceLeakDetector.getLevel();
    private static String expected = "";

    @BeforeAll
    static void computeExpectedHashes() {
        level = ResourceLeakDetector.getLevel();
        // A crashed node does not release its buffers.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.DISABLED);
        expected = HashSeries.hashes(FIRST_SEED, RUNS, 1);
    }

    @AfterAll
    static void restoreLeakDetection() {
        ResourceLeakDetector.setLevel(level);
    }

    @Test
    void hashesAreTheSameOnSeveralThreads() {
        assertThat(HashSeries.hashes(FIRST_SEED, RUNS, 3)).isEqualTo(expected);
    }

    @Test
    @Tag("soak")
    void hashesAreTheSameWithOtherIdentityHashCodes() throws Exception {
        assertSameInAnotherJvm("-XX:hashCode=2", "-XX:TieredStopAtLevel=1");
    }

    @Test
    @Tag("process")
    void hashesAreTheSameInTheInterpreter() throws Exception {
        assertSameInAnotherJvm("-Xint");
    }

    private static void assertSameInAnotherJvm(String... options) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-XX:+UnlockExperimentalVMOptions", "-Xmx256m", "-XX:+UseSerialGC"));
        command.addAll(List.of(options));
        command.add("-Dorg.slf4j.simpleLogger.defaultLogLevel=off");
        command.addAll(
                List.of("-cp", System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"))));
        command.addAll(List.of(HashSeries.class.getName(), Long.toString(FIRST_SEED), Long.toString(RUNS)));
        Process process = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.waitFor()).as("exit status").isZero();
            assertThat(output.strip()).isEqualTo(expected);
        } finally {
            process.destroyForcibly();
        }
    }
}
