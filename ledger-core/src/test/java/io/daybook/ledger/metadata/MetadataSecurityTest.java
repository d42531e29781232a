package io.daybook.ledger.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.tls.TlsConfig;
import io.daybook.ledger.client.ClientConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetadataSecurityTest {
    @Test
    void readsTheSettingsOfAJavaClient() {
        ClientConfig config = ClientConfig.of(Map.of(
                "metadata.session-timeout", "20s",
                "metadata.tls.mode", "required",
                "metadata.tls.certificate", "app.pem",
                "metadata.tls.authorities", "ca.pem"));

        assertThat(config.sessionTimeout()).isEqualTo(Duration.ofSeconds(20));
        assertThat(config.metadataSecurity())
                .isEqualTo(MetadataSecurity.of(TlsConfig.of(Path.of("app.pem"), Path.of("ca.pem"))));
    }

    @Test
    void acceptsFilesIfTlsIsExplicitlyOff() {
        assertThat(ClientConfig.of(Map.of("metadata.tls.mode", "off", "metadata.tls.authorities", "ca.pem")))
                .isEqualTo(ClientConfig.DEFAULT);
    }

    @ParameterizedTest
    @CsvSource({
        "metadata.tls.mode, compatible, must be off or required",
        "metadata.tls.mode, required, metadata.tls.authorities",
        "metadata.tls.authorities, ca.pem, although TLS files are set",
        "metadata.sasl.user, alice, must be set together",
        "metadata.sasl.password-file, file, must be set together",
        "metadata.sasl.server-principal, zookeeper/host, set jaas-section"
    })
    void rejectsIncompleteSettings(String key, String value, String message) {
        assertThatThrownBy(() -> ClientConfig.of(Map.of(key, value))).hasMessageContaining(message);
    }
}
