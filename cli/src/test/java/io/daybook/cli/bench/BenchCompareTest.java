package io.daybook.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.CommandOutcome;
import io.daybook.cli.support.ExitCode;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the argument checks of {@code bench compare}, which run before any process is started. */
final class BenchCompareTest {
    @TempDir
    private Path directory;

    @Test
    void rejectsInvalidWorkload() {
        compare("--reps", "0").assertFailed(ExitCode.USAGE, "--reps 0");
        compare("--size", "2MiB").assertFailed(ExitCode.USAGE, "2MiB", "1MiB");
        compare("--size", "1B")
                .assertFailed(
                        ExitCode.USAGE,
                        "the record size must be between 8 bytes (the record header) and 4 MiB, but is 1");
        compare("--window", "20000").assertFailed(ExitCode.USAGE, "--window 20,000", "10,000");
        compare("--ledgers", "100", "--window", "10").assertFailed(ExitCode.USAGE, "window of 10");
        compare("--rate", "0").assertFailed(ExitCode.USAGE, "--rate 0", "nor 'half'");
        compare("--rate", "NaN").assertFailed(ExitCode.USAGE, "--rate NaN", "nor 'half'");
        compare("--rate", "third").assertFailed(ExitCode.USAGE, "--rate third", "nor 'half'");
        assertThat(compare("--window", "10", "--rate", "10").code()).isEqualTo(ExitCode.USAGE);
        assertThat(compare("--window", "10", "--rate", "half").code()).isEqualTo(ExitCode.USAGE);
    }

    @Test
    void rejectsAPeerThatCannotRunTheWorkload() {
        compare("--with", "pulsar").assertFailed(ExitCode.USAGE, "'pulsar'", "bookkeeper-tuned");
        compare("--with", "floor,kafka").assertFailed(ExitCode.USAGE, "kafka has no ledgers", "--target stream");
        compare("--with", "bookkeeper", "--target", "stream").assertFailed(ExitCode.USAGE, "has no streams");
        compare("--with", "floor", "--replication", "4/3/2").assertFailed(ExitCode.USAGE, "floor cannot stripe");
        compare("--target", "stream", "--size", "1MiB").assertFailed(ExitCode.USAGE, "distributedlog", "--size");
        compare("--with", "floor,floor").assertFailed(ExitCode.USAGE, "twice");
    }

    @Test
    void rejectsOptionsThatWouldHaveNoEffect() {
        compare("--with", "floor", "--stock-set", "a=b").assertFailed(ExitCode.USAGE, "one product");
        compare("--target", "stream", "--with", "kafka,distributedlog", "--stock-client-set", "a=b")
                .assertFailed(ExitCode.USAGE, "one product");
        compare("--with", "kafka", "--size", "1KiB").assertFailed(ExitCode.USAGE, "--size", "--target stream");
        compare("--verify-last", "0B").assertFailed(ExitCode.USAGE, "--verify-last");
    }

    @Test
    void rejectsWhatDoesNotApplyToCatchingUp() {
        compare("--only", "replay").assertFailed(ExitCode.USAGE, "either catch-up or catch-up-cold");
        compare("--only", "catch-up,catch-up-cold").assertFailed(ExitCode.USAGE, "either catch-up or catch-up-cold");
        compare("--only", "catch-up", "--rate", "10").assertFailed(ExitCode.USAGE, "--rate does not apply");
        compare("--only", "catch-up", "--ledgers", "2").assertFailed(ExitCode.USAGE, "one log");
        compare("--only", "catch-up", "--volume", "1B").assertFailed(ExitCode.USAGE, "smaller than one record");
        compare("--only", "catch-up", "--with", "floor-relay").assertFailed(ExitCode.USAGE, "--target stream");
        compare("--target", "stream", "--with", "floor-relay").assertFailed(ExitCode.USAGE, "--only catch-up");
        compare("--only", "catch-up", "--target", "stream", "--with", "kafka")
                .assertFailed(ExitCode.USAGE, "omit --target");
        compare("--volume", "1MiB").assertFailed(ExitCode.USAGE, "--volume does not apply to appends");
        compare("--with", "kafka", "--volume", "1MiB").assertFailed(ExitCode.USAGE, "--volume does not apply");
    }

    @Test
    void rejectsClassPathWithoutBookKeeper() {
        compare("--stock-class-path", directory + "/*")
                .assertFailed(ExitCode.USAGE, directory.toString(), "bookkeeper-server");
    }

    @Test
    void rejectsMissingDataDirectory() throws Exception {
        Files.createFile(directory.resolve("bookkeeper-server-4.17.3.jar"));

        compare(
                        "--stock-class-path",
                        directory + "/*",
                        "--data",
                        directory.resolve("none").toString())
                .assertFailed(ExitCode.USAGE, "--data", "none");
    }

    private static CommandOutcome compare(String... arguments) {
        String[] all = new String[arguments.length + 2];
        all[0] = "bench";
        all[1] = "compare";
        System.arraycopy(arguments, 0, all, 2, arguments.length);
        return CommandOutcome.daybook(all);
    }
}
