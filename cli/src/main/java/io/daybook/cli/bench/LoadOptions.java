package io.daybook.cli.bench;

import io.daybook.base.config.DataSize;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.Replication;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that all benchmarks share: the entry size, the replication, and the directory of a temporary cluster. */
final class LoadOptions {
    @Option(
            names = "--size",
            paramLabel = "SIZE",
            defaultValue = "1KiB",
            description =
                    "size of each entry or record: 8B to 4MiB, or to 1MiB for 'bench compare' (default: ${DEFAULT-VALUE})")
    private DataSize size = DataSize.kibibytes(1);

    @Option(
            names = "--replication",
            paramLabel = "E/Qw/Qa",
            defaultValue = "3/3/2",
            description = "ensemble size, write quorum and ack quorum (default: ${DEFAULT-VALUE})")
    private Replication replication = Replication.DEFAULT;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description =
                    "start a temporary cluster under this directory, and so measure its disk (default: the system's temporary directory)")
    private @Nullable Path data;

    DataSize size() {
        return size;
    }

    Replication replication() {
        return replication;
    }

    /** Returns the parent directory of a temporary cluster, or null for the system's temporary directory. */
    @Nullable
    Path data() {
        return data;
    }

    /** Fails the command if {@code --data} is not a writable directory. */
    void checkData() {
        if (data != null && !(Files.isDirectory(data) && Files.isWritable(data))) {
            throw new CommandFailure(ExitCode.USAGE, "--data %s is not a writable directory".formatted(data));
        }
    }
}
