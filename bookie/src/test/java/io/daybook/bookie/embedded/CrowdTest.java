package io.daybook.bookie.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.seam.HostPort;
import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsCredentials;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.SecurityConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.WireV3;
import io.daybook.ledger.transport.Buffers;
import io.daybook.ledger.transport.ForcedClient;
import io.daybook.relay.JvmProcess;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.util.ResourceLeakDetector;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Measures a TLS bookie while thousands of clients try to overload it, and prints the results. */
@Tag("benchmark")
@Timeout(600)
final class CrowdTest {
    private static final int CROWD = 5_000;
    private static final Duration CLOSED_MAX = Duration.ofSeconds(15);
    private static final int WARM_UP_VISITS = 3;
    private static final int REQUESTS = 1_000_000;
    private static final int AT_ONCE = 500;

    @TempDir
    static Path directory;

    private static TestAuthority authority;
    private static EmbeddedBookies cluster;
    private static LedgerClient client;
    private static LedgerWriter writer;

    @BeforeAll
    static void start() throws Exception {
        // Use the production level, because this test measures latency.
        ResourceLeakDetector.setLevel(ResourceLeakDetector.Level.SIMPLE);
        authority = new TestAuthority(directory, "authority");
        cluster = EmbeddedBookies.start(EmbeddedBookies.Options.of(1).tuned(CrowdTest::secured));
        TlsSettings tls = new TlsSettings(TlsMode.REQUIRED, authority.peer("client/app"));
        client = OneLedger.get(LedgerClients.connect(cluster.uri().toString(), ClientConfig.DEFAULT.withTls(tls)));
        writer = OneLedger.get(client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1))));
    }

    private static BookieConfig secured(BookieConfig config) {
        return config.withId(new BookieId("strict"))
                .withMemory(DataSize.mebibytes(64))
                .withSecurity(new SecurityConfig(
                        new TlsSettings(TlsMode.REQUIRED, authority.peer("bookie/strict")), null, null, false));
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    /**
     * Appends sequentially until {@code end} completes, and returns the 99th percentile of the latency in microseconds.
     */
    private static long p99(Future<?> end) throws Exception {
        LongStream.Builder micros = LongStream.builder();
        while (!end.isDone()) {
            long began = System.nanoTime();
            OneLedger.get(writer.append(Unpooled.buffer().writeZero(100)));
            micros.add((System.nanoTime() - began) / 1_000);
        }
        long[] sorted = micros.build().sorted().toArray();
        return sorted[sorted.length * 99 / 100];
    }

    private static Future<?> after(Duration time) {
        return new CompletableFuture<Boolean>().completeOnTimeout(true, time.toMillis(), TimeUnit.MILLISECONDS);
    }

    private static long memory() {
        System.gc();
        Runtime heap = Runtime.getRuntime();
        return heap.totalMemory() - heap.freeMemory() + Buffers.POOL.pinnedDirectMemory();
    }

    /**
     * The first rounds only warm up the JVM: during JIT compilation, p99 is several times higher even without an
     * attack.
     */
    @Test
    void slowHandshakesDoNotDelayOtherClients() throws Exception {
        HostPort bookie = cluster.address(0);
        List<String> arguments = List.of(bookie.host(), "" + bookie.port(), "" + CROWD);
        try (JvmProcess crowd = JvmProcess.startNice(directory, SlowHandshakeClients.class, arguments)) {
            for (int i = 0; i < WARM_UP_VISITS; i++) {
                slowedBy(crowd);
            }

            assertThat(slowedBy(crowd)).isLessThan(2);
        }
    }

    /** Returns the factor by which p99 rises between the first slow client's connect and the last one's disconnect. */
    private static double slowedBy(JvmProcess crowd) throws Exception {
        long alone = p99(after(Duration.ofSeconds(10)));
        long before = memory();
        long began = System.nanoTime();
        FutureTask<Long> visit = new FutureTask<>(() -> {
            crowd.request("come");
            long added = memory() - before;
            crowd.request("stay");
            return added;
        });
        new Thread(visit, "visit").start();
        long among = p99(visit);
        Duration lasted = Duration.ofNanos(System.nanoTime() - began);
        System.out.printf(
                "%d peers that dawdle: appends p99 %d µs, alone %d µs; %d KiB more memory; all closed after %d ms%n",
                CROWD, among, alone, visit.get() >> 10, lasted.toMillis());

        assertThat(lasted).isLessThan(CLOSED_MAX);
        assertThat(visit.get()).isLessThan(64 << 20);
        return (double) among / alone;
    }

    /**
     * Neither unauthorized nor authorized clients can fill the bookie's memory with requests for nonexistent ledgers.
     */
    @Test
    void requestsForNonexistentLedgersLeaveNoState() throws Exception {
        long written = written();
        ask("subject/stranger", Status.UNAUTHORIZED);
        ask("client/app", Status.NO_SUCH_LEDGER);
        long after = written();
        long began = System.nanoTime();
        cluster.stop(0);
        cluster.restart(0);
        System.out.printf(
                "%,d requests for ledgers that do not exist: %d bytes in the journal; the next start took %d ms%n",
                2 * REQUESTS, after - written, (System.nanoTime() - began) / 1_000_000);

        assertThat(after - written).isLessThan(1 << 20);
    }

    private static long written() {
        return cluster.bookie(0).metrics().series().stream()
                .filter(series -> series.name().equals("daybook.journal.written.bytes"))
                .mapToLong(series -> series.value())
                .sum();
    }

    private static void ask(String identity, Status expected) throws Exception {
        Random random = new Random(7);
        TlsCredentials shown = TlsCredentials.load(authority.peer(identity));
        try (ForcedClient peer = ForcedClient.connect(cluster.address(0), shown, "TLSv1.3")) {
            for (int i = 0; i < REQUESTS; i += AT_ONCE) {
                List<byte[]> frames = new ArrayList<>();
                for (int k = 0; k < AT_ONCE; k++) {
                    var tag = new io.daybook.ledger.protocol.Tag(io.daybook.ledger.protocol.Tag.V3, i + k, 0);
                    ByteBuf frame = WireV3.encode(
                            Request.Read.fencing(tag, random.nextLong() >>> 1, 0, new byte[20]),
                            ByteBufAllocator.DEFAULT);
                    frames.add(ByteBufUtil.getBytes(frame));
                    frame.release();
                }
                for (byte[] response : peer.ask(frames)) {
                    assertThat(WireV3.decodeResponse(Unpooled.wrappedBuffer(response))
                                    .status())
                            .isEqualTo(expected);
                }
            }
        }
    }
}
