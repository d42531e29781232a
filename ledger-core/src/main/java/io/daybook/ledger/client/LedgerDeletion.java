package io.daybook.ledger.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.recover.RecoveryRun;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.MetadataFailures;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes one ledger (R64). A ledger that is not closed is recovered first, which fences a live writer. Then its
 * metadata and repair hints are removed. A ledger that does not exist counts as deleted.
 *
 * <p>Thread safety: confined to the ledger's loop.
 */
final class LedgerDeletion {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerDeletion.class);
    // The delete is retried after a version conflict, which means that a concurrent repair changed the metadata.
    private static final int ATTEMPTS_MAX = 16;

    private final LedgerId ledger;
    private final OpenOptions options;
    private final boolean force;
    private final ClientLoop clientLoop;
    private final Loop loop;
    private final LedgerMetadataStore metadata;
    private final Promise<Void> result;
    private final long generation;
    private final long connection;
    private int attempts;

    /** @param force whether to delete the ledger even if recovery cannot close it */
    LedgerDeletion(LedgerId ledger, OpenOptions options, boolean force, ClientLoop clientLoop, Promise<Void> result) {
        this.ledger = ledger;
        this.options = options;
        this.force = force;
        this.clientLoop = clientLoop;
        this.loop = clientLoop.loop();
        this.metadata = clientLoop.metadata();
        this.result = result;
        this.generation = metadata.generation();
        this.connection = metadata.connectionId();
    }

    void start() {
        ifLedgerExists(found -> {
            if (!LedgerAccess.permits(found.value(), options)) {
                fail(LedgerAccess.unauthorized(ledger));
            } else if (found.value().closed()) {
                remove(found);
            } else {
                recover(found);
            }
        });
    }

    /** Passes the ledger's current metadata to {@code next}. If there is none, the deletion has succeeded. */
    private void ifLedgerExists(Consumer<Versioned<LedgerMetadata>> next) {
        metadata.readLinearizable(ledger, loop)
                .onComplete(
                        found -> {
                            if (found == null) {
                                result.complete(null);
                            } else {
                                next.accept(found);
                            }
                        },
                        failure -> fail(MetadataFailures.of(ledger, failure)));
    }

    /**
     * Fails the deletion, and returns true, if the metadata was restored from a backup since the deletion began. The
     * restored metadata may need the ledger again, and the ensembles that were read may be outdated.
     */
    private boolean failIfRestored() {
        boolean restored = generation != metadata.generation();
        if (restored) {
            fail(new LedgerException.MetadataFailed(
                    Outcome.NOT_APPLIED,
                    "ledger %s was not deleted: the metadata was restored in the meantime; try again".formatted(ledger),
                    null));
        }
        return restored;
    }

    private void recover(Versioned<LedgerMetadata> found) {
        if (failIfRestored()) {
            return;
        }
        RecoveryRun.start(ledger, found, connection, LedgerAccess.password(found.value(), options), clientLoop)
                .onComplete(done -> remove(done.metadata()), this::onRecoveryFailed);
    }

    private void onRecoveryFailed(Throwable failure) {
        if (failure instanceof LedgerException.NoSuchLedger) {
            result.complete(null);
        } else if (force && failure instanceof LedgerException.RecoveryUndecided) {
            ifLedgerExists(found -> {
                LOG.warn("ledger={} cannot be recovered and is deleted without being closed", ledger);
                remove(found);
            });
        } else {
            fail(failure);
        }
    }

    private void remove(Versioned<LedgerMetadata> current) {
        if (failIfRestored()) {
            return;
        }
        attempts++;
        Futures.whenDone(metadata.delete(ledger, current.version(), loop), loop, (outcome, failure) -> {
            if (failure != null) {
                fail(MetadataFailures.of(ledger, failure));
            } else if (!(outcome instanceof CasOutcome.Conflict)) {
                LOG.info("ledger={} deleted", ledger);
                clientLoop.traces().remove(ledger);
                removeHints();
            } else if (attempts < ATTEMPTS_MAX) {
                start();
            } else {
                fail(new LedgerException.MetadataFailed(
                        Outcome.NOT_APPLIED,
                        "ledger %s was not deleted: its metadata was changed concurrently %d times; try again"
                                .formatted(ledger, ATTEMPTS_MAX),
                        null));
            }
        });
    }

    /** Removes the ledger's repair hints. A failure is only logged, because leftover hints are small and harmless. */
    private void removeHints() {
        Futures.whenDone(metadata.hints().remove(ledger, loop), loop, (removed, failure) -> {
            if (failure != null) {
                LOG.warn("ledger={} could not remove its repair hints: {}", ledger, failure.getMessage());
            }
            result.complete(null);
        });
    }

    private void fail(Throwable why) {
        result.completeExceptionally(why);
    }
}
