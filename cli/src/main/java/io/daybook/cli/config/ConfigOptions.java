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

/** Where a server's settings come from: the file, and what the command line puts over it. */
public final class ConfigOptions {

    @Option(names = "--config", paramLabel = "FILE", description = "file of settings, in YAML or as BookKeeper has it")
    private @Nullable Path option;

    @Parameters(index = "0+", arity = "0..1", paramLabel = "FILE", description = "the same as --config FILE")
    private @Nullable Path argument;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "one setting, such as bookie.journal.group-size-max=512KiB; may be repeated")
    private Map<String, String> settings = new LinkedHashMap<>();

    /** A bookie's configuration with {@code more} settings over all others; fails with all problems at once. */
    public BookieConfig bookie(Map<String, String> more) {
        return bookie(checked(more));
    }

    /** The same for a bookie that is about to start: what a file of BookKeeper means for it is told on standard error. */
    public BookieConfig bookieToStart(Map<String, String> more) {
        ConfigFile opened = checked(more);
        opened.notes().forEach(System.err::println);
        BookieConfig config = bookie(opened);
        if (opened.stock()
                && !isLoopback(config.bind().host())
                && !config.security().provesClients()) {
            System.err.printf(
                    "listening on %s, as BookKeeper does, and serves clients without authentication or TLS: whoever reaches port %d can read and write; restrict it by the network, with --set bookie.bind=ADDRESS, or as docs/security.md says%n",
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

    private ConfigFile checked(Map<String, String> more) {
        for (String key : flags(more).keySet()) {
            if (isOfClients(key)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--set %s: that is a setting of clients and means nothing to a bookie; give it to the commands that write and read"
                                .formatted(key));
            }
        }
        ConfigFile opened = open(more);
        ConfigFile.settings(opened.tree()); // those of others may stand in the same file
        opened.tree().check();
        return opened;
    }

    /** Whether the command line gives this key a value with {@code --set}. */
    public boolean sets(String key) {
        return settings.containsKey(key);
    }

    /** The tree, not yet read by anybody; what a file of BookKeeper sets without effect is told on standard error. */
    public ConfigTree tree(Map<String, String> more) {
        ConfigFile opened = open(more);
        opened.notes().forEach(System.err::println);
        return opened.tree();
    }

    /** The file as it is, with what the command line puts over it. */
    ConfigFile open(Map<String, String> more) {
        if (option != null && argument != null) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "two configuration files are named, %s and %s; keep one".formatted(option, argument));
        }
        return ConfigFile.open(option != null ? option : argument, flags(more));
    }

    private static boolean isLoopback(String host) {
        return host.startsWith("127.") || host.equals("localhost") || host.equals("::1");
    }

    private Map<String, String> flags(Map<String, String> more) {
        Map<String, String> flags = new LinkedHashMap<>(settings);
        flags.putAll(more);
        return flags;
    }

    /** Whether {@code key} says how ledgers are written and read, not how a bookie keeps them. */
    public static boolean isOfClients(String key) {
        return key.startsWith("client.");
    }
}
