package io.daybook.cli.connection;

import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.metadata.NamespaceLayout;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that select a namespace. */
public final class NamespaceOptions {
    public static final String DEFAULT_ROOT = "/daybook";
    public static final String DEFAULT_NAME = "default";

    public String root = DEFAULT_ROOT;
    public String name = DEFAULT_NAME;
    private @Nullable String givenOption;

    @Option(
            names = "--stream-root",
            paramLabel = "PATH",
            description = "ZooKeeper path of the stream metadata (default: " + DEFAULT_ROOT + ")")
    public void root(@Nullable String path) {
        if (path != null) {
            root = path;
            givenOption = "--stream-root";
        }
    }

    @Option(
            names = "--namespace",
            paramLabel = "NAME",
            description = "name of the namespace (default: the namespace called '" + DEFAULT_NAME + "')")
    public void name(@Nullable String namespace) {
        if (namespace != null) {
            name = namespace;
            givenOption = "--namespace";
        }
    }

    public void check() {
        CommandFailure.checkUsage(() -> NamespaceLayout.of(root, name));
        checkVariables(System.getenv());
    }

    /**
     * Rejects environment variables that name another namespace. Only options can select a namespace, so such a
     * variable would otherwise be ignored silently.
     */
    public void checkVariables(Map<String, String> environment) {
        checkVariable(environment, "DAYBOOK_NAMESPACE", "--namespace", name);
        checkVariable(environment, "DAYBOOK_STREAM_ROOT", "--stream-root", root);
    }

    private static void checkVariable(Map<String, String> environment, String variable, String option, String used) {
        String value = environment.getOrDefault(variable, "");
        if (!value.isEmpty() && !value.equals(used)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s is not supported, and this command would use '%s'; pass %s %s, or unset the variable"
                            .formatted(variable, used, option, value));
        }
    }

    /** Rejects options that select a cluster or a namespace, which a command cannot honour through a proxy. */
    public void checkForProxy(MetadataOption metadata) {
        String option = metadata.onCommandLine() ? "--metadata" : givenOption;
        if (option != null) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s cannot be combined with --proxy: a proxy serves the cluster and namespace that it was started with; omit one of the two"
                            .formatted(option));
        }
        if (metadata.given() != null) {
            System.err.println("--proxy overrides DAYBOOK_METADATA");
        }
    }
}
