package io.daybook.relay;

import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.OutputStream;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Runs a ledger writer in a separate process, with the arguments {@code URI ENTRIES ROUTE…}. Prints {@code ledger ID}
 * before the first append and {@code appended} after the last one. It does not wait for acknowledgements.
 */
final class WriterMain {
    /** Longer than any test, so that no request times out. */
    private static final Duration REQUEST_TIMEOUT = Duration.ofMinutes(10);

    private WriterMain() {}

    public static void main(String[] args) throws Exception {
        List<String> routes = Arrays.asList(args).subList(2, args.length);
        ClientConfig config = ClientSession.config(ClientConfig.Wire.V2, REQUEST_TIMEOUT);
        try (ClientSession session =
                ClientSession.open(MetadataUri.parse(args[0]), config, ClientSession.parseRoutes(routes))) {
            LedgerWriter writer = session.client().create(LedgerOptions.DEFAULT).join();
            System.out.println("ledger " + writer.ledger().value());
            int entries = Integer.parseInt(args[1]);
            for (int entry = 0; entry < entries; entry++) {
                CompletableFuture<Long> append = writer.append(RelayPayloads.of(entry, 1024));
                if (append.isCompletedExceptionally()) {
                    // Throws the failure, such as a full window, so that the process exits and the test reports the
                    // cause.
                    append.join();
                }
            }
            System.out.println("appended");
            System.in.transferTo(OutputStream.nullOutputStream());
        }
    }
}
