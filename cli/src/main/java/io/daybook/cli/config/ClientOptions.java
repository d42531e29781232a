package io.daybook.cli.config;

import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.ConfigTree;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.client.ProxySettings;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.writer.WriterConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** How a command writes, places and reads ledgers: section {@code client} of a configuration file, and what the command line puts over it. */
public final class ClientOptions {
    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "file of settings; its section 'client' and its metadata.uri count here")
    private @Nullable Path file;

    @Option(
            names = "--set",
            paramLabel = "KEY=VALUE",
            description = "one setting, such as client.placement.policy=rack-aware; may be repeated")
    private Map<String, String> settings = new LinkedHashMap<>();

    /**
     * What the settings say.
     *
     * @param proxies how to reach proxies
     * @param cluster the metadata URI, if the file names one
     */
    public record Settings(
            ClientConfig client,
            WriterConfig streams,
            ProxyClientConfig proxies,
            @Nullable String cluster) {}

    /** What {@code settings} say, and defaults for the rest. */
    public static Settings of(Map<String, String> settings) {
        ClientOptions options = new ClientOptions();
        options.settings = settings;
        return options.read();
    }

    /** Reads the settings; fails with all problems at once. */
    public Settings read() {
        for (String key : settings.keySet()) {
            if (!ConfigOptions.isOfClients(key)) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "--set %s: this command takes settings of clients only, such as client.placement.policy=rack-aware"
                                .formatted(key));
            }
        }
        ConfigTree tree = ConfigFile.open(file, settings).tree();
        ClientConfig client = ClientConfig.from(tree.section("client"));
        WriterConfig streams = WriterConfig.from(tree.section("client").section("stream"));
        ProxyClientConfig proxies = ProxyClientConfig.from(tree.section("client"));
        if (file != null) {
            BookieConfig.from(tree); // may stand in the same file
            ProxyConfig.from(tree.section("proxy"));
        }
        tree.check();
        return new Settings(client, streams, proxies, cluster(tree.settings()));
    }

    /** Reads the settings for a connection to proxies. The file may also hold settings for direct connections. */
    public ProxyClientConfig readForProxies() {
        ProxyClientConfig config = read().proxies();
        ProxySettings.checkApplicable(settings);
        return config;
    }

    /** The metadata URI that {@code settings} name, or null if they leave it to its default. */
    public static @Nullable String cluster(List<ConfigSetting> settings) {
        for (ConfigSetting setting : settings) {
            if (setting.path().equals("metadata.uri") && !setting.origin().equals("default")) {
                return setting.value();
            }
        }
        return null;
    }

    /** The same options for another process. */
    public List<String> words() {
        List<String> words = new ArrayList<>();
        if (file != null) {
            words.addAll(List.of("--config", file.toString()));
        }
        settings.forEach((key, value) -> words.addAll(List.of("--set", key + "=" + value)));
        return words;
    }
}
