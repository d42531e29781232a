package io.daybook.cli.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigTree;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.cli.support.CommandFailure;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class YamlFileTest {

    @TempDir
    private Path directory;

    @Test
    void assignsValuesToTheirSections() throws IOException {
        ConfigTree tree = tree("memory: 256MiB\nbookie:\n  port: 4000\n  journal:\n    group-size-max: 256KiB\n");

        BookieConfig config = BookieConfig.from(tree);

        tree.check();
        assertThat(config.memory()).hasToString("256MiB");
        assertThat(config.bind().port()).isEqualTo(4000);
        assertThat(config.journal().groupSizeMax()).hasToString("256KiB");
    }

    @Test
    void reportsAllProblemsWithFileAndLine() throws IOException {
        ConfigTree tree = tree("memory: 12 bananas\nbookie:\n  prot: 4000\n");

        BookieConfig.from(tree);

        assertThat(tree.problems())
                .hasSize(2)
                .anySatisfy(
                        problem -> assertThat(problem).contains("bookie.yaml:1").contains("memory"))
                .anySatisfy(problem -> assertThat(problem)
                        .contains("bookie.yaml:3")
                        .contains("bookie.prot")
                        .contains("bookie.port"));
    }

    @Test
    void flagsOverrideTheFile() throws IOException {
        ConfigTree tree = ConfigFile.open(file("memory: 256MiB\n"), Map.of("memory", "128MiB"))
                .tree();

        assertThat(BookieConfig.from(tree).memory()).hasToString("128MiB");
    }

    @Test
    void rejectsInvalidFiles() throws IOException {
        Path list = file("- a\n- b\n");
        Path broken = Files.writeString(directory.resolve("broken.yaml"), "a: [1, 2\nb: 3\n");
        Path twice = Files.writeString(directory.resolve("twice.yaml"), "memory: 64MiB\nmemory: 65MiB\n");
        Path missing = directory.resolve("missing.yaml");

        assertThatThrownBy(() -> ConfigFile.open(list, Map.of()).tree())
                .hasMessageContaining("bookie.yaml:1")
                .hasMessageContaining("keys with values");
        assertThatThrownBy(() -> ConfigFile.open(broken, Map.of()).tree())
                .isInstanceOf(CommandFailure.class)
                .hasMessageContaining("invalid YAML");
        assertThatThrownBy(() -> ConfigFile.open(twice, Map.of()).tree()).hasMessageContaining("twice.yaml:2");
        assertThatThrownBy(() -> ConfigFile.open(missing, Map.of()).tree())
                .hasMessageContaining("there is no configuration file");
    }

    @Test
    void detectsTheEncoding() throws IOException {
        String text = "# d\u00e9p\u00f4t\r\nmemory: 256MiB\r\nbookie:\r\n  folder: /d\u00e9p\u00f4t\r\n";
        List<byte[]> saved = new ArrayList<>();
        for (String charset : List.of("UTF-8", "UTF-16LE", "UTF-16BE", "UTF-32LE", "UTF-32BE")) {
            saved.add(text.getBytes(Charset.forName(charset)));
            saved.add(("\ufeff" + text).getBytes(Charset.forName(charset)));
        }

        for (byte[] bytes : saved) {
            ConfigTree tree = ConfigFile.open(Files.write(directory.resolve("saved.yaml"), bytes), Map.of())
                    .tree();
            BookieConfig config = BookieConfig.from(tree);
            tree.check();
            assertThat(config.memory()).hasToString("256MiB");
            assertThat(tree.settings())
                    .anySatisfy(setting -> assertThat(setting.value()).isEqualTo("/d\u00e9p\u00f4t"));
        }
    }

    @Test
    void explainsErrorsThatAreInvisibleInAnEditor() throws IOException {
        Path latin = Files.write(
                directory.resolve("latin.yaml"), "memory: 1GiB\n# caf\u00e9\n".getBytes(StandardCharsets.ISO_8859_1));
        assertThatThrownBy(() -> ConfigFile.open(latin, Map.of()).tree())
                .hasMessageContainingAll("latin.yaml:2", "0xE9", "save the file as UTF-8");
        refuses("bookie:\n  # one\n  # two\n\tport: 4000\n", "bookie.yaml:4", "begins with a tab");
        refuses("```yaml\nmemory: 64MiB\n```\n", "bookie.yaml:1", "'`'");
        refuses("bookie:\n  port:\u00a04000\n", "bookie.yaml:2", "no-break space");
        refuses("bookie:\n\tport: 4000\n", "bookie.yaml:2", "begins with a tab");
        refuses("bookie:\n  port: 4000\n\tbind: 127.0.0.1\n", "bookie.yaml:3", "begins with a tab");
        refuses("bookie:\n\u00a0 port: 4000\n", "bookie.yaml:2", "U+00A0 (no-break space)");
        refuses("m\u0435mory: 1GiB\n", "bookie.yaml:1", "U+0435 (cyrillic small letter ie)");
        refuses("memory: 1GiB\n\u001a", "bookie.yaml:2", "U+001A");
        refuses("memory:1GiB\n", "bookie.yaml:1", "a space after the colon");
        refuses("bookie:\n  folder: &f /data\n  bind: *f\n", "bookie.yaml:3", "write the value itself");
        refuses(
                "{a: ".repeat(20) + "1" + "}".repeat(20),
                "bookie.yaml:1",
                "nested more deeply than any setting",
                "indentation");
    }

    private void refuses(String text, String... words) {
        assertThatThrownBy(() -> tree(text)).isInstanceOf(CommandFailure.class).hasMessageContainingAll(words);
    }

    private ConfigTree tree(String text) throws IOException {
        return ConfigFile.open(file(text), Map.of()).tree();
    }

    private Path file(String text) throws IOException {
        return Files.writeString(directory.resolve("bookie.yaml"), text);
    }
}
