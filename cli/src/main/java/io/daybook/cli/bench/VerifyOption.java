package io.daybook.cli.bench;

import io.daybook.base.config.DataSize;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** The option that limits how much a write benchmark reads back. */
final class VerifyOption {
    private long bytes = Long.MAX_VALUE;

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // picocli injects this field
    private CommandSpec spec;

    @Option(
            names = "--verify-last",
            paramLabel = "SIZE",
            description =
                    "read back only this amount of data, from the ends of all ledgers or streams together (default: all data that has not been deleted)")
    private void setLast(DataSize size) {
        if (size.bytes() == 0) {
            throw new ParameterException(spec.commandLine(), "--verify-last 0B verifies nothing; use a size above 0");
        }
        bytes = size.bytes();
    }

    /** Returns the number of bytes to read back, or {@link Long#MAX_VALUE} for all. */
    long bytes() {
        return bytes;
    }
}
