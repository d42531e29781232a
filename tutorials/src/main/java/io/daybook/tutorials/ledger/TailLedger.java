package io.daybook.tutorials.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.LedgerClients;
import java.time.Duration;

/** Prints the entries of a ledger as they are confirmed, until it is closed. Arguments: the URI and a ledger id. */
public final class TailLedger {
    public static void main(String[] args) {
        LedgerId ledger = new LedgerId(Long.parseLong(args[1]));
        try (LedgerClient client = LedgerClients.connect(args[0]).join();
                LedgerReader reader = client.open(ledger, OpenOptions.DEFAULT).join()) {
            long next = 0;
            while (!reader.closed() || next <= reader.lastAddConfirmed()) {
                // The list is empty if no entry is confirmed within the timeout.
                for (byte[] payload :
                        reader.pollBytes(next, 100, Duration.ofSeconds(10)).join()) {
                    System.out.println(next + ": " + new String(payload, UTF_8));
                    next++;
                }
            }
        }
    }
}
