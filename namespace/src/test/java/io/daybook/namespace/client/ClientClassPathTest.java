package io.daybook.namespace.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * Tests that the stream client has few dependencies, and none that an application is likely to use in another version.
 */
class ClientClassPathTest {
    // Includes the jar of this module.
    private static final int JARS_MAX = 30;

    @Test
    void hasFewDependencies() throws IOException {
        String path;
        try (InputStream file = getClass().getResourceAsStream("/client-class-path.txt")) {
            // The Maven build writes this resource.
            path = new String(Objects.requireNonNull(file).readAllBytes(), StandardCharsets.UTF_8);
        }

        List<String> libraries = List.of(path.strip().split(":"));

        assertThat(libraries).hasSizeBetween(10, JARS_MAX - 1);
        assertThat(path).doesNotContain("jackson", "logback", "rocksdb", "grpc");
    }
}
