package io.daybook.stream.reader;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.SharedRequest;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.OwnedMetadata;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.StreamMetadataStore;
import io.daybook.stream.reader.TailQuery.Tail;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Caches and watches the metadata of one stream, so that a proxy can serve reads from it. Each {@link #tail} checks
 * that the metadata is recent enough in one of two ways: it asks the bookies through the {@link TailWitness} if the
 * stream has an open segment, and otherwise reads the metadata store. If one way is slow or fails, both are tried.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class CachedStream {
    private static final Logger LOG = LoggerFactory.getLogger(CachedStream.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    static final Duration HEDGE_DELAY = Duration.ofMillis(200);

    private final StreamId id;
    private final StreamMetadataStore store;
    private final LedgerClient client;
    private final Supplier<@Nullable OwnedMetadata> owned;
    private final LongPredicate leaseValid;
    private final Consumer<CachedStream> onUpdate;
    private final Loop loop;
    private final StreamMetadataHandle handle;
    private final CachedLedgers ledgers;
    private final TailWitness witness;
    private final SharedRequest<StreamMetadata> reads;
    private final SharedRequest<Tail> tails;
    private final MetaStore.Watch watch;

    // The watches of the open readers.
    private final Set<Runnable> listeners = new LinkedHashSet<>(0);

    private @Nullable StreamMetadata metadata;
    private long session;
    private long changes = 1;
    private long changesRead;
    private long usedNanos;
    private long readNanos;

    // Whether the last read of the store was slow or failed. If so, the bookies are asked first even after a change.
    private boolean storeSlow;
    // The number of TailWitness queries that still wait for a slow bookie. Until they end, the store is asked instead.
    private int slowConfirmations;

    /**
     * @param leaseValid tests whether the store was in contact recently, given the time of the last read
     * @param onUpdate called after the metadata has changed, or more has been prefetched
     */
    CachedStream(
            StreamId id,
            StreamMetadataStore store,
            LedgerClient client,
            Supplier<@Nullable OwnedMetadata> owned,
            LongPredicate leaseValid,
            Consumer<CachedStream> onUpdate,
            Loop loop) {
        this.leaseValid = leaseValid;
        this.id = id;
        this.store = store;
        this.client = client;
        this.owned = owned;
        this.onUpdate = onUpdate;
        this.loop = loop;
        this.handle = new StreamMetadataHandle(store, id, loop);
        this.ledgers = new CachedLedgers(client, owned, () -> onUpdate.accept(this), loop);
        this.witness = new TailWitness(ledgers, loop);
        this.reads = new SharedRequest<>(this::read, loop);
        this.tails = new SharedRequest<>(this::queryTail, loop);
        this.session = store.sessionId();
        this.watch = store.watch(id, this::onChanged, loop);
    }

    StreamId id() {
        return id;
    }

    /** Returns the last known metadata, or null. */
    @Nullable
    StreamMetadata metadata() {
        return metadata;
    }

    /** Returns whether {@code snapshot} is the latest metadata that the watch has reported. */
    boolean isCurrent(StreamMetadata snapshot) {
        return changesRead == changes && snapshot.equals(metadata);
    }

    LedgerOpener ledgers() {
        return ledgers;
    }

    /** Returns whether a reader or a request needs this object. */
    boolean isInUse() {
        return !listeners.isEmpty() || tails.isRunning() || backlog().hasConsumers();
    }

    long usedNanos() {
        return usedNanos;
    }

    /** Returns the metadata and the tail. Fails with Deleted or Unavailable. */
    Promise<Tail> tail() {
        usedNanos = loop.clock().nanos();
        return tails.next();
    }

    /**
     * Returns the metadata and tail from which to open a reader at {@code offset}. A consumer that follows the stream
     * closes its reader when it pauses, and reopens it here. If the query is slow or unavailable, that consumer
     * continues with the last known metadata, as it would with a reader that had stayed open.
     *
     * @param seenTail a lower bound of the tail
     */
    Promise<Tail> tailForReaderAt(long offset, long seenTail) {
        Promise<Tail> confirmed = tail();
        if (!backlog().hasConsumers() && (!backlog().isInUse() || listeners.isEmpty())) {
            return confirmed;
        }
        Duration wait = storeSlow && reads.isRunning() ? Duration.ZERO : HEDGE_DELAY;
        return Async.withTimeout(loop, wait, "querying the tail", confirmed).exceptionallyCompose(failure -> {
            Throwable cause = Futures.cause(failure);
            StreamMetadata known = metadata;
            if (known == null || !(cause instanceof TimeoutException || cause instanceof StreamException.Unavailable)) {
                return confirmed;
            }
            Tail ended = Tail.of(known, known.endOfEnded(), known.tail().txid(), Map.of());
            Tail seen = known.unended().isEmpty() ? ended : ended.atLeast(seenTail);
            return known.head() <= offset && offset < seen.offset() ? loop.completed(seen) : confirmed;
        });
    }

    BacklogMetadata backlog() {
        return ledgers.backlog();
    }

    private void onChanged() {
        changes++;
        reads.next()
                .onComplete(
                        read -> {},
                        failure ->
                                LOG.debug("stream={} cannot update its cached metadata: {}", id, failure.getMessage()));
        List.copyOf(listeners).forEach(Runnable::run);
    }

    private Promise<StreamMetadata> read() {
        long changesBefore = changes;
        long sessionBefore = store.sessionId();
        long startNanos = loop.clock().nanos();
        return handle.read().whenComplete((found, failure) -> {
            storeSlow &= failure != null;
            if (found != null) {
                if (session != sessionBefore) {
                    session = sessionBefore;
                    ledgers.clear();
                    witness.clear();
                }
                changesRead = changesBefore;
                readNanos = startNanos;
                update(found);
            } else if (Futures.cause(failure) instanceof StreamException.Deleted) {
                metadata = null;
                ledgers.clear();
                onUpdate.accept(this);
            }
        });
    }

    private void update(StreamMetadata next) {
        metadata = next;
        ledgers.update(next);
        onUpdate.accept(this);
    }

    private Promise<Tail> queryTail() {
        Query query = new Query();
        StreamMetadata known = metadata;
        if (storeSlow || (known != null && changesRead == changes && TailWitness.applies(known))) {
            query.askBookies();
        } else {
            query.askStore();
        }
        query.askBothLater();
        return query.result;
    }

    /** Returns the cached metadata, or that of this process's writer, which may list newer segments in an outage. */
    private @Nullable StreamMetadata bestKnown() {
        OwnedMetadata writer = owned.get();
        if (writer != null
                && (metadata == null
                        || (changesRead != changes
                                && metadata.nextSeq() < writer.stream().nextSeq()))) {
            update(writer.stream());
        }
        return metadata;
    }

    private Promise<@Nullable Tail> confirm(StreamMetadata stream) {
        AtomicBoolean slow = new AtomicBoolean();
        Loop.Timer timer = loop.schedule(HEDGE_DELAY.toNanos(), () -> {
            slow.set(true);
            slowConfirmations++;
        });
        return witness.confirm(stream).whenComplete((tail, failure) -> {
            timer.cancel();
            slowConfirmations -= slow.get() ? 1 : 0;
        });
    }

    /** One query of the tail. It ends with the first result from either the bookies or the metadata store. */
    private final class Query {
        final Promise<Tail> result = loop.promise();
        private boolean askedStore;
        private boolean askingBookies;
        // The metadata that the bookies could not confirm.
        private @Nullable StreamMetadata unconfirmed;

        void askBookies() {
            StreamMetadata known = bestKnown();
            // The lease limits the trust in cached bookies. If only this proxy has lost the store, a remote writer may
            // have replaced those bookies, and they would confirm an outdated tail.
            if (known == null || slowConfirmations > 0 || (owned.get() == null && !leaseValid.test(readNanos))) {
                askStore();
            } else if (!askingBookies) {
                askingBookies = true;
                confirm(known).thenAccept(tail -> {
                    askingBookies = false;
                    if (tail != null) {
                        result.complete(tail);
                    } else {
                        unconfirmed = known;
                        askStore();
                    }
                });
            }
        }

        void askStore() {
            if (!askedStore && !result.isDone()) {
                askedStore = true;
                reads.next().thenCompose(this::tailOf).onComplete(result::complete, result::completeExceptionally);
            }
        }

        /** Asks both sources periodically until the query ends, because the bookies cannot confirm during a roll. */
        void askBothLater() {
            if (result.isDone()) {
                return;
            }
            Loop.Timer timer = loop.schedule(HEDGE_DELAY.toNanos(), () -> {
                storeSlow |= askedStore && reads.isRunning();
                askStore();
                askBookies();
                askBothLater();
            });
            result.whenComplete((tail, failure) -> timer.cancel());
        }

        private Promise<Tail> tailOf(StreamMetadata fresh) {
            StreamAccess.check(fresh, Operation.READ);
            if (fresh.unended().isEmpty() || result.isDone()) {
                return loop.completed(
                        Tail.of(fresh, fresh.endOfEnded(), fresh.tail().txid(), Map.of()));
            }
            if (slowConfirmations > 0 || fresh.equals(unconfirmed)) {
                return TailQuery.runFrom(fresh, ledgers, handle, client, loop, TIMEOUT);
            }
            return Async.withTimeout(loop, HEDGE_DELAY, "asking the bookies", confirm(fresh))
                    .recover(TimeoutException.class, slow -> null)
                    .thenCompose(tail -> tail != null
                            ? loop.completed(tail)
                            : TailQuery.runFrom(fresh, ledgers, handle, client, loop, TIMEOUT));
        }
    }

    /** Returns a view of the store for a reader. Its watches fire whenever the watch of this cache fires. */
    StreamMetadataStore storeForReader() {
        return new StreamMetadataStore() {
            @Override
            public @Nullable Archive archive() {
                return store.archive();
            }

            @Override
            public Promise<@Nullable Versioned<StreamMetadata>> read(StreamId stream, Loop caller) {
                return store.read(stream, caller);
            }

            @Override
            public Promise<@Nullable Versioned<StreamMetadata>> readLinearizable(StreamId stream, Loop caller) {
                return store.readLinearizable(stream, caller);
            }

            @Override
            public Promise<Versioned<StreamMetadata>> replace(StreamMetadata next, int expectedVersion, Loop caller) {
                return store.replace(next, expectedVersion, caller);
            }

            @Override
            public long sessionId() {
                return store.sessionId();
            }

            @Override
            public long eventEpoch(StreamId stream) {
                return store.eventEpoch(stream);
            }

            @Override
            public MetaStore.Watch watch(StreamId stream, Runnable changed, Loop caller) {
                Runnable listener = () -> caller.run(changed);
                listeners.add(listener);
                return () -> {
                    listeners.remove(listener);
                    usedNanos = loop.clock().nanos();
                };
            }
        };
    }

    void close() {
        watch.close();
        ledgers.close();
    }
}
