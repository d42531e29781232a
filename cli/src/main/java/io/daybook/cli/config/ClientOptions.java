package io.daybook.cli.config;

import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.WrittenValue;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.client.ProxySettings;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.writer.WriterConfig;
import io.daybook.zookeeper.ZooKeeperConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options that configure a command's client: the {@code client} section of a configuration file, and overrides from
 * {@code --set}.
 */
public final class ClientOptions {
    private static final String VARIABLE = "DAYBOOK_CONFIG";

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "configuration file; this command uses its 'client' and 'metadata' sections (default: $DAYBOOK_CONFIG)")
    private @Nullable Path file;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "override a setting, such as client.placement.policy=rack-aware; may be repeated")
    private Map<String, String> settings = new LinkedHashMap<>();

    // The file that the variable has selected for the last read, until it is reported.
    private @Nullable Path unreported;

    /**
     * The parsed client settings.
     *
     * @param proxies the configuration of connections to proxies
     * @param cluster the metadata URI, or null if the settings have none
     */
    public record Settings(
            ClientConfig client,
            WriterConfig streams,
            ArchiveConfig archive,
            ProxyClientConfig proxies,
            @Nullable String cluster) {}

    /** Parses {@code settings}, and uses the defaults for all other keys. */
    public static Settings of(Map<String, String> settings) {
        ClientOptions options = new ClientOptions();
        options.settings = settings;
        return options.readWithoutVariable();
    }

    /** Returns the configuration file that {@code DAYBOOK_CONFIG} names, or null. */
    public static @Nullable Path fileOfVariable() {
        String name = WrittenValue.plain(Objects.requireNonNullElse(System.getenv(VARIABLE), ""));
        if (name.isEmpty()) {
            return null;
        }
        Path named = Path.of(name);
        if (!Files.exists(named) || Files.isDirectory(named)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s is %s, which is not a file; set it to the absolute path of a configuration file, or unset it"
                            .formatted(VARIABLE, name));
        }
        return named;
    }

    /** Reads the settings. If some are invalid, the exception lists all problems. */
    public Settings read() {
        unreported = file == null ? fileOfVariable() : null;
        return read(file != null ? file : unreported);
    }

    /** Reports on standard error if the settings were read from {@code DAYBOOK_CONFIG}, which is easily overlooked. */
    public void reportVariable() {
        if (unreported != null) {
            System.err.println("using " + unreported + " from " + VARIABLE);
            unreported = null;
        }
    }

    /** Reads the settings for a temporary cluster, to which the file that selects the user's cluster does not apply. */
    public Settings readWithoutVariable() {
        unreported = null;
        return read(file);
    }

    private Settings read(@Nullable Path file) {
        for (String key : settings.keySet()) {
            if (!ConfigOptions.isClientSetting(key) && !key.startsWith("metadata.")) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--set %s: this command accepts only client settings and metadata settings, such as client.placement.policy=rack-aware"
                                .formatted(key));
            }
        }
        ConfigTree tree = ConfigFile.open(file, settings).tree();
        ClientConfig client = ClientConfig.fromRoot(tree);
        // The value is taken from the tree below, which also knows whether it is the default.
        tree.section("metadata").text("uri", "");
        WriterConfig streams = WriterConfig.from(tree.section("client").section("stream"));
        ArchiveConfig archive = ArchiveConfig.from(tree.section("client").section("archive"));
        ProxyClientConfig proxies = ProxyClientConfig.from(tree.section("client"));
        if (file != null) {
            // The file may also hold bookie and proxy settings. Parse them too, so that their keys are not reported as
            // unknown.
            BookieConfig.from(tree);
            ProxyConfig.from(tree.section("proxy"));
            ZooKeeperConfig.from(tree.section("zookeeper"));
            JanitorSettings.from(tree.section("janitor"));
        }
        tree.check();
        return new Settings(client, streams, archive, proxies, cluster(tree.settings()));
    }

    /** Reads the settings for a connection to proxies. The file may also hold settings for direct connections. */
    public ProxyClientConfig readForProxies() {
        ProxyClientConfig config = read().proxies();
        ProxySettings.checkApplicable(settings);
        return config;
    }

    /** Reads the settings of a command that uses an archive without a cluster. */
    public ArchiveConfig readForArchive() {
        for (String key : settings.keySet()) {
            if (!key.startsWith("client.archive.")) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--set %s has no effect with --archive; only client.archive settings apply".formatted(key));
            }
        }
        return read().archive();
    }

    /** Returns the metadata URI in {@code settings}, or null if it is left at its default. */
    public static @Nullable String cluster(List<ConfigSetting> settings) {
        for (ConfigSetting setting : settings) {
            if (setting.path().equals("metadata.uri") && !setting.origin().equals("default")) {
                return setting.value();
            }
        }
        return null;
    }

    /** Returns these options as command-line arguments for a child process. */
    public List<String> arguments() {
        List<String> arguments = new ArrayList<>();
        if (file != null) {
            arguments.addAll(List.of("--config", file.toString()));
        }
        settings.forEach((key, value) -> arguments.addAll(List.of("--set", key + "=" + value)));
        return arguments;
    }
}
