package io.daybook.proxy.client;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.error.Check;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the settings that exist for the direct client but that the proxy client cannot apply.
 *
 * <p>A setting that asks for a guarantee about stored data is rejected, because only the proxy can give that guarantee.
 * The other settings tune connections to bookies, and the proxy client has no such connections. These settings cannot
 * change a result, so they only cause a warning.
 */
public final class ProxySettings {
    private static final Logger LOG = LoggerFactory.getLogger(ProxySettings.class);
    private static final Pattern SELECTS_STREAMS = Pattern.compile("(.*\\.)?(namespace|stream-root)|metadata\\.uri");

    /** The settings that are rejected unless they have these default values. */
    static final Map<String, String> GUARANTEES = Map.of(
            "client.placement.domains-min", "2",
            "client.placement.policy", "random",
            "client.placement.strictness", "prefer",
            "client.stream.fenced-delete-delay", "1h",
            "client.stream.read-grace", "5min");

    static final List<String> BOOKIE_TUNING = List.of(
            "client.add-timeout",
            "client.archive.credentials-file",
            "client.archive.memory",
            "client.bookie-budget",
            "client.ensemble-changes-max",
            "client.frame-size-max",
            "client.hedge-delay",
            "client.quarantine",
            "client.read-ahead",
            "client.read-timeout",
            "client.stream.owner-lease",
            "client.stream.recovery-timeout",
            "client.window-entries",
            "client.window-size",
            "client.wire",
            "client.zone");

    private ProxySettings() {}

    /** Lets {@code reader} read the section {@code client}, and checks all other keys. */
    static <T> T parse(Map<?, ?> settings, Function<ConfigSection, T> reader) {
        for (Object key : settings.keySet()) {
            Check.argument(
                    !SELECTS_STREAMS.matcher(String.valueOf(key)).matches(),
                    "%s cannot be set for a daybook:// address: a proxy serves the cluster and namespace that it was started with",
                    key);
        }
        ConfigTree tree = ConfigTree.of("client settings", settings);
        T config = reader.apply(tree.section("client"));
        List<String> problems = new ArrayList<>(rejected(tree));
        List<String> unused = unused(tree);
        problems.addAll(tree.problems());
        report(problems, unused);
        return config;
    }

    /**
     * Checks settings that were given explicitly for a connection to proxies. Settings from a configuration file are
     * not checked, because the file may also serve direct connections.
     *
     * @throws ConfigProblems if a setting cannot be applied through a proxy
     */
    public static void checkApplicable(Map<String, String> settings) {
        ConfigTree tree = ConfigTree.of("client settings", settings);
        List<String> problems = new ArrayList<>(rejected(tree));
        settings.keySet().stream()
                .filter(key -> key.startsWith("metadata."))
                .forEach(key -> problems.add(
                        "'%s' cannot be applied through a proxy; set it in the proxy's configuration".formatted(key)));
        report(problems, unused(tree));
    }

    private static List<String> rejected(ConfigTree tree) {
        return new TreeMap<>(GUARANTEES)
                .entrySet().stream()
                        .filter(setting ->
                                !tree.text(setting.getKey(), setting.getValue()).equals(setting.getValue()))
                        .map(setting -> "'%s' cannot be applied through a proxy; set it in the proxy's configuration"
                                .formatted(setting.getKey()))
                        .toList();
    }

    private static List<String> unused(ConfigTree tree) {
        return BOOKIE_TUNING.stream()
                .filter(key -> !tree.text(key, "").isEmpty())
                .toList();
    }

    private static void report(List<String> problems, List<String> unused) {
        if (!problems.isEmpty()) {
            throw new ConfigProblems(problems);
        }
        if (!unused.isEmpty()) {
            LOG.warn(
                    "these settings tune connections to bookies or the archive, and have no effect through a proxy: {}",
                    unused);
        }
    }
}
