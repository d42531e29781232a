package io.daybook.sim.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import org.jspecify.annotations.Nullable;

/** A client that fences and recovers a ledger, retrying until it succeeds. */
final class TakeoverActor {
    private final ClientNode node;
    private final LedgerId ledger;
    private final OpenOptions options;
    private final long retryNanos;
    private boolean started;
    private boolean stopped;
    private @Nullable LedgerReader reader;
    private @Nullable Throwable lastFailure;

    TakeoverActor(ClientNode node, LedgerId ledger, OpenOptions options, long retryNanos) {
        this.node = node;
        this.ledger = ledger;
        this.options = options;
        this.retryNanos = retryNanos;
    }

    /** Returns the name of the client's node. */
    String name() {
        return node.name();
    }

    void start() {
        started = true;
        node.openWithRetries(retryNanos, this::recover);
    }

    /** Starts the client, unless it has already started or its node is down. Returns whether this call started it. */
    boolean startOnce() {
        if (started || !node.isRunning()) {
            return false;
        }
        start();
        return true;
    }

    /** Stops retrying. */
    void stop() {
        stopped = true;
    }

    /** Returns a reader of the recovered ledger, or null if the recovery has not finished. */
    @Nullable
    LedgerReader reader() {
        return reader;
    }

    /** Returns the failure of the last failed attempt, or null if there is none. */
    @Nullable
    Throwable lastFailure() {
        return lastFailure;
    }

    /** Checks that this client's view of the closed ledger matches the stored metadata (I11). */
    void check(LedgerMetadata end) {
        LedgerReader opened = reader;
        if (opened == null) {
            return;
        }
        LedgerMetadata seen = opened.metadata();
        if (!opened.closed() || seen.lastEntry() != end.lastEntry() || seen.length() != end.length()) {
            node.checker()
                    .failInvariant(
                            "I11",
                            "%s recovered the ledger as %s, but the stored metadata is %s",
                            node.name(),
                            seen,
                            end);
        }
    }

    private void recover(LedgerClient client) {
        if (stopped) {
            return;
        }
        Futures.whenDone(client.openAndRecover(ledger, options), node.loop(), (opened, failure) -> {
            if (opened == null) {
                lastFailure = failure;
                node.checkExpected(failure);
                node.loop().schedule(retryNanos, () -> recover(client));
            } else {
                node.checker().checkLac(opened.lastAddConfirmed(), node.name());
                reader = opened;
            }
        });
    }
}
