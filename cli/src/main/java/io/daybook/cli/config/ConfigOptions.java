package io.daybook.cli.config;

import io.daybook.base.config.ConfigTree;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The options that configure a server: a configuration file, and overrides from {@code --set}. */
public final class ConfigOptions {

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "configuration file, in YAML or in BookKeeper's format")
    private @Nullable Path option;

    @Parameters(index = "0+", arity = "0..1", paramLabel = "FILE", description = "same as --config FILE")
    private @Nullable Path argument;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "override a setting, such as bookie.journal.group-size-max=512KiB; may be repeated")
    private Map<String, String> settings = new LinkedHashMap<>();

    /**
     * Returns a bookie's configuration, in which {@code overrides} takes precedence over all other sources. If settings
     * are invalid, the exception lists all problems.
     */
    public BookieConfig bookie(Map<String, String> overrides) {
        return bookie(openAndValidate(overrides));
    }

    /**
     * Returns the configuration of a bookie that is about to start. Unlike {@link #bookie(Map)}, this prints the
     * warnings about a BookKeeper configuration file on standard error.
     */
    public BookieConfig bookieToStart(Map<String, String> overrides) {
        ConfigFile opened = openAndValidate(overrides);
        // This is only a warning, so that an upgrade does not stop a bookie that runs with such a file.
        opened.clientAuthenticationProblem()
                .ifPresent(problem -> System.err.println("warning: tlsClientAuthentication " + problem));
        opened.notes().forEach(System.err::println);
        BookieConfig config = bookie(opened);
        if (opened.stock()
                && !isLoopback(config.bind().host())
                && !config.security().provesClients()) {
            System.err.printf(
                    "listening on %s without authentication or TLS, as BookKeeper does: any client that can reach port %d can read and write; restrict access with a firewall, with --set bookie.bind=ADDRESS, or as docs/operate/security.md describes%n",
                    config.bind().host().equals("0.0.0.0")
                            ? "all addresses of this machine"
                            : config.bind().host(),
                    config.bind().port());
        }
        return config;
    }

    private static BookieConfig bookie(ConfigFile opened) {
        return BookieConfig.from(opened.tree());
    }

    private ConfigFile openAndValidate(Map<String, String> overrides) {
        for (String key : flags(overrides).keySet()) {
            if (isClientSetting(key)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--set %s: this is a client setting and has no effect on a bookie; pass it to the commands that write and read"
                                .formatted(key));
            }
        }
        ConfigFile opened = open(overrides);
        // Client and proxy settings may be in the same file, so parse those too.
        ConfigFile.settings(opened.tree());
        opened.tree().check();
        return opened;
    }

    /** Returns whether {@code --set} gives this key a value. */
    public boolean sets(String key) {
        return settings.containsKey(key);
    }

    /** Returns the settings without validating them. Prints the warnings about a BookKeeper file on standard error. */
    public ConfigTree tree(Map<String, String> overrides) {
        ConfigFile opened = open(overrides);
        opened.notes().forEach(System.err::println);
        return opened.tree();
    }

    /** Loads the file and applies the overrides, without validating the settings. */
    ConfigFile open(Map<String, String> overrides) {
        if (option != null && argument != null) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "two configuration files are given, %s and %s; keep one".formatted(option, argument));
        }
        return ConfigFile.open(option != null ? option : argument, flags(overrides));
    }

    private static boolean isLoopback(String host) {
        return host.startsWith("127.") || host.equals("localhost") || host.equals("::1");
    }

    private Map<String, String> flags(Map<String, String> overrides) {
        Map<String, String> flags = new LinkedHashMap<>(settings);
        flags.putAll(overrides);
        return flags;
    }

    /** Returns whether {@code key} is a client setting. */
    public static boolean isClientSetting(String key) {
        return key.startsWith("client.");
    }
}
