package io.daybook.cli.bench;

import io.daybook.benchmarks.compare.ComparisonAborted;
import io.daybook.benchmarks.compare.ComparisonWorkspace;
import io.daybook.benchmarks.compare.DataDisk;
import io.daybook.benchmarks.load.VerificationException;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option {@code --data} of the benchmarks that always start temporary clusters. */
final class WorkspaceOption {
    @Option(
            names = "--data",
            paramLabel = "DIR",
            description =
                    "start the temporary clusters under this directory (default: the system's temporary directory)")
    private @Nullable Path data;

    /** A benchmark that keeps its clusters in a workspace. */
    interface Run<T> {
        T in(ComparisonWorkspace workspace, ShutdownSignal shutdown) throws IOException;
    }

    /** Fails the command unless the directory is writable. */
    void check() {
        requireWritable("--data", directory());
    }

    /** Runs a benchmark, and converts an abort or a failed verification to a failure of the command. */
    <T> T run(Run<T> benchmark) throws IOException {
        try (ShutdownSignal shutdown = new ShutdownSignal()) {
            ComparisonWorkspace workspace = new ComparisonWorkspace(directory(), shutdown::received);
            workspace.requireSpace(DataDisk.RESERVE_BYTES);
            return benchmark.in(workspace, shutdown);
        } catch (ComparisonAborted aborted) {
            throw BenchCompare.failure(aborted);
        } catch (VerificationException mismatch) {
            throw new CommandFailure(ExitCode.PROBLEMS, "the verification failed: " + mismatch.getMessage(), mismatch);
        }
    }

    private Path directory() {
        return Objects.requireNonNullElse(data, Path.of(System.getProperty("java.io.tmpdir")));
    }

    static void requireWritable(String option, Path directory) {
        if (!(Files.isDirectory(directory) && Files.isWritable(directory))) {
            throw new CommandFailure(ExitCode.USAGE, "%s %s is not a writable directory".formatted(option, directory));
        }
    }
}
