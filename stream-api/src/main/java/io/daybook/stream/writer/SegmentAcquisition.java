package io.daybook.stream.writer;

import io.daybook.base.config.Durations;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.CheckedClock;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.Ownership;
import io.daybook.stream.metadata.SegmentEnding;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Acquires ownership of a stream. The steps are:
 *
 * <ul>
 *   <li>Read the metadata, and wait or fail if a live process owns the stream.
 *   <li>Claim the next ownership epoch with a compare-and-set.
 *   <li>Fence and recover the segments that the previous owner left open.
 *   <li>Store the ends of those segments in the metadata.
 * </ul>
 *
 * <p>Any process can repeat any step safely, but only the owner of the highest epoch can finish.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class SegmentAcquisition {
    private static final long LOOK_AGAIN_NANOS = 1_000_000_000;

    private final StreamMetadataHandle records;
    private final LedgerClient ledgers;
    private final Ownership ownership;
    private final WriterConfig settings;
    private final WriterOptions options;
    private final Claims claims;
    private final CompletableFuture<?> caller;
    private final CheckedClock clock;
    private final Loop loop;
    private final Deadline waitUntil;
    private final Promise<Acquired> acquired;

    // The deadline of the current attempt.
    private Deadline deadline;
    private @Nullable Wait current;
    // The owner of the most recent claim.
    private @Nullable StreamOwner self;
    private @Nullable OwnerMutations lastClaim;

    /**
     * Creates an acquisition. {@code caller} is the future of the {@code openWriter} call, which fails if the caller
     * cancels it.
     */
    SegmentAcquisition(
            StreamMetadataHandle records,
            LedgerClient ledgers,
            Ownership ownership,
            WriterConfig settings,
            WriterOptions options,
            Claims claims,
            CompletableFuture<?> caller,
            CheckedClock clock,
            Loop loop) {
        this.records = records;
        this.ledgers = ledgers;
        this.ownership = ownership;
        this.settings = settings;
        this.options = options;
        this.claims = claims;
        this.caller = caller;
        this.clock = clock;
        this.loop = loop;
        this.waitUntil = Deadline.after(loop.clock(), options.waitMax());
        this.deadline = Deadline.after(loop.clock(), settings.recoveryTimeout());
        this.acquired = loop.promise();
    }

    /**
     * The result of an acquisition: the stream's metadata, the state to continue from, and the new owner's mutations.
     */
    record Acquired(StreamMetadata record, SegmentRecovery.Tail tail, OwnerMutations mutations) {}

    /**
     * Starts the acquisition. The result can fail with Owned, SealedStream, Deleted, Unsupported, Unavailable, Corrupt
     * or OwnershipLost.
     */
    Promise<Acquired> start() {
        look();
        return acquired;
    }

    private void look() {
        Futures.whenDone(records.read(deadline), loop, (record, failure) -> {
            if (record == null) {
                fail(failure);
                return;
            }
            StreamException refusal = refusal(record);
            StreamOwner owner = record.owner();
            if (refusal != null) {
                fail(refusal);
            } else if (owner == null || options.mode() == WriterOptions.Mode.TAKE_OVER) {
                claim(record);
            } else {
                ask(record, owner);
            }
        });
    }

    private void ask(StreamMetadata record, StreamOwner owner) {
        Futures.whenDone(ownership.isLive(owner, record.id(), loop), loop, (live, failure) -> {
            if (live != null && !live && !claims.stands(owner)) {
                claim(record);
            } else if (options.mode() == WriterOptions.Mode.WAIT && !waitUntil.expired(loop.clock())) {
                awaitChange(owner);
            } else if (live != null) {
                fail(new StreamException.Owned(
                        owner,
                        "stream %s is owned by %s; wait until it is released, or take it over"
                                .formatted(record.name(), owner)));
            } else {
                fail(failure);
            }
        });
    }

    private void awaitChange(StreamOwner owner) {
        Wait waiting = new Wait();
        current = waiting;
        waiting.watches.add(records.watch(waiting::over));
        waiting.watches.add(ownership.watch(owner, waiting::over, loop));
        long nanos = Math.max(1, Math.min(LOOK_AGAIN_NANOS, waitUntil.remainingNanos(loop.clock())));
        waiting.timer = loop.schedule(nanos, waiting::over);
    }

    private void claim(StreamMetadata record) {
        StreamOwner next = claims.begin(clock.millis(), caller);
        self = next;
        OwnerMutations mutations = new OwnerMutations(
                next,
                record.epoch() + 1,
                settings.fencedDeleteDelay().toMillis(),
                settings.readGrace().toMillis());
        lastClaim = mutations;
        deadline = Deadline.after(loop.clock(), settings.recoveryTimeout());
        // Read the tail state while the claim is being written. A stream that was released cleanly does not change
        // until it has a new owner.
        Promise<SegmentRecovery.Tail> ahead =
                record.unended().isEmpty() ? recovery(record).tailOfEnded() : null;
        Futures.whenDone(records.change(mutations.claim(), deadline, () -> true), loop, (claimed, failure) -> {
            if (claimed != null) {
                boolean same = claimed.segments().equals(record.segments())
                        && claimed.tail().equals(record.tail());
                new Recovery(claimed, mutations, same ? ahead : null).next();
            } else if (failure instanceof StreamException.OwnershipLost) {
                claims.end(next);
                // Another process claimed the stream first, so start again.
                look();
            } else {
                // The claim may have been written although its response was lost.
                failOwned(failure, mutations);
            }
        });
    }

    private SegmentRecovery recovery(StreamMetadata record) {
        return new SegmentRecovery(ledgers, OpenOptions.DEFAULT.withLoop(loop), loop, clock, record);
    }

    private static @Nullable StreamException refusal(StreamMetadata record) {
        StreamException ended = OwnerMutations.endedRefusal(record);
        if (ended == null && !StreamMetadataFormat.writable(record)) {
            return new StreamException.Unsupported(
                    "stream %s requires a writer feature that this version does not support; upgrade the client".formatted(record.name()),
                    null);
        }
        return ended;
    }

    /** Stops after an unexpected exception, releases the stream if it was claimed, and returns the caller's failure. */
    StreamException abort(RuntimeException bug) {
        StreamException failure = new StreamException.Unavailable(
                Outcome.NOT_APPLIED,
                "the stream could not be acquired because of an internal error: " + bug.getMessage(),
                bug);
        OwnerMutations mutations = lastClaim;
        if (mutations == null) {
            fail(failure);
        } else {
            failOwned(failure, mutations);
        }
        return failure;
    }

    /** Fails after a claim. Releases the stream, so that its metadata does not name a process that is not writing. */
    private void failOwned(@Nullable Throwable failure, OwnerMutations mutations) {
        lastClaim = null;
        StreamRecordUpdates.giveBack(records, mutations, loop);
        fail(failure);
    }

    private void fail(@Nullable Throwable failure) {
        if (self != null) {
            claims.end(self);
        }
        if (failure instanceof StreamException known) {
            acquired.completeExceptionally(known);
        } else {
            acquired.completeExceptionally(new StreamException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "the stream could not be acquired: " + (failure == null ? "no response" : failure.getMessage()),
                    failure));
        }
    }

    /**
     * One wait for the current owner. It ends when the stream's metadata or the owner's registration changes, or after
     * a poll interval.
     */
    private final class Wait {
        private final List<MetaStore.Watch> watches = new ArrayList<>();
        private Loop.@Nullable Timer timer;

        private void over() {
            if (current != this) {
                return;
            }
            current = null;
            watches.forEach(MetaStore.Watch::close);
            if (timer != null) {
                timer.cancel();
            }
            deadline = Deadline.after(loop.clock(), settings.recoveryTimeout());
            look();
        }
    }

    /** Recovers the open segments of the previous owner in order, and determines the state at the tail. */
    private final class Recovery {
        private static final long PAUSE_NANOS_MIN = 50_000_000;
        private static final long PAUSE_NANOS_MAX = 2_000_000_000;

        private final StreamMetadata record;
        private final OwnerMutations mutations;
        private final List<SegmentInfo> unended;
        private final List<SegmentEnding> endings = new ArrayList<>();
        private final SegmentRecovery recovery;
        // The read of the tail state that was started during the claim, if it is still valid.
        private @Nullable Promise<SegmentRecovery.Tail> ahead;
        // The state after the last batch that recovery has found.
        private SegmentRecovery.@Nullable Tail tail;
        private long end;
        private long sealedOffset = -1;
        private long pauseNanos = PAUSE_NANOS_MIN;

        Recovery(StreamMetadata record, OwnerMutations mutations, @Nullable Promise<SegmentRecovery.Tail> ahead) {
            this.record = record;
            this.mutations = mutations;
            this.unended = record.unended();
            this.end = record.endOfEnded();
            this.recovery = recovery(record);
            this.ahead = ahead;
        }

        void next() {
            if (endings.size() == unended.size()) {
                findTail();
                return;
            }
            SegmentInfo segment = unended.get(endings.size());
            Futures.whenDone(recovery.recover(segment, end), loop, (found, failure) -> {
                if (found == null) {
                    retry(segment, failure, this::next);
                    return;
                }
                endings.add(found.ending());
                end = found.ending().endOffset();
                if (found.last() != null) {
                    tail = found.last();
                    sealedOffset = found.sealedOffset();
                }
                next();
            });
        }

        private void findTail() {
            if (tail != null) {
                finish(tail);
                return;
            }
            Promise<SegmentRecovery.Tail> looking = ahead == null ? recovery.tailOfEnded() : ahead;
            ahead = null;
            Futures.whenDone(looking, loop, (found, failure) -> {
                if (found != null) {
                    finish(found);
                } else if (failure instanceof StreamException.DataLost lost) {
                    restartIfRewritten(lost);
                } else {
                    retry(record.lastEnded(), failure, this::findTail);
                }
            });
        }

        /** The janitor may have replaced and deleted the ledger of the last segment since the claim. */
        private void restartIfRewritten(StreamException lost) {
            records.read(deadline)
                    .onComplete(
                            latest -> {
                                StreamException refusal = mutations.ownerRefusal(latest);
                                if (refusal != null) {
                                    fail(refusal);
                                } else if (latest.segments().equals(record.segments())) {
                                    failOwned(lost, mutations);
                                } else {
                                    new Recovery(latest, mutations, null).next();
                                }
                            },
                            unread -> failOwned(unread, mutations));
        }

        private void finish(SegmentRecovery.Tail behind) {
            if (unended.isEmpty()) {
                acquired.complete(new Acquired(record, behind, mutations));
                return;
            }
            Promise<StreamMetadata> finished = records.change(
                    mutations.finishRecovery(endings, behind.state(), sealedOffset, clock.latestMillis()),
                    deadline,
                    () -> true);
            Futures.whenDone(finished, loop, (changed, failure) -> {
                if (changed == null) {
                    failOwned(failure, mutations);
                } else if (sealedOffset >= 0) {
                    fail(OwnerMutations.endedRefusal(changed));
                } else {
                    acquired.complete(new Acquired(changed, behind, mutations));
                }
            });
        }

        /**
         * Retries a step with backoff, because a segment must never be skipped. After the deadline it releases the
         * stream unchanged.
         */
        private void retry(@Nullable SegmentInfo segment, @Nullable Throwable failure, Runnable step) {
            if (failure instanceof StreamException) {
                // Retrying does not help with damaged or lost data.
                failOwned(failure, mutations);
            } else if (deadline.expired(loop.clock())) {
                failOwned(
                        new StreamException.Unavailable(
                                Outcome.NOT_APPLIED,
                                "stream %s could not be recovered within %s: %s%s"
                                        .formatted(
                                                record.name(),
                                                Durations.format(settings.recoveryTimeout()),
                                                failure == null ? "no response" : failure.getMessage(),
                                                recovery.advice(segment, failure)),
                                failure),
                        mutations);
            } else {
                loop.schedule(pauseNanos, step);
                pauseNanos = Math.min(PAUSE_NANOS_MAX, pauseNanos * 2);
            }
        }
    }
}
