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
import io.daybook.stream.writer.WriterConfig;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a configuration file, the environment and the command line say. The file is YAML, or one that was written for BookKeeper: what stands in it tells.
 *
 * @param tree not yet read by anybody
 * @param stock whether the file was written for BookKeeper
 * @param notes what such a file sets without effect, a sentence each
 */
public record ConfigFile(ConfigTree tree, boolean stock, List<String> notes) {
    private static final String BIND = "bookie.bind";

    /** Of {@code file}, or of no file, with the settings of the environment and {@code flags} above it. */
    public static ConfigFile open(@Nullable Path file, Map<String, String> flags) {
        ConfigTree.Builder tree = ConfigTree.builder(file == null ? "" : file.toString());
        tree.environment(System.getenv());
        flags.forEach(tree::flag);
        if (file == null) {
            return new ConfigFile(tree.build(), false, List.of());
        }
        if (!Files.exists(file) || Files.isDirectory(file)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "there is no configuration file %s; check its name".formatted(file));
        }
        byte[] bytes = TextFile.bytes(file);
        String latin = new String(bytes, StandardCharsets.ISO_8859_1); // in which Java has always read its properties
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
            return new ConfigFile(tree.build(), false, List.of());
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
            built.problem(problem.key(), "line %d %s".formatted(problem.line(), problem.sentence()));
        }
        return new ConfigFile(
                built,
                true,
                stock.notes().stream()
                        .map(note ->
                                "%s:%d: %s".formatted(file, note.line(), (note.key() + " " + note.sentence()).strip()))
                        .toList());
    }

    /** All settings there are, each read once from {@code tree}, which then knows what is wrong with it. */
    public static List<ConfigSetting> settings(ConfigTree tree) {
        BookieConfig.from(tree);
        ClientConfig.from(tree.section("client"));
        WriterConfig.from(tree.section("client").section("stream"));
        ProxyClientConfig.from(tree.section("client"));
        ProxyConfig.from(tree.section("proxy"));
        return tree.settings();
    }
}
