package io.daybook.namespace;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class NamespaceProvidersTest {

    @Test
    void namesMissingArtifactForProxyUri() {
        assertThatThrownBy(() -> Daybook.connect("daybook://127.0.0.1:3180"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("daybook-proxy-client");
    }

    @Test
    void namesMissingArtifactsForZooKeeperUri() {
        for (String uri : List.of("zk://127.0.0.1:2181/ledgers", "zk+hierarchical://127.0.0.1:2181/ledgers")) {
            assertThatThrownBy(() -> NamespaceProviders.find(uri, List.of()))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContainingAll("daybook-namespace ", "daybook-namespace-shaded");
        }
    }
}
