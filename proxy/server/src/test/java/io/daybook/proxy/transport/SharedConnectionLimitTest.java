package io.daybook.proxy.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

final class SharedConnectionLimitTest {
    @Test
    void closesNewConnectionsUntilAnAdmittedOneCloses() {
        SharedConnectionLimit limit = new SharedConnectionLimit(1);
        EmbeddedChannel first = new EmbeddedChannel();
        EmbeddedChannel second = new EmbeddedChannel();

        assertThat(limit.admit(first)).isTrue();
        assertThat(limit.admit(second)).isFalse();
        assertThat(second.isOpen()).isFalse();
        assertThat(limit.admit(new EmbeddedChannel())).isFalse();

        first.finish();
        assertThat(limit.admit(new EmbeddedChannel())).isTrue();
    }
}
