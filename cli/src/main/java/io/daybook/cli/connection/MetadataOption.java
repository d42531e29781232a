package io.daybook.cli.connection;

import io.daybook.base.config.WrittenValue;
import io.daybook.cli.connection.DevDiscovery.Endpoints;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Selects the cluster of a command. The sources, in order of precedence, are {@code --metadata},
 * {@code DAYBOOK_METADATA}, the configuration file, and the running {@code dev} cluster.
 */
public final class MetadataOption {
    private static final String VARIABLE = "DAYBOOK_METADATA";

    @Option(
            names = "--metadata",
            paramLabel = "URI",
            description =
                    "metadata URI of the cluster, such as zk+hierarchical://127.0.0.1:2181/ledgers (default: $DAYBOOK_METADATA, the configuration file, or the running dev cluster)")
    private @Nullable String uri;

    private boolean noticeDeferred;
    private @Nullable String deferredNotice;

    /**
     * Returns the metadata URI. If it comes from the environment or the {@code dev} cluster, prints it on standard
     * error, unless that notice is deferred.
     *
     * @param configured the URI in the configuration file, or null
     * @throws CommandFailure if no source has a URI
     */
    public String choose(@Nullable String configured) {
        String found = find(configured);
        if (found == null) {
            throw new CommandFailure(
                    ExitCode.UNAVAILABLE,
                    "no cluster is selected and no dev cluster is running; start one with 'daybook dev', or select one with --config, --metadata, DAYBOOK_CONFIG or "
                            + VARIABLE);
        }
        return found;
    }

    /** Returns the metadata URI like {@link #choose}, but returns null if no source has one. */
    public @Nullable String find(@Nullable String configured) {
        if (uri != null) {
            return WrittenValue.plain(uri);
        }
        String variable = variable();
        if (variable != null) {
            // A variable that overrides the configuration file is easily overlooked, so always report that.
            noticeDeferred &= configured == null || configured.equals(variable);
            notice("using " + variable + " from " + VARIABLE);
            return variable;
        }
        if (configured != null) {
            return configured;
        }
        Endpoints dev = DevDiscovery.running();
        if (dev != null) {
            notice("using the dev cluster at " + dev.metadata());
            return dev.metadata();
        }
        return null;
    }

    /** Withholds the notice about the selected cluster until {@link #printDeferredNotice} is called. */
    void deferNotice() {
        noticeDeferred = true;
    }

    void printDeferredNotice() {
        if (deferredNotice != null) {
            System.err.println(deferredNotice);
        }
    }

    private void notice(String text) {
        if (noticeDeferred) {
            deferredNotice = text;
        } else {
            System.err.println(text);
        }
    }

    /** Returns whether {@code --metadata} was given. */
    public boolean onCommandLine() {
        return uri != null;
    }

    /** Returns the URI from the command line or the environment, or null. */
    public @Nullable String given() {
        return uri != null ? WrittenValue.plain(uri) : variable();
    }

    private static @Nullable String variable() {
        String variable = WrittenValue.plain(Objects.requireNonNullElse(System.getenv(VARIABLE), ""));
        return variable.isEmpty() ? null : variable;
    }
}
