package io.daybook.cli.config;

import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.ConfigTree;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.stock.StockConfig;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.proxy.client.ProxyClientConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.writer.WriterConfig;
import io.daybook.zookeeper.ZooKeeperConfig;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The settings from a configuration file, the environment and the command line. The file is either Daybook's YAML or a
 * BookKeeper configuration file; the format is detected from its content.
 *
 * @param tree the settings, which have not been parsed or validated yet
 * @param stock whether the file is a BookKeeper configuration file
 * @param requiresClientCertificates whether it is a BookKeeper file that demands a certificate from clients
 * @param notes warnings about keys of a BookKeeper file that are ignored or work differently in Daybook
 */
public record ConfigFile(ConfigTree tree, boolean stock, boolean requiresClientCertificates, List<String> notes) {
    private static final String BIND = "bookie.bind";

    /** Loads {@code file}, if there is one. The environment overrides the file, and {@code flags} overrides both. */
    public static ConfigFile open(@Nullable Path file, Map<String, String> flags) {
        ConfigTree.Builder tree = ConfigTree.builder(file == null ? "" : file.toString());
        tree.environment(System.getenv());
        flags.forEach(tree::flag);
        if (file == null) {
            return new ConfigFile(tree.build(), false, false, List.of());
        }
        if (!Files.exists(file) || Files.isDirectory(file)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "there is no configuration file %s; check the path".formatted(file));
        }
        byte[] bytes = TextFile.bytes(file);
        // ISO 8859-1 is the traditional encoding of Java properties files.
        String latin = new String(bytes, StandardCharsets.ISO_8859_1);
        String text;
        try {
            text = TextFile.text(file, bytes);
        } catch (CommandFailure notUnicode) {
            if (!StockConfig.recognises(latin)) {
                throw notUnicode;
            }
            text = latin;
        }
        if (!StockConfig.recognises(text)) {
            YamlFile.read(file, text, tree);
            return new ConfigFile(tree.build(), false, false, List.of());
        }
        List<ConfigSetting> known = settings(ConfigTree.builder("").build());
        boolean bindIsGiven = flags.containsKey(BIND)
                || known.stream()
                        .anyMatch(setting -> setting.path().equals(BIND) && System.getenv(setting.variable()) != null);
        return ofStock(file, StockConfig.of(text, known, bindIsGiven), tree);
    }

    private static ConfigFile ofStock(Path file, StockConfig stock, ConfigTree.Builder tree) {
        for (StockConfig.Setting setting : stock.settings()) {
            if (setting.path().equals("bookie.storage.directories")) {
                tree.list(setting.path(), setting.values(), setting.line());
            } else {
                tree.value(setting.path(), setting.values().get(0), setting.line());
            }
        }
        ConfigTree built = tree.build();
        for (StockConfig.Remark problem : stock.problems()) {
            built.problem(problem.key(), "line %d %s".formatted(problem.line(), problem.message()));
        }
        return new ConfigFile(
                built,
                true,
                stock.requiresClientCertificates(),
                stock.notes().stream()
                        .map(note ->
                                "%s:%d: %s".formatted(file, note.line(), (note.key() + " " + note.message()).strip()))
                        .toList());
    }

    /**
     * Records a problem in the tree if the file demands client certificates, but a bookie with these settings would
     * serve any client. Clients and offline tools can use such a file, so {@link #open} does not check this.
     */
    void checkClientAuthentication() {
        clientAuthenticationProblem().ifPresent(problem -> tree.problem("tlsClientAuthentication", problem));
    }

    Optional<String> clientAuthenticationProblem() {
        return requiresClientCertificates && !BookieConfig.from(tree).security().provesClients()
                ? Optional.of(
                        "is enabled, but the bookie accepts clients without a certificate; add --set bookie.access.rules=FILE with the clients' roles, as docs/operate/security.md describes")
                : Optional.empty();
    }

    /**
     * Parses every known setting from {@code tree} and returns them all. The tree records the problems that are found.
     */
    public static List<ConfigSetting> settings(ConfigTree tree) {
        BookieConfig.from(tree);
        ClientConfig.from(tree.section("client"));
        WriterConfig.from(tree.section("client").section("stream"));
        ArchiveConfig.from(tree.section("client").section("archive"));
        ProxyClientConfig.from(tree.section("client"));
        ProxyConfig.from(tree.section("proxy"));
        ZooKeeperConfig.from(tree.section("zookeeper"));
        JanitorSettings.from(tree.section("janitor"));
        return tree.settings();
    }
}
