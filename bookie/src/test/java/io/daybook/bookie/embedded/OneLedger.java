package io.daybook.bookie.embedded;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.LedgerClients;
import io.daybook.ledger.metadata.MetadataUri;
import io.netty.buffer.Unpooled;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** A test ledger on a single bookie, with its own client for writing and reading. */
final class OneLedger {
    private OneLedger() {}

    static int appendAndRead(MetadataUri cluster, ClientConfig config, int entries) throws Exception {
        try (LedgerClient client = get(LedgerClients.connect(cluster.toString(), config))) {
            LedgerWriter writer = get(client.create(LedgerOptions.DEFAULT.withReplication(new Replication(1, 1, 1))));
            for (int i = 0; i < entries; i++) {
                get(writer.append(Unpooled.buffer().writeInt(i)));
            }
            get(writer.close());
            try (LedgerReader reader = get(client.open(writer.ledger(), OpenOptions.DEFAULT));
                    LedgerEntries found = get(reader.read(0, entries - 1))) {
                int read = 0;
                for (var entry : found) {
                    if (entry.payload().getInt(entry.payload().readerIndex()) != read++) {
                        throw new AssertionError("entry %d is another".formatted(read - 1));
                    }
                }
                return read;
            }
        }
    }

    static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(60, TimeUnit.SECONDS);
    }
}
