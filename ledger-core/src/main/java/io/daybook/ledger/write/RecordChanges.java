package io.daybook.ledger.write;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.session.ClientLoop;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Performs the metadata writes that an {@link AppendProtocol} requests, and reports their results to it. While the
 * metadata store is unreachable, it delays retries of an ensemble change, because no entry can be confirmed while a
 * change is being written (R43).
 *
 * <p>Thread safety: confined to the writer's loop.
 */
final class RecordChanges {
    private final LedgerId ledger;
    private final AppendProtocol<?> protocol;
    private final ClientLoop home;
    private final Loop loop;
    private final Consumer<Runnable> event;

    // Whether the last request found the metadata store unreachable.
    private boolean away;

    /**
     * Creates the updater.
     *
     * @param event runs a step as an event of the writer
     */
    RecordChanges(LedgerId ledger, AppendProtocol<?> protocol, ClientLoop home, Consumer<Runnable> event) {
        this.ledger = ledger;
        this.protocol = protocol;
        this.home = home;
        this.loop = home.loop();
        this.event = event;
    }

    void compareAndSet(LedgerMetadata next, int version) {
        long asked = loop.clock().nanos();
        Futures.whenDone(home.metadata().compareAndSet(ledger, next, version, loop), loop, (outcome, failure) -> {
            away = isAway(failure);
            event.accept(() -> {
                if (outcome instanceof CasOutcome.Applied applied) {
                    if (!next.closed()) {
                        home.metrics().ensembleChanges.record(loop.clock().nanos() - asked);
                    }
                    protocol.onCommitted(applied.written().version());
                } else if (outcome instanceof CasOutcome.Conflict conflict) {
                    protocol.onConflict(
                            conflict.current().value(), conflict.current().version());
                } else if (outcome instanceof CasOutcome.Gone) {
                    protocol.onDeleted();
                } else {
                    String why = failure == null ? "no response" : String.valueOf(failure.getMessage());
                    if (away) {
                        protocol.onMetadataAway(why, failure);
                    } else {
                        protocol.onMetadataRefused(why, failure);
                    }
                }
            });
        });
    }

    /** Retries the ensemble change after a backoff. If the store was unreachable, first polls it until it responds. */
    void retryChange(long pauseNanos) {
        loop.schedule(pauseNanos, () -> {
            event.accept(protocol::onBookiesBack);
            if (away && protocol.mode() != AppendProtocol.Mode.DEAD) {
                Futures.whenDone(home.metadata().readLinearizable(ledger, loop), loop, (found, failure) -> {
                    away = isAway(failure);
                    retryChange(away ? pauseNanos : 0);
                });
            } else {
                event.accept(protocol::onChangeRetry);
            }
        });
    }

    /** Returns whether the request failed because the store is unreachable, which means that nothing was written. */
    private static boolean isAway(@Nullable Throwable failure) {
        return failure != null && failure.getCause() instanceof MetaException cause && cause.kind() == Kind.UNAVAILABLE;
    }
}
