package io.daybook.cli.connection;

import io.daybook.base.config.WrittenValue;
import io.daybook.cli.connection.DevDiscovery.Endpoints;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Which cluster a command talks to: {@code --metadata}, else {@code DAYBOOK_METADATA}, else what the configuration file says, else the running {@code dev}
 * cluster.
 */
public final class MetadataOption {
    private static final String VARIABLE = "DAYBOOK_METADATA";

    @Option(
            names = "--metadata",
            paramLabel = "URI",
            description =
                    "the cluster, such as zk+hierarchical://127.0.0.1:2181/ledgers; else $DAYBOOK_METADATA, else the running dev cluster")
    private @Nullable String uri;

    /**
     * The URI as text; says on standard error which one it is unless it was given on the command line.
     *
     * @param configured the one of the file that {@code --config} names, if any
     */
    public String choose(@Nullable String configured) {
        String found = find(configured);
        if (found == null) {
            throw new CommandFailure(
                    ExitCode.UNAVAILABLE,
                    "no cluster was named and no dev cluster is running; start one with 'daybook dev', or name one with --metadata or "
                            + VARIABLE);
        }
        return found;
    }

    /** As {@link #choose}, but null if there is none. */
    public @Nullable String find(@Nullable String configured) {
        if (uri != null) {
            return WrittenValue.plain(uri);
        }
        String variable = variable();
        if (variable != null) {
            System.err.println("using " + variable + " from " + VARIABLE);
            return variable;
        }
        if (configured != null) {
            return configured;
        }
        Endpoints dev = DevDiscovery.running();
        if (dev != null) {
            System.err.println("using the dev cluster at " + dev.metadata());
            return dev.metadata();
        }
        return null;
    }

    /** Whether the command line itself names a cluster. */
    public boolean onCommandLine() {
        return uri != null;
    }

    /** The URI given on the command line or in the environment, or null. */
    public @Nullable String given() {
        return uri != null ? WrittenValue.plain(uri) : variable();
    }

    private static @Nullable String variable() {
        String variable = WrittenValue.plain(Objects.requireNonNullElse(System.getenv(VARIABLE), ""));
        return variable.isEmpty() ? null : variable;
    }
}
