package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.time.SystemClock;
import io.daybook.stream.StreamException;
import io.netty.channel.ChannelException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.Test;

final class ProxyPoolsTest {
    private final List<ProxyClientLoop> created = new ArrayList<>();

    @Test
    void closesEarlierLoopsWhenFileDescriptorsRunOut() {
        ProxyClientConfig config = ProxyClientConfig.builder().loops(4).build();

        assertThatThrownBy(() -> new ProxyPools(List.of(), config, SystemClock.INSTANCE, this::createAtMostTwo))
                .isInstanceOf(StreamException.Unavailable.class)
                .hasMessageContainingAll("4 event loops", "Too many open files", "client.loops");
        assertThat(created).hasSize(2).allMatch(loop -> loop.events().isTerminated());
    }

    private ProxyClientLoop createAtMostTwo(int index, ThreadFactory threads) {
        if (index == 2) {
            throw new ChannelException("failed to open a new selector", new IOException("Too many open files"));
        }
        created.add(new ProxyClientLoop(index, threads, SystemClock.INSTANCE));
        return created.get(index);
    }
}
