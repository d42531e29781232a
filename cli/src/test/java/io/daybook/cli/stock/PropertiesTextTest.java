package io.daybook.cli.stock;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.cli.stock.PropertiesText.Entry;
import java.io.IOException;
import java.io.StringReader;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class PropertiesTextTest {
    private static final String[] PARTS = {
        "a", "b", "key", "=", ":", " ", "\t", "\f", "\\", "\\\\", "\n", "\r\n", "\r", "#", "!", "\\u0041", "\\n", "\\ ",
        "\u00e9"
    };

    @Test
    void parsesLikeJavaProperties() throws IOException {
        Random random = new Random(7);
        for (int i = 0; i < 20_000; i++) {
            StringBuilder text = new StringBuilder();
            for (int part = random.nextInt(14); part >= 0; part--) {
                text.append(PARTS[random.nextInt(PARTS.length)]);
            }
            Properties expected = new Properties();
            try {
                expected.load(new StringReader(text.toString()));
            } catch (IllegalArgumentException malformed) {
                assertThat(PropertiesText.read(text.toString())).anyMatch(entry -> !entry.readable());
                continue;
            }
            Map<String, String> wanted = new TreeMap<>();
            expected.stringPropertyNames()
                    .forEach(key -> wanted.put(key, expected.getProperty(key).strip()));

            Map<String, String> read = new TreeMap<>();
            for (Entry entry : PropertiesText.read(text.toString())) {
                read.put(entry.key(), entry.value());
            }

            // Properties without a key are irrelevant.
            wanted.remove("");
            read.remove("");
            assertThat(read)
                    .as(text.toString().replace("\n", "<LF>").replace("\r", "<CR>"))
                    .isEqualTo(wanted);
        }
    }

    @Test
    void reportsLineNumbersAndDuplicates() {
        assertThat(PropertiesText.read("# c\n\na=1\\\n  2\r\na : 3\nb=\\uZZZZ"))
                .containsExactly(
                        new Entry("a", "12", 3, true),
                        new Entry("a", "3", 5, true),
                        new Entry("b", "\\uZZZZ", 6, false));
    }
}
