package io.daybook.bookie.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.ledger.BlockingLedgerWriter;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests ordered mode and the blocking writer. Both block real threads, so they cannot run in the simulator. */
@Timeout(120)
final class OrderedLedgerTest {
    private static final int WINDOW_ENTRIES = 8;
    private static final LedgerOptions ORDERED = LedgerOptions.ORDERED.withReplication(new Replication(1, 1, 1));

    private static EmbeddedBookies cluster;
    private static LedgerClient client;

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(1);
        ClientConfig config =
                ClientConfig.builder().windowEntries(WINDOW_ENTRIES).build();
        client = LedgerClients.connect(cluster.uri().toString(), config).join();
    }

    @AfterAll
    static void stop() {
        client.close();
        cluster.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void blocksFastProducerInsteadOfRejectingAppends(boolean deferredSync) {
        LedgerWriter writer =
                client.create(ORDERED.withDeferredSync(deferredSync)).join();
        List<String> texts = IntStream.range(0, 200).mapToObj(i -> "entry " + i).toList();

        List<CompletableFuture<Long>> appends =
                texts.stream().map(text -> writer.append(bytes(text))).toList();

        for (int i = 0; i < appends.size(); i++) {
            assertThat(appends.get(i).join()).isEqualTo(i);
        }
        writer.close().join();
        assertThat(contents(writer.ledger())).isEqualTo(texts);
    }

    @Test
    void concurrentProducersEachKeepTheirOrder() {
        LedgerWriter writer = client.create(ORDERED).join();
        List<CompletableFuture<Long>> lastAppends = new ArrayList<>();
        for (String producer : List.of("a", "b", "c")) {
            lastAppends.add(CompletableFuture.supplyAsync(
                            () -> IntStream.range(0, 50)
                                    .mapToObj(i -> writer.append(bytes(producer + i)))
                                    .toList()
                                    .get(49),
                            task -> new Thread(task).start())
                    .thenCompose(last -> last));
        }

        lastAppends.forEach(CompletableFuture::join);
        writer.close().join();

        List<String> stored = contents(writer.ledger());
        for (String producer : List.of("a", "b", "c")) {
            assertThat(stored.stream().filter(text -> text.startsWith(producer)))
                    .isEqualTo(
                            IntStream.range(0, 50).mapToObj(i -> producer + i).toList());
        }
    }

    @Test
    void failsWriterInsteadOfBlockingIoThread() {
        LedgerWriter writer = client.create(ORDERED).join();
        CompletableFuture<CompletableFuture<Long>> overflow = new CompletableFuture<>();

        writer.loop().execute(() -> {
            fillWindow(writer);
            overflow.complete(writer.append(bytes("overflow")));
        });

        assertThatThrownBy(overflow.join()::join).hasCauseInstanceOf(LedgerException.WindowFull.class);
        assertThatThrownBy(writer.append(bytes("later"))::join).hasCauseInstanceOf(LedgerException.HandleClosed.class);
        assertThat(writer.close().join().lastEntry()).isEqualTo(WINDOW_ENTRIES - 1);
    }

    @Test
    void neverBlocksIoThreadOfAnotherClient() {
        LedgerWriter writer = client.create(ORDERED).join();
        CompletableFuture<CompletableFuture<Long>> overflow = new CompletableFuture<>();
        try (LedgerClient other =
                LedgerClients.connect(cluster.uri().toString()).join()) {
            whileLoopIsPaused(writer, () -> {
                fillWindow(writer);
                other.loops().of(0).execute(() -> overflow.complete(writer.append(bytes("overflow"))));
                overflow.join();
            });
        }

        assertThatThrownBy(overflow.join()::join).hasCauseInstanceOf(LedgerException.WindowFull.class);
        assertThat(writer.close().join().lastEntry()).isEqualTo(WINDOW_ENTRIES - 1);
    }

    @Test
    void failsBlockedAppendAndWriterOnInterrupt() {
        LedgerWriter writer = client.create(ORDERED).join();

        whileLoopIsPaused(writer, () -> {
            fillWindow(writer);
            Thread.currentThread().interrupt();
            CompletableFuture<Long> blocked = writer.append(bytes("blocked"));

            assertThat(Thread.interrupted()).isTrue();
            assertThatThrownBy(blocked::join)
                    .cause()
                    .isInstanceOfSatisfying(
                            LedgerException.Interrupted.class,
                            e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
        });

        assertThatThrownBy(writer.append(bytes("later"))::join).hasCauseInstanceOf(LedgerException.HandleClosed.class);
        assertThat(writer.close().join().lastEntry()).isEqualTo(WINDOW_ENTRIES - 1);
    }

    @Test
    void failsBlockedAppendWhenWriterEnds() {
        LedgerWriter writer = client.create(ORDERED).join();
        CompletableFuture<CompletableFuture<Long>> blocked = new CompletableFuture<>();

        whileLoopIsPaused(writer, () -> {
            fillWindow(writer);
            Thread producer = new Thread(() -> blocked.complete(writer.append(bytes("blocked"))));
            producer.start();
            Awaitility.await().until(() -> producer.getState() == Thread.State.WAITING);
            writer.abandon();
        });

        assertThatThrownBy(blocked.join()::join)
                .cause()
                .isInstanceOfSatisfying(
                        LedgerException.HandleClosed.class,
                        e -> assertThat(e.outcome()).isEqualTo(Outcome.NOT_APPLIED));
    }

    @Test
    void failsAllAppendsAfterOversizedAppend() {
        LedgerWriter writer = client.create(ORDERED).join();

        CompletableFuture<Long> before = writer.append(bytes("before"));
        CompletableFuture<Long> large = writer.append(new byte[client.payloadBytesMax() + 1]);
        CompletableFuture<Long> after = writer.append(bytes("after"));

        assertThat(before.join()).isZero();
        assertThatThrownBy(large::join).hasCauseInstanceOf(LedgerException.TooLarge.class);
        assertThatThrownBy(after::join).hasCauseInstanceOf(LedgerException.HandleClosed.class);
        assertThat(writer.close().join().lastEntry()).isZero();
    }

    @Test
    void aBlockingCallThatIsRefusedOnAnIoThreadHasNoEffect() {
        BlockingLedgerWriter writer = client.create(ORDERED).join().blocking();

        CompletableFuture.runAsync(
                        () -> {
                            assertThatThrownBy(() -> writer.append(bytes("refused")))
                                    .isInstanceOf(IllegalStateException.class);
                            assertThatThrownBy(writer::close).isInstanceOf(IllegalStateException.class);
                        },
                        writer.async().loop())
                .join();

        writer.append(bytes("next"));
        writer.close();
        assertThat(client.metadata(writer.ledger()).join().closed()).isTrue();
        assertThat(contents(writer.ledger())).containsExactly("next");
    }

    @Test
    void tryWithResourcesClosesTheLedger() {
        LedgerId ledger;
        try (BlockingLedgerWriter writer = client.create(ORDERED).join().blocking()) {
            ledger = writer.ledger();
            assertThat(writer.append(bytes("first"))).isZero();
            assertThat(writer.append(ByteBuffer.wrap(bytes("second")))).isEqualTo(1);
            writer.async().append(bytes("in flight"));
        }

        assertThat(client.metadata(ledger).join().closed()).isTrue();
        assertThat(contents(ledger)).containsExactly("first", "second", "in flight");
    }

    @Test
    void tryWithResourcesReportsTheFailureOfAFencedWriter() {
        assertThatThrownBy(() -> {
                    try (BlockingLedgerWriter writer =
                            client.create(ORDERED).join().blocking()) {
                        client.openAndRecover(writer.ledger(), OpenOptions.DEFAULT)
                                .join()
                                .close();
                        writer.append(bytes("too late"));
                    }
                })
                .isInstanceOf(LedgerException.Fenced.class);
    }

    /** Runs {@code steps} while the writer's loop does nothing, so that the window cannot drain. */
    private static void whileLoopIsPaused(LedgerWriter writer, Runnable steps) {
        Semaphore resume = new Semaphore(0);
        writer.loop().execute(resume::acquireUninterruptibly);
        try {
            steps.run();
        } finally {
            resume.release();
        }
    }

    private static void fillWindow(LedgerWriter writer) {
        for (int i = 0; i < WINDOW_ENTRIES; i++) {
            writer.append(bytes("entry " + i));
        }
    }

    private static List<String> contents(LedgerId ledger) {
        try (LedgerReader reader = client.open(ledger, OpenOptions.DEFAULT).join()) {
            return reader.readBytes(0, reader.lastAddConfirmed()).join().stream()
                    .map(payload -> new String(payload, UTF_8))
                    .toList();
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
