import io.daybook.base.config.DataSize;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.LedgerClients;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Writes the contents of data.zip into the directory given as its argument. It runs on the jars of 8c77e2af. */
public final class WriteData {
    // The entries of two ledgers fill more than a quarter of a journal file, so the journal prepares the next file.
    private static final int ENTRIES = 40;

    public static void main(String[] args) throws Exception {
        Path directory = Path.of(args[0]);
        EmbeddedBookies.Options options =
                EmbeddedBookies.Options.of(1).in(directory).tuned(WriteData::small);

        // A graceful shutdown flushes ledger 0 to an entry log.
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options);
                LedgerClient client = connect(cluster)) {
            write(client, "flushed").close().join();
        }

        // A crash leaves ledger 1, which is open, and ledger 2, which is fenced, in the journal only.
        try (EmbeddedBookies cluster = EmbeddedBookies.start(options)) {
            try (LedgerClient client = connect(cluster)) {
                write(client, "journaled").abandon();
                LedgerWriter fenced = write(client, "fenced");
                fenced.abandon();
                client.openAndRecover(fenced.ledger(), OpenOptions.DEFAULT)
                        .join()
                        .close();
            }
            while (!endsWithUnusedFile(directory.resolve("bookie-0/journal"))) {
                Thread.sleep(100);
            }
            cluster.crash(0);
            cluster.expireSessions();
        }
    }

    private static LedgerWriter write(LedgerClient client, String name) {
        LedgerWriter writer = client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1)))
                .join();
        for (int i = 0; i < ENTRIES; i++) {
            writer.append((name + "-" + i + " ".repeat(1000)).getBytes(StandardCharsets.UTF_8))
                    .join();
        }
        return writer;
    }

    /** Returns whether the newest journal file has none of the entries of this run. */
    private static boolean endsWithUnusedFile(Path journal) throws IOException {
        try (Stream<Path> files = Files.list(journal)) {
            List<Path> logs = files.filter(file -> file.toString().endsWith(".log"))
                    .sorted()
                    .toList();
            String newest = Files.readString(logs.get(logs.size() - 1), StandardCharsets.ISO_8859_1);
            return !newest.contains("fenced-") && !newest.contains("journaled-");
        }
    }

    private static LedgerClient connect(EmbeddedBookies cluster) {
        return LedgerClients.connect(cluster.uri().toString()).join();
    }

    /** Small journal files, and no periodic flush. */
    private static BookieConfig small(BookieConfig config) {
        return config.toBuilder()
                .id(new BookieId("first"))
                .journal(config.journal().withFileSizeMax(DataSize.mebibytes(1)))
                .storage(config.storage().toBuilder()
                        .flushInterval(Duration.ofHours(1))
                        .build())
                .build();
    }
}
