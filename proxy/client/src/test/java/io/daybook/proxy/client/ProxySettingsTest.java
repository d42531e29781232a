package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.DataSize;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.writer.WriterConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ProxySettingsTest {

    private static Map<String, ConfigSetting> byPath(ConfigTree tree) {
        return tree.settings().stream().collect(Collectors.toMap(ConfigSetting::path, setting -> setting));
    }

    @Test
    void appliesRejectsOrReportsEverySettingOfTheDirectClient() {
        ConfigTree direct = ConfigTree.of("direct", Map.of());
        ClientConfig.from(direct.section("client"));
        WriterConfig.from(direct.section("client").section("stream"));
        ArchiveConfig.from(direct.section("client").section("archive"));
        ConfigTree proxied = ConfigTree.of("proxied", Map.of());
        ProxyClientConfig.from(proxied.section("client"));
        Map<String, ConfigSetting> applied = byPath(proxied);

        assertThat(byPath(direct)).containsKeys(ProxySettings.BOOKIE_TUNING.toArray(String[]::new));
        assertThat(byPath(direct))
                .containsKeys(ProxySettings.GUARANTEES.keySet().toArray(String[]::new));
        byPath(direct).forEach((key, setting) -> {
            if (applied.containsKey(key)) {
                assertThat(applied.get(key).toString().replace("proxied", "direct"))
                        .isEqualTo(setting.toString());
            } else if (!ProxySettings.BOOKIE_TUNING.contains(key)) {
                assertThat(ProxySettings.GUARANTEES).containsEntry(key, setting.byDefault());
            }
        });
    }

    @Test
    void appliesWriterSettings() {
        ProxyClientConfig config = ProxyClientConfig.of(Map.of(
                "client.stream.queue-size-max", "1MiB",
                "client.stream.target-batch-size", "2KiB",
                "client.stream.linger", "5ms",
                "client.stream.repair-give-up", "7s"));

        assertThat(config)
                .isEqualTo(ProxyClientConfig.builder()
                        .queueSizeMax(DataSize.mebibytes(1))
                        .targetBatchSize(DataSize.kibibytes(2))
                        .linger(Duration.ofMillis(5))
                        .retryTimeout(Duration.ofSeconds(7))
                        .build());
    }

    @Test
    void rejectsSettingsThatOnlyTheProxyCanGuarantee() {
        Map<String, String> settings = Map.of("client.placement.policy", "rack-aware");

        assertThatThrownBy(() -> ProxyClientConfig.of(settings))
                .isInstanceOf(ConfigProblems.class)
                .hasMessageContaining("set it in the proxy's configuration");
        assertThatThrownBy(() -> ProxySettings.checkApplicable(settings)).isInstanceOf(ConfigProblems.class);
    }

    @Test
    void acceptsSettingsThatCannotChangeResults() {
        assertThat(ProxyClientConfig.of(Map.of("client.add-timeout", "9s", "client.placement.policy", "random")))
                .isEqualTo(ProxyClientConfig.DEFAULT);
    }

    @Test
    void fallsBackToGeneralTlsFilesWhenTlsIsRequired() {
        Properties settings = new Properties();
        settings.setProperty("client.tls.mode", "required");
        assertThatThrownBy(() -> ProxyClientConfig.of(settings)).isInstanceOf(ConfigProblems.class);

        settings.setProperty("client.tls.authorities", "general.pem");
        assertThat(ProxyClientConfig.of(new Properties(settings)).tls().authorities())
                .isEqualTo(Path.of("general.pem"));

        settings.setProperty("client.proxy.tls.authorities", "proxies.pem");
        assertThat(ProxyClientConfig.of(settings).tls().authorities()).isEqualTo(Path.of("proxies.pem"));

        settings.remove("client.tls.authorities");
        assertThat(ProxyClientConfig.of(settings).tls().authorities()).isEqualTo(Path.of("proxies.pem"));
    }
}
