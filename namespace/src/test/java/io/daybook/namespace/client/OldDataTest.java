package io.daybook.namespace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that data written by an earlier release can be read completely.
 *
 * <p>{@code data-of-49a57d6.zip} is the data directory of {@code daybook dev --bookies 1 --set bookie.id=first --set
 * bookie.journal.file-size-max=16MiB --set bookie.storage.flush-interval=1s}, built from that commit. The process was
 * killed with part of its data in entry logs and part in the journal. Stream {@code numbers} has the numbers 1 to 600,
 * ledger 1 has two entries, ledger 2 is deleted, and ledger 4 has one entry and was never closed.
 */
@Timeout(60)
final class OldDataTest {
    @TempDir
    Path directory;

    @Test
    void readsAndAppendsToDataOfCommit49a57d6() throws Exception {
        unpack("data-of-49a57d6.zip");
        EmbeddedBookies.Options options =
                EmbeddedBookies.Options.of(1).in(directory).tuned(config -> config.withId(new BookieId("first")));

        try (EmbeddedBookies cluster = EmbeddedBookies.start(options);
                Namespace namespace =
                        Namespaces.connect(cluster.uri().toString()).join();
                LedgerClient ledgers =
                        LedgerClients.connect(cluster.uri().toString()).join()) {
            StreamWriter writer = namespace.openWriter("numbers").join();
            assertThat(writer.append(LogRecord.of("601")).join().firstOffset()).isEqualTo(600);
            assertThat(numbers(namespace, 601))
                    .containsExactlyElementsOf(IntStream.rangeClosed(1, 601)
                            .mapToObj(Integer::toString)
                            .toList());

            assertThat(entries(ledgers, 1)).containsExactly("one", "two");
            assertThat(entries(ledgers, 4)).containsExactly("three");
            assertThatThrownBy(() -> entries(ledgers, 2)).hasCauseInstanceOf(LedgerException.NoSuchLedger.class);
        }
    }

    private void unpack(String archive) throws IOException {
        try (InputStream bytes = OldDataTest.class.getResourceAsStream(archive);
                ZipInputStream files = new ZipInputStream(bytes)) {
            for (ZipEntry file = files.getNextEntry(); file != null; file = files.getNextEntry()) {
                Path target = directory.resolve(file.getName());
                Files.createDirectories(target.getParent());
                Files.copy(files, target);
            }
        }
    }

    private static List<String> numbers(Namespace namespace, int count) {
        List<String> read = new ArrayList<>();
        StreamReader reader =
                namespace.openReader("numbers", StartPosition.head()).join();
        while (read.size() < count) {
            for (ReadRecord record : reader.next().join()) {
                read.add(record.text());
            }
        }
        reader.close();
        return read;
    }

    private static List<String> entries(LedgerClient ledgers, long ledger) {
        List<String> read = new ArrayList<>();
        try (LedgerReader reader = ledgers.openAndRecover(new LedgerId(ledger), OpenOptions.DEFAULT)
                        .join();
                LedgerEntries entries =
                        reader.read(0, reader.lastAddConfirmed()).join()) {
            for (LedgerEntry entry : entries.entries()) {
                read.add(new String(entry.bytes(), StandardCharsets.UTF_8));
            }
        }
        return read;
    }
}
