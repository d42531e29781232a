package io.daybook.bookie.embedded;

import static io.daybook.bookie.embedded.OneLedger.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.daybook.base.metrics.Metrics;
import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import io.daybook.bookie.server.SecurityConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads flushed ledgers over real sockets, on which bookies send large ranges without verifying them. */
final class CatchUpReadTest {
    private static final int ENTRIES = 3_000;

    @TempDir
    Path directory;

    private EmbeddedBookies cluster;
    private LedgerClient client;

    private void start(int bookies, boolean tls) throws Exception {
        EmbeddedBookies.Options options = EmbeddedBookies.Options.of(bookies).in(directory.resolve("cluster"));
        ClientConfig config = ClientConfig.DEFAULT;
        if (tls) {
            TestAuthority authority = new TestAuthority(directory, "authority");
            config = config.withTls(new TlsSettings(TlsMode.REQUIRED, authority.peer("client/app")));
            Map<List<Path>, BookieId> ids = new HashMap<>();
            options = options.tuned(bookie -> {
                BookieId id =
                        ids.computeIfAbsent(bookie.storage().directories(), key -> new BookieId("b" + ids.size()));
                TlsSettings own = new TlsSettings(TlsMode.REQUIRED, authority.peer("bookie/" + id));
                return bookie.withId(id).withSecurity(new SecurityConfig(own, null, null, false));
            });
        }
        cluster = EmbeddedBookies.start(options);
        client = get(LedgerClients.connect(cluster.uri().toString(), config));
    }

    @AfterEach
    void stop() {
        client.close();
        cluster.close();
    }

    private static byte[] payload(long entry) {
        byte[] bytes = new byte[entry % 1_000 == 500 ? 300_000 : 1_000];
        new Random(entry).nextBytes(bytes);
        return bytes;
    }

    /** Writes a ledger to all bookies, and restarts them, so that it is only in entry logs. */
    private LedgerId write(DigestType digest) throws Exception {
        int copies = cluster.size();
        LedgerWriter writer = get(client.create(LedgerOptions.DEFAULT
                .withReplication(new Replication(copies, copies, copies))
                .withDigestType(digest)));
        CompletableFuture<Long> last = null;
        for (int i = 0; i < ENTRIES; i++) {
            last = writer.append(payload(i));
        }
        get(last);
        get(writer.close());
        for (int k = 0; k < copies; k++) {
            cluster.stop(k);
            cluster.restart(k);
        }
        return writer.ledger();
    }

    private void readAll(LedgerId ledger, int countMax) throws Exception {
        try (LedgerReader reader = get(client.open(ledger, OpenOptions.DEFAULT))) {
            for (int next = 0; next < ENTRIES; ) {
                try (LedgerEntries batch = get(reader.readBatch(next, countMax, 256 << 10))) {
                    assertThat(batch.entries()).hasSizeBetween(1, countMax);
                    for (LedgerEntry entry : batch) {
                        assertThat(ByteBufUtil.getBytes(entry.payload())).isEqualTo(payload(next++));
                    }
                }
            }
        }
    }

    private static long sum(Metrics metrics, String name) {
        return metrics.series().stream()
                .filter(series -> series.name().equals(name))
                .mapToLong(Metrics.Series::value)
                .sum();
    }

    private List<Path> entryLogs(int bookie) throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("cluster/bookie-" + bookie))) {
            return files.filter(file -> file.getFileName().toString().matches("entries-\\d+\\.log"))
                    .toList();
        }
    }

    /** Flips a bit in each copy of an entry on one bookie. */
    private void damage(int bookie, long entry) throws IOException {
        String wanted = new String(payload(entry), StandardCharsets.ISO_8859_1);
        int damaged = 0;
        for (Path log : entryLogs(bookie)) {
            int at = Files.readString(log, StandardCharsets.ISO_8859_1).indexOf(wanted);
            if (at >= 0) {
                try (FileChannel file = FileChannel.open(log, StandardOpenOption.WRITE)) {
                    damaged += file.write(ByteBuffer.wrap(new byte[] {(byte) (wanted.charAt(0) ^ 1)}), at);
                }
            }
        }
        assertThat(damaged).isPositive();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsEveryEntryFromAnyPositionInARun(boolean tls) throws Exception {
        start(1, tls);
        LedgerId ledger = write(DigestType.CRC32C);

        readAll(ledger, 170);
        readAll(ledger, ENTRIES);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clientRejectsADamagedEntryThatTheBookieDidNotVerify(boolean tls) throws Exception {
        start(1, tls);
        LedgerId ledger = write(DigestType.CRC32C);
        damage(0, 1_234);

        assertThatThrownBy(() -> readAll(ledger, ENTRIES)).hasCauseInstanceOf(LedgerException.ReadFailed.class);
        assertThat(sum(client.metrics(), "daybook.client.read.damaged")).isPositive();
    }

    @Test
    void bookieVerifiesLedgersWithoutAChecksum() throws Exception {
        start(1, false);
        LedgerId ledger = write(DigestType.DUMMY);
        damage(0, 1_234);

        assertThatThrownBy(() -> readAll(ledger, ENTRIES)).hasCauseInstanceOf(LedgerException.ReadFailed.class);
    }

    @Test
    void reportsATruncatedFileAsUnreadable() throws Exception {
        start(1, false);
        LedgerId ledger = write(DigestType.CRC32C);
        for (Path log : entryLogs(0)) {
            try (FileChannel file = FileChannel.open(log, StandardOpenOption.WRITE)) {
                file.truncate(file.size() / 2);
            }
        }

        assertThatThrownBy(() -> readAll(ledger, ENTRIES))
                .hasCauseInstanceOf(LedgerException.ReadFailed.class)
                .hasMessageContaining("1 without a definite response");
    }

    @Tag("process")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void flippedBitReachesNoReaderAndIsRepaired(boolean tls) throws Exception {
        start(3, tls);
        LedgerId ledger = write(DigestType.CRC32C);
        damage(0, 1_234);
        cluster.stop(1);
        cluster.stop(2);

        // The only running bookie has the damaged copy, so the reader is certain to be sent it.
        assertThatThrownBy(() -> readAll(ledger, ENTRIES)).hasCauseInstanceOf(LedgerException.ReadFailed.class);
        assertThat(sum(client.metrics(), "daybook.client.read.damaged")).isPositive();
        await().atMost(Duration.ofMinutes(2))
                .until(() -> sum(cluster.bookie(0).metrics(), "daybook.repair.suspect.ledgers") > 0);
        cluster.restart(1);
        cluster.restart(2);
        readAll(ledger, ENTRIES);

        await().atMost(Duration.ofMinutes(2))
                .until(() -> sum(cluster.bookie(0).metrics(), "daybook.repair.suspect.ledgers") == 0);
        cluster.stop(1);
        cluster.stop(2);
        readAll(ledger, ENTRIES);
    }
}
