package io.daybook.migrate.source;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how a reader process that cannot work is reported. The {@code interop} suite runs DistributedLog itself. */
class SourceNamespaceTest {
    @Test
    void reportsAnIncompleteClassPath() {
        assertThatThrownBy(() -> connect(List.of())).hasMessageContainingAll("distributedlog-core", "--class-path");
    }

    @Test
    void reportsWhyTheJvmDidNotStart() {
        assertThatThrownBy(() -> connect(List.of("-XX:+NoSuchOption")))
                .hasMessageContainingAll("exited with code 1", "NoSuchOption");
    }

    @Test
    void doesNotMistakeOtherOutputForAResponse() {
        assertThatThrownBy(() -> connect(List.of("--show-version"))).hasMessageContaining("standard output");
    }

    private static void connect(List<String> javaOptions) {
        URI uri = SourceConfig.parseUri("distributedlog://127.0.0.1:0/unused");
        try (SourceNamespace source = new SourceNamespace(new SourceConfig(uri, "missing/*", null, javaOptions))) {
            source.connect();
        }
    }
}
