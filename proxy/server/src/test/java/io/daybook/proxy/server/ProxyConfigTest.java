package io.daybook.proxy.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.ConfigTree;
import io.daybook.base.seam.HostPort;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.peer.ProxyCalls;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProxyConfigTest {
    private static ProxyConfig read(Map<String, String> settings) {
        ConfigTree tree = ConfigTree.of("test", new HashMap<>(settings));
        ProxyConfig config = ProxyConfig.from(tree.section("proxy"));
        tree.check();
        return config;
    }

    @Test
    void listensOnLoopbackByDefault() {
        ProxyConfig config = read(Map.of());

        assertThat(config.bind().toString()).isEqualTo("127.0.0.1:3180");
        assertThat(config.advertised()).isEqualTo("127.0.0.1");
    }

    @Test
    void requiresTlsOrUnsafePlaintextForNonLoopbackAddress() {
        Map<String, String> settings = new HashMap<>(Map.of("proxy.bind", "10.0.0.7"));
        assertThatThrownBy(() -> read(settings))
                .hasMessageContaining("is 10.0.0.7, which would expose plaintext traffic to the network");

        settings.putAll(Map.of("proxy.tls.certificate", "p1.pem", "proxy.tls.authorities", "authority.pem"));
        assertThat(read(settings).tls().on()).isTrue();
        settings.put("proxy.tls.clients", "maybe");
        assertThatThrownBy(() -> read(settings)).hasMessageContaining("none, optional or required, not 'maybe'");
    }

    @Test
    void readsTheFailureTimeoutOrTurnsItOff() {
        assertThat(read(Map.of()).failureTimeout()).hasSeconds(2);
        assertThat(read(Map.of("proxy.failure-timeout", "5s")).failureTimeout()).hasSeconds(5);
        assertThat(read(Map.of("proxy.failure-timeout", "off")).failureTimeout())
                .isZero();
        assertThatThrownBy(() -> read(Map.of("proxy.failure-timeout", "10ms"))).hasMessageContaining("500ms");
    }

    @Test
    void advertisesHostNameForWildcardBind() {
        Map<String, String> settings = new HashMap<>(Map.of("proxy.bind", "0.0.0.0", "proxy.unsafe-plaintext", "true"));
        assertThat(read(settings).advertised()).isNotEqualTo("0.0.0.0").isNotEmpty();

        settings.put("proxy.advertised", "proxy-1.example.org");
        assertThat(read(settings).advertised()).isEqualTo("proxy-1.example.org");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            proxy.allowed-hosts      | logs.example:443          | not a host name
            proxy.allowed-hosts      | *.example                 | not a host name
            proxy.cors.origins       | app.example               | not an origin
            proxy.cors.origins       | https://app.example/page  | not an origin
            proxy.cors.origins       | null                      | not an origin
            proxy.tokens.keys        | https://id.example/keys   | proxy.tokens.jwks-url
            proxy.tokens.jwks-url    | http://id.example/keys    | must be an https URL
            proxy.tokens.jwks-url    | http://127.0.0.1.example/ | must be an https URL
            proxy.tokens.jwks-url    | https://a:b@id.example/   | must be an https URL
            proxy.tokens.issuer      | http://id.example         | must be an https URL
            proxy.tokens.authorities | authority.pem             | has no effect
            """)
    void rejectsUnusableAccessSettings(String key, String value, String problem) {
        assertThatThrownBy(() -> read(Map.of(key, value))).hasMessageContainingAll(key, problem);
    }

    @Test
    void acceptsMalformedAdvertisedAddressButFailsCallsToIt() {
        assertThatThrownBy(() ->
                        new ProxyCalls().state("http://[10.0.0.7:3180]:3180").join())
                .hasMessageContaining("no proxy responds at http://[10.0.0.7:3180]:3180");
    }

    @Test
    void setsIdleReleaseInDeprecatedConstructor() {
        ProxyConfig config = new ProxyConfig(new HostPort("127.0.0.1", 0), "127.0.0.1", Duration.ofSeconds(3));

        assertThat(config.idleRelease()).hasSeconds(3);
        assertThat(config.limits().streamRate()).isZero();
        assertThat(new ProxyConfig(config.bind(), "a", new Limits(Duration.ofSeconds(3), 1, 2, 3))
                        .withIdleRelease(Duration.ofSeconds(4))
                        .limits())
                .isEqualTo(new Limits(Duration.ofSeconds(4), 1, 2, 3));
    }
}
