package io.daybook.sim.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import java.time.Duration;

/** Tails a ledger that is being written, and reads each entry as soon as it is confirmed (I6, I18). */
final class TailingActor {
    private final ClientNode node;
    private final LedgerId ledger;
    private final OpenOptions options;
    private final long pollNanos;
    private long next;
    private boolean stopped;

    /**
     * Creates a tailing reader.
     *
     * @param pollNanos the timeout of one long poll, and also the backoff after a failure
     */
    TailingActor(ClientNode node, LedgerId ledger, OpenOptions options, long pollNanos) {
        this.node = node;
        this.ledger = ledger;
        this.options = options;
        this.pollNanos = pollNanos;
    }

    void start() {
        node.openWithRetries(pollNanos, this::open);
    }

    void stop() {
        stopped = true;
    }

    private void open(LedgerClient client) {
        if (stopped) {
            return;
        }
        Futures.whenDone(client.open(ledger, options), node.loop(), (reader, failure) -> {
            if (reader == null) {
                node.checkExpected(failure);
                node.loop().schedule(pollNanos, () -> open(client));
            } else {
                poll(reader);
            }
        });
    }

    private void poll(LedgerReader reader) {
        if (stopped) {
            return;
        }
        node.checker().checkLac(reader.lastAddConfirmed(), node.name());
        if (reader.lastAddConfirmed() >= next) {
            read(reader);
            return;
        }
        if (reader.closed()) {
            return;
        }
        Futures.whenDone(reader.poll(next, Duration.ofNanos(pollNanos)), reader.loop(), (poll, failure) -> {
            if (poll == null) {
                node.checkExpected(failure);
                pollLater(reader);
                return;
            }
            node.checker().checkLac(poll.lastAddConfirmed(), node.name());
            LedgerEntry entry = poll.entry();
            if (entry != null) {
                node.checker().read(entry.entryId(), entry.bytes(), node.name());
                entry.close();
            }
            if (poll.lastAddConfirmed() >= next || poll.closed()) {
                poll(reader);
            } else {
                pollLater(reader);
            }
        });
    }

    private void read(LedgerReader reader) {
        long last = reader.lastAddConfirmed();
        Futures.whenDone(reader.read(next, last), reader.loop(), (entries, failure) -> {
            if (entries == null) {
                node.checkExpected(failure);
                pollLater(reader);
                return;
            }
            for (LedgerEntry entry : entries) {
                if (entry.entryId() != next) {
                    node.checker()
                            .failInvariant(
                                    "I4", "%s asked for entry %d and got %d", node.name(), next, entry.entryId());
                }
                node.checker().read(next, entry.bytes(), node.name());
                next++;
            }
            entries.close();
            poll(reader);
        });
    }

    private void pollLater(LedgerReader reader) {
        node.loop().schedule(pollNanos, () -> poll(reader));
    }
}
