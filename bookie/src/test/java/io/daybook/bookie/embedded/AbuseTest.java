package io.daybook.bookie.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.embedded.RawPeer.Outcome;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.transport.Buffers;
import io.daybook.suite.NumberProperty;
import io.netty.buffer.Unpooled;
import io.netty.util.ResourceLeakDetector;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests clients that send invalid data over real sockets. They are disconnected, and other clients are not affected.
 */
final class AbuseTest {
    private static final DataSize MEMORY = DataSize.mebibytes(64);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(10);

    private static EmbeddedBookies cluster;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(EmbeddedBookies.Options.of(1)
                .tuned(config -> config.with(false, false).withMemory(MEMORY)));
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void closesOnlyTheConnectionThatSentGarbage() throws IOException {
        Random random = new Random(42);
        try (RawPeer steady = new RawPeer(cluster.address(0))) {
            for (int i = 0; i < 200; i++) {
                byte[] junk = new byte[random.nextInt(200)];
                random.nextBytes(junk);
                try (RawPeer abuser = new RawPeer(cluster.address(0))) {
                    abuser.send(ByteBuffer.allocate(4).putInt(junk.length).array());
                    abuser.send(junk);
                    if (i % 10 == 0) {
                        assertThat(answers(steady, i)).isTrue();
                    }
                }
            }
        }
    }

    @Test
    void allocatesNothingForLengthPrefixAlone() throws IOException {
        long before = Buffers.POOL.pinnedDirectMemory();
        List<RawPeer> peers = new ArrayList<>();
        try (RawPeer steady = new RawPeer(cluster.address(0))) {
            for (int i = 0; i < 200; i++) {
                RawPeer peer = new RawPeer(cluster.address(0));
                peers.add(peer);
                peer.send(ByteBuffer.allocate(1_000)
                        .putInt(0, 5 * 1024 * 1024 - 4)
                        .array());
            }
            assertThat(answers(steady, 1)).isTrue();
            long used = Buffers.POOL.pinnedDirectMemory() - before;
            assertThat(used).isLessThan(MEMORY.bytes());
        } finally {
            for (RawPeer peer : peers) {
                peer.close();
            }
        }
    }

    @Test
    void incompleteFramesDoNotBlockOtherClients() throws IOException {
        long before = Buffers.POOL.pinnedDirectMemory();
        byte[] half =
                ByteBuffer.allocate(1 << 20).putInt(0, 5 * 1024 * 1024 - 4).array();
        List<RawPeer> peers = new ArrayList<>();
        try (RawPeer steady = new RawPeer(cluster.address(0))) {
            for (int i = 0; i < 150; i++) {
                RawPeer peer = new RawPeer(cluster.address(0));
                peers.add(peer);
                peer.send(half);
                if (i % 25 == 0) {
                    assertThat(answers(steady, i)).isTrue();
                }
            }
            assertThat(peers.get(0).receive(RESPONSE_TIMEOUT).outcome()).isEqualTo(Outcome.CLOSED);
            assertThat(answers(steady, 1_000)).isTrue();
            long used = Buffers.POOL.pinnedDirectMemory() - before;
            assertThat(used).isLessThan(MEMORY.bytes());
        } finally {
            for (RawPeer peer : peers) {
                peer.close();
            }
        }
    }

    @Test
    void rejectsOversizedFrameByLengthPrefix() throws IOException {
        try (RawPeer peer = new RawPeer(cluster.address(0))) {
            peer.send(ByteBuffer.allocate(4).putInt(5 * 1024 * 1024 - 3).array());

            assertThat(peer.receive(RESPONSE_TIMEOUT).outcome()).isEqualTo(Outcome.CLOSED);
        }
    }

    @Test
    void leaksNothingWhenConnectionClosesMidFrame() throws IOException {
        for (int i = 0; i < 20; i++) {
            try (RawPeer peer = new RawPeer(cluster.address(0))) {
                peer.send(ByteBuffer.allocate(60_000).putInt(0, 70_000).array());
            }
        }
        try (RawPeer steady = new RawPeer(cluster.address(0))) {
            assertThat(answers(steady, 1)).isTrue();
        }
    }

    /**
     * Holds 1,000 incomplete frames, 10,000 long polls and 100 readers that never read their responses. Runs for
     * {@code -Ddaybook.minutes}, by default one minute.
     */
    @Test
    @org.junit.jupiter.api.Tag("benchmark")
    @Timeout(value = 1, unit = TimeUnit.HOURS)
    void manyAbusiveClientsStayWithinTheMemoryBudget() throws Exception {
        // Use the production level, because this test measures memory.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        long ledger;
        try (LedgerClient client =
                OneLedger.get(LedgerClients.connect(cluster.uri().toString()))) {
            LedgerWriter writer =
                    OneLedger.get(client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1))));
            for (int i = 0; i < 50; i++) {
                OneLedger.get(writer.append(Unpooled.buffer().writeZero(1 << 20)));
            }
            ledger = writer.ledger().value();
        }
        long before = Buffers.POOL.pinnedDirectMemory();
        long most = 0;
        long asked = 0;
        List<RawPeer> peers = new ArrayList<>();
        try (RawPeer steady = new RawPeer(cluster.address(0))) {
            for (int i = 0; i < 1_110; i++) {
                RawPeer peer = new RawPeer(cluster.address(0));
                peers.add(peer);
                if (i < 1_000) {
                    peer.send(ByteBuffer.allocate(1_000)
                            .putInt(0, 5 * 1024 * 1024 - 4)
                            .array());
                } else if (i < 1_010) {
                    for (int k = 0; k < 1_000; k++) {
                        peer.send(RawPeer.frame(Request.Read.poll(new Tag(Tag.V3, k, 0), ledger, 1_000, 3_600_000)));
                    }
                } else {
                    for (int k = 0; k < 50; k++) {
                        peer.send(RawPeer.frame(Request.Read.plain(new Tag(Tag.V3, k, 0), ledger, k)));
                    }
                }
            }
            long until = System.nanoTime()
                    + Duration.ofMinutes(NumberProperty.asLong("daybook.minutes", 1))
                            .toNanos();
            while (System.nanoTime() < until) {
                assertThat(answers(steady, asked++)).isTrue();
                most = Math.max(most, Buffers.POOL.pinnedDirectMemory() - before);
                new CompletableFuture<@Nullable Void>()
                        .completeOnTimeout(null, 10, TimeUnit.MILLISECONDS)
                        .join();
            }
        } finally {
            for (RawPeer peer : peers) {
                peer.close();
            }
        }
        System.out.printf(
                "%d abusers: at most %d MiB more memory; %,d requests of another peer were answered%n",
                peers.size(), most >> 20, asked);
        assertThat(most).isLessThan(MEMORY.bytes());
    }

    private static boolean answers(RawPeer peer, long txn) throws IOException {
        peer.send(RawPeer.frame(new Request.Force(new Tag(Tag.V3, txn, 0), 1)));
        return peer.receive(RESPONSE_TIMEOUT).outcome() == Outcome.FRAME;
    }
}
