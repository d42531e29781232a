package io.daybook.tutorials.ledger;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.ledger.BlockingLedgerWriter;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.LedgerClients;

/** A standby recovers the ledger of a leader that is still running, which fences the leader. */
public final class RecoverLedger {
    public static void main(String[] args) {
        String uri = args.length > 0 ? args[0] : "zk+hierarchical://127.0.0.1:2181/ledgers";
        try (LedgerClient leader = LedgerClients.connect(uri).join();
                LedgerClient standby = LedgerClients.connect(uri).join()) {
            // This writer is not closed below, because recovery closes its ledger.
            BlockingLedgerWriter writer =
                    leader.create(LedgerOptions.ORDERED).join().blocking();
            LedgerId ledger = writer.ledger();
            long last = writer.append("acknowledged".getBytes(UTF_8));

            try (LedgerReader recovered =
                    standby.openAndRecover(ledger, OpenOptions.DEFAULT).join()) {
                System.out.println("the ledger ends at entry " + recovered.lastAddConfirmed());
            }

            try {
                writer.append("too late".getBytes(UTF_8));
            } catch (LedgerException.Fenced fenced) {
                // The leader cannot know by itself whether recovery kept this entry, so it asks.
                Outcome outcome =
                        leader.resolve(ledger, last + 1, OpenOptions.DEFAULT).join();
                System.out.println("the leader was fenced, and its last append is " + outcome);
            }
        }
    }
}
