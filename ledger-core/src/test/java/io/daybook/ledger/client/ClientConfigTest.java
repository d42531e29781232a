package io.daybook.ledger.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.DataSize;
import io.daybook.ledger.placement.PlacementConfig;
import io.daybook.ledger.placement.SpreadPlacement.Strictness;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ClientConfigTest {

    @Test
    void usesDefaultsForEmptySection() {
        ConfigTree tree = ConfigTree.builder("f").build();

        assertThat(ClientConfig.from(tree.section("client"))).isEqualTo(ClientConfig.DEFAULT);
        assertThat(tree.problems()).isEmpty();
        assertThat(ClientConfig.DEFAULT.payloadBytesMax()).isEqualTo(5_242_624);
    }

    @Test
    void parsesEveryKeyIntoItsField() {
        ConfigTree tree = ConfigTree.builder("f")
                .value("client.add-timeout", "1s", 1)
                .value("client.read-timeout", "2s", 2)
                .value("client.window-entries", "3", 3)
                .value("client.window-size", "4MiB", 4)
                .value("client.read-ahead", "5MiB", 5)
                .value("client.hedge-delay", "6ms", 6)
                .value("client.quarantine", "7s", 7)
                .value("client.ensemble-changes-max", "8", 8)
                .value("client.frame-size-max", "9MiB", 9)
                .value("client.wire", "v3", 10)
                .value("client.bookie-budget", "10MiB", 11)
                .value("client.placement.policy", "zone-aware", 12)
                .value("client.placement.strictness", "require", 13)
                .value("client.placement.domains-min", "3", 14)
                .build();

        ClientConfig config = ClientConfig.from(tree.section("client"));

        tree.check();
        assertThat(config)
                .isEqualTo(new ClientConfig(
                        Duration.ofSeconds(1),
                        Duration.ofSeconds(2),
                        3,
                        DataSize.mebibytes(4),
                        DataSize.mebibytes(10),
                        DataSize.mebibytes(5),
                        Duration.ofMillis(6),
                        Duration.ofSeconds(7),
                        8,
                        DataSize.mebibytes(9),
                        ClientConfig.Wire.V3,
                        new PlacementConfig(PlacementConfig.Policy.ZONE_AWARE, Strictness.REQUIRE, 3)));
    }

    @ParameterizedTest
    @CsvSource({
        "add-timeout,0ms",
        "read-timeout,2h",
        "window-entries,0",
        "window-size,1B",
        "bookie-budget,63KiB",
        "read-ahead,2GiB",
        "hedge-delay,0ms",
        "quarantine,2d",
        "ensemble-changes-max,-1",
        "frame-size-max,1B",
        "wire,v1",
        "zone,eu west",
        "placement.policy,nearest",
        "placement.strictness,maybe",
        "placement.domains-min,0"
    })
    void valuesOutOfRangeAreReported(String key, String value) {
        ConfigTree tree =
                ConfigTree.builder("f").value("client." + key, value, 1).build();

        ClientConfig.from(tree.section("client"));

        assertThat(tree.problems()).singleElement().asString().contains(key.substring(key.lastIndexOf('.') + 1));
    }

    @Test
    void acceptsSettingsAsMapOrProperties() {
        Properties behind = new Properties();
        behind.setProperty("client.read-timeout", "3s");
        Properties properties = new Properties(behind);
        properties.setProperty("client.placement.policy", "rack-aware");

        ClientConfig config = ClientConfig.of(properties);

        assertThat(config.placement().policy()).isEqualTo(PlacementConfig.Policy.RACK_AWARE);
        assertThat(config.readTimeout()).isEqualTo(Duration.ofSeconds(3));
        assertThat(config)
                .isEqualTo(
                        ClientConfig.of(Map.of("client.placement.policy", "rack-aware", "client.read-timeout", "3s")));
        assertThat(ClientConfig.of(Map.of())).isEqualTo(ClientConfig.DEFAULT);
    }

    @Test
    void eachInvalidSettingIsReportedInOneSentence() {
        assertThatThrownBy(() -> ClientConfig.of(Map.of("placement.policy", "rack-aware")))
                .isInstanceOf(ConfigProblems.class)
                .hasMessage("client settings: unknown key 'placement.policy'; did you mean 'client.placement.policy'?");
        assertThatThrownBy(() -> ClientConfig.of(Map.of("client.window-entries", 0)))
                .hasMessage("client settings: 'client.window-entries' is 0 but must be from 1 to 1000000");
        assertThatThrownBy(() -> ClientConfig.of(Map.of("client.placement.policy", "nearest")))
                .hasMessage(
                        "client settings: 'client.placement.policy': must be random, rack-aware or zone-aware, not 'nearest'");
    }

    @Test
    void theConstructorAlsoValidatesValues() {
        ClientConfig d = ClientConfig.DEFAULT;

        assertThatThrownBy(() -> new ClientConfig(
                        d.addTimeout(),
                        d.readTimeout(),
                        0,
                        d.windowSize(),
                        d.bookieBudget(),
                        d.readAhead(),
                        d.hedgeDelay(),
                        d.quarantine(),
                        d.ensembleChangesMax(),
                        d.frameSizeMax(),
                        d.wire()))
                .hasMessageContaining("window-entries");
    }
}
