package io.daybook.tutorials.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.ledger.BlockingLedgerWriter;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.LedgerClients;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Creates a ledger, appends to it, closes it, reads it and deletes it. */
public final class WriteAndReadLedger {
    public static void main(String[] args) {
        String uri = args.length > 0 ? args[0] : "zk+hierarchical://127.0.0.1:2181/ledgers";
        try (LedgerClient client = LedgerClients.connect(uri).join()) {
            LedgerId ledger = write(client);
            read(client, ledger);
            client.delete(ledger, OpenOptions.DEFAULT).join();
        }
    }

    private static LedgerId write(LedgerClient client) {
        // Leaving this block waits for the appends in flight and closes the ledger.
        try (BlockingLedgerWriter writer =
                client.create(LedgerOptions.ORDERED).join().blocking()) {
            // A blocking append returns the entry id when the entry is durable.
            long first = writer.append("entry 0".getBytes(UTF_8));

            // For throughput, keep many appends in flight. In ordered mode, the last one succeeds only if all do.
            CompletableFuture<Long> last = CompletableFuture.completedFuture(first);
            for (int i = 1; i < 1000; i++) {
                last = writer.async().append(("entry " + i).getBytes(UTF_8));
            }
            System.out.println("wrote entries " + first + " to " + last.join());
            return writer.ledger();
        }
    }

    private static void read(LedgerClient client, LedgerId ledger) {
        try (LedgerReader reader = client.open(ledger, OpenOptions.DEFAULT).join()) {
            List<byte[]> entries =
                    reader.readBytes(0, reader.lastAddConfirmed()).join();
            String last = new String(entries.get(entries.size() - 1), UTF_8);
            System.out.println("read " + entries.size() + " entries, the last is '" + last + "'");
        }
    }
}
