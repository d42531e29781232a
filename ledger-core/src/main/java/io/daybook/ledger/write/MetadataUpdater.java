package io.daybook.ledger.write;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.metadata.NewLedger;
import io.daybook.ledger.session.ClientLoop;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Performs the metadata writes that an {@link AppendProtocol} requests, and reports their results to it. While the
 * metadata store is unreachable, it delays retries of an ensemble change, because each attempt holds up
 * confirmations (R43).
 *
 * <p>Thread safety: confined to the writer's loop.
 */
final class MetadataUpdater {
    /**
     * How long an ensemble change may hold up confirmations. The replacement bookie misses the entries that are
     * confirmed without waiting, and they must be repaired later (R46k).
     */
    private static final Duration CHANGE_WAIT = Duration.ofMillis(500);

    /**
     * How long bookies may need to serve again after a metadata outage (R46j). They have to reconnect to the store or
     * finish their start, and the writer's connections to them have to time out and back off.
     */
    private static final Duration OUTAGE_GRACE = Duration.ofSeconds(15);

    /** How long after one read {@link #checkForOutage} starts no other. */
    private static final Duration CHECK_VALIDITY = Duration.ofSeconds(1);

    private final LedgerId ledger;
    private final long connection;
    private final AppendProtocol<?> protocol;
    private final ClientLoop clientLoop;
    private final Loop loop;
    private final Consumer<Runnable> event;

    // Whether the last request found the metadata store unreachable.
    private boolean storeUnavailable;
    private boolean checking;
    private @Nullable Deadline nextCheck;
    // When a write last ended that was slow or found the store down. This reveals outages that suspend no session.
    private OptionalLong delayedWriteEndNanos = OptionalLong.empty();

    /** @param event runs a step as an event of the writer; see {@link QuorumWriter#event} */
    MetadataUpdater(NewLedger created, AppendProtocol<?> protocol, ClientLoop clientLoop, Consumer<Runnable> event) {
        this.ledger = created.id();
        this.connection = created.connection();
        this.protocol = protocol;
        this.clientLoop = clientLoop;
        this.loop = clientLoop.loop();
        this.event = event;
    }

    void compareAndSet(LedgerMetadata next, int version) {
        long startNanos = loop.clock().nanos();
        Loop.Timer overdue = protocol.mode() == AppendProtocol.Mode.CHANGING
                ? loop.schedule(CHANGE_WAIT.toNanos(), () -> event.accept(protocol::onChangeOverdue))
                : null;
        Futures.whenDone(
                clientLoop.metadata().compareAndSet(ledger, next, version, connection, loop),
                loop,
                (outcome, failure) -> {
                    if (overdue != null) {
                        overdue.cancel();
                    }
                    storeUnavailable = isUnavailable(failure);
                    long endNanos = loop.clock().nanos();
                    if (storeUnavailable || endNanos - startNanos >= CHANGE_WAIT.toNanos()) {
                        delayedWriteEndNanos = OptionalLong.of(endNanos);
                    }
                    event.accept(() -> {
                        if (outcome instanceof CasOutcome.Applied applied) {
                            if (protocol.mode() == AppendProtocol.Mode.CHANGING) {
                                clientLoop.metrics().ensembleChanges.record(endNanos - startNanos);
                            }
                            protocol.onCommitted(applied.written().version());
                        } else if (outcome instanceof CasOutcome.Conflict conflict) {
                            protocol.onConflict(
                                    conflict.current().value(),
                                    conflict.current().version());
                        } else if (outcome instanceof CasOutcome.Gone) {
                            protocol.onDeleted();
                        } else {
                            String why = failure == null ? "no response" : String.valueOf(failure.getMessage());
                            if (storeUnavailable) {
                                protocol.onMetadataUnavailable(why, failure);
                            } else {
                                protocol.onMetadataRefused(why, failure);
                            }
                        }
                    });
                });
    }

    /** Retries the ensemble change after a backoff. If the store was unreachable, first polls it until it responds. */
    void retryChange(long backoffNanos) {
        retryChangeAfter(backoffNanos, backoffNanos);
    }

    private void retryChangeAfter(long delayNanos, long backoffNanos) {
        loop.schedule(delayNanos, () -> {
            event.accept(protocol::onBookiesReturned);
            if (isStoreUnreachable() && protocol.mode() != AppendProtocol.Mode.DEAD) {
                Futures.whenDone(clientLoop.metadata().readLinearizable(ledger, loop), loop, (found, failure) -> {
                    storeUnavailable = isUnavailable(failure);
                    retryChangeAfter(isStoreUnreachable() ? backoffNanos : 0, backoffNanos);
                });
            } else {
                event.accept(protocol::onChangeRetry);
            }
        });
    }

    /** Returns whether a metadata outage has ended so recently that bookies may still be recovering from it. */
    boolean hadRecentOutage() {
        return isRecent(clientLoop.metadataResumedNanos()) || isRecent(delayedWriteEndNanos);
    }

    /**
     * Probes the metadata store with a read, and returns true while that read is in flight. The writer must not give up
     * on its bookies meanwhile: an outage suspends the session only after a delay, and the read lasts until then
     * (R46j). When the read ends, the protocol retries its failed bookies.
     */
    boolean checkForOutage() {
        if (!checking && (nextCheck == null || nextCheck.expired(loop.clock()))) {
            checking = true;
            Futures.whenDone(clientLoop.metadata().readLinearizable(ledger, loop), loop, (found, failure) -> {
                checking = false;
                storeUnavailable = isUnavailable(failure);
                nextCheck = Deadline.after(loop.clock(), CHECK_VALIDITY);
                loop.execute(() -> event.accept(protocol::onMembersRetry));
            });
        }
        return checking;
    }

    private boolean isRecent(OptionalLong nanos) {
        long graceNanos = Math.min(
                OUTAGE_GRACE.toNanos(), clientLoop.config().quarantine().toNanos());
        return nanos.isPresent() && loop.clock().nanos() - nanos.getAsLong() < graceNanos;
    }

    private boolean isStoreUnreachable() {
        return storeUnavailable || clientLoop.isMetadataSuspended();
    }

    /** Returns whether the request failed because the store is unreachable, which means that nothing was written. */
    private static boolean isUnavailable(@Nullable Throwable failure) {
        return failure != null && failure.getCause() instanceof MetaException cause && cause.kind() == Kind.UNAVAILABLE;
    }
}
