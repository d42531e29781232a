package io.daybook.bookie.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.DataSize;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class RepairConfigTest {

    private static RepairConfig from(ConfigTree tree) {
        return RepairConfig.from(tree.section("bookie").section("repair"));
    }

    private static ConfigTree tree(String... keysAndValues) {
        ConfigTree.Builder builder = ConfigTree.builder("daybook.yaml");
        for (int i = 0; i < keysAndValues.length; i += 2) {
            builder.flag("bookie.repair." + keysAndValues[i], keysAndValues[i + 1]);
        }
        return builder.build();
    }

    @Test
    void defaults() {
        ConfigTree tree = tree();

        assertThat(from(tree)).isEqualTo(new RepairConfig(true, Duration.ofMinutes(5), DataSize.mebibytes(32), false));
        assertThat(tree.problems()).isEmpty();
    }

    @Test
    void mapsEveryKey() {
        ConfigTree tree = tree("enabled", "false", "lost-after", "0s", "copy-rate", "1MiB", "spread", "true");

        assertThat(from(tree)).isEqualTo(new RepairConfig(false, Duration.ZERO, DataSize.mebibytes(1), true));
        assertThat(tree.problems()).isEmpty();
    }

    @Test
    void reportsEachValueOutOfBounds() {
        for (String[] wrong : new String[][] {{"lost-after", "31d"}, {"copy-rate", "1KiB"}, {"copy-rate", "17GiB"}}) {
            ConfigTree tree = tree(wrong);

            assertThat(from(tree)).isNotNull();
            assertThat(tree.problems())
                    .as(String.join("=", wrong))
                    .hasSize(1)
                    .allMatch(each -> each.contains(wrong[0]));
        }
    }

    @Test
    void rejectsInvalidValues() {
        assertThatThrownBy(() -> new RepairConfig(true, Duration.ofSeconds(-1), DataSize.mebibytes(1), false))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> new RepairConfig(true, Duration.ZERO, DataSize.bytes(0), false))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
