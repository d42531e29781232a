package io.daybook.proxy.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.Clock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TokenFileTest {
    /** Advances by a second on each call, so that the file is always read. */
    private final Clock clock = new Clock() {
        private long seconds;

        @Override
        public long nanos() {
            return ++seconds * 1_000_000_000;
        }

        @Override
        public long millis() {
            return seconds * 1_000;
        }
    };

    @Test
    void keepsTheTokenWhileTheFileIsBeingRewritten(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "");
        TokenFile tokens = new TokenFile(file, clock);
        assertThatThrownBy(tokens::get).hasMessageContaining("is empty");

        String large = "x".repeat(40_000);
        Files.writeString(file, large + "\r\n");
        assertThat(tokens.get().reveal()).isEqualTo(large);
        Files.writeString(file, "");
        assertThat(tokens.get().reveal()).isEqualTo(large);
        Files.writeString(file, "next");
        assertThat(tokens.get().reveal()).isEqualTo("next");
    }

    @Test
    void rejectsInvalidTokenWithoutRevealingIt(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("token"), "canary\nsecond line");

        assertThatThrownBy(new TokenFile(file, clock)::get)
                .hasMessageContaining("printable ASCII without spaces")
                .message()
                .doesNotContain("canary");
    }
}
