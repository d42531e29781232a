package io.daybook.ledger.read;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.Password;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.ClientPromise;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The implementation of {@link LedgerReader}. {@link TailWatch} tracks how far the ledger can be read and waits for new
 * entries, and {@link RangeReader} reads the existing ones.
 *
 * <p>Thread safety: the state is confined to {@link #loop()}, where promises also complete. Calls from other threads
 * are submitted to that loop.
 */
public final class QuorumReader implements LedgerReader, ClientLoop.Handle {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumReader.class);

    private final LedgerId ledger;
    private final String decisions;
    private final Password password;
    private final ClientLoop clientLoop;
    private final Loop loop;
    private final EntryDigest digest;
    private final TailWatch tail;
    private final ReplicaReader replicas;
    // The results of the calls in flight.
    private final Set<Promise<?>> pending = new LinkedHashSet<>();
    private boolean handleClosed;

    // The reader of which this one is a duplicate, or null.
    private @Nullable QuorumReader original;

    private QuorumReader(
            LedgerId ledger,
            Versioned<LedgerMetadata> initial,
            Password password,
            String decisions,
            ClientLoop clientLoop) {
        this.ledger = ledger;
        this.decisions = decisions;
        this.password = password;
        this.clientLoop = clientLoop;
        IsolatedLoop isolated = new IsolatedLoop(clientLoop.loop());
        this.loop = isolated;
        this.digest = EntryDigest.of(initial.value().digestType(), password);
        this.tail = new TailWatch(ledger, initial, digest, clientLoop, loop);
        this.replicas = new ReplicaReader(ledger, digest, tail, clientLoop, loop);
        isolated.onFailure(this::onBroken);
    }

    /** Opens a reader with the given ledger metadata. Must be called on the loop of {@code clientLoop}. */
    public static QuorumReader open(
            LedgerId ledger,
            Versioned<LedgerMetadata> initial,
            Password password,
            String decisions,
            ClientLoop clientLoop) {
        QuorumReader reader = new QuorumReader(ledger, initial, password, decisions, clientLoop);
        clientLoop.register(reader);
        reader.tail.start();
        return reader;
    }

    @Override
    public LedgerId ledger() {
        return ledger;
    }

    @Override
    public LedgerMetadata metadata() {
        return tail.metadata();
    }

    @Override
    public Loop loop() {
        return clientLoop.loop();
    }

    @Override
    public long lastAddConfirmed() {
        return tail.lastAddConfirmed();
    }

    @Override
    public boolean closed() {
        return tail.closed();
    }

    @Override
    public CompletableFuture<Long> readLastAddConfirmed() {
        if (original != null) {
            return onLoop(result -> queryLastAddConfirmed(false, result));
        }
        return onLoop(result -> Futures.whenDone(tail.syncMetadataIfOpen(), loop, (fresh, failure) -> {
            if (failure != null) {
                result.completeExceptionally(failure);
            } else {
                queryLastAddConfirmed(false, result);
            }
        }));
    }

    @Override
    public CompletableFuture<Long> peekLastAddConfirmed() {
        return onLoop(result -> queryLastAddConfirmed(true, result));
    }

    @Override
    public CompletableFuture<LedgerReader.Probe> probe(long firstWantedEntry, boolean quorumSuffices) {
        return onLoop(result -> {
            if (closed()) {
                result.complete(new LedgerReader.Probe(false, false, null));
            } else {
                LedgerProbe.start(ledger, digest, tail, firstWantedEntry, quorumSuffices, clientLoop, result);
            }
        });
    }

    @Override
    public @Nullable LedgerReader duplicate() {
        if (handleClosed || tail.hasEnded()) {
            return null;
        }
        QuorumReader copy = new QuorumReader(ledger, tail.versionedMetadata(), password, "", clientLoop);
        copy.original = this;
        clientLoop.register(copy);
        copy.tail.startFrom(tail);
        return copy;
    }

    private void queryLastAddConfirmed(boolean firstHigherSuffices, Promise<Long> result) {
        if (closed()) {
            result.complete(lastAddConfirmed());
            return;
        }
        long known = firstHigherSuffices ? lastAddConfirmed() : LacQuery.FULL_COVERAGE;
        Futures.whenDone(
                LacQuery.start(ledger, metadata(), known, digest, clientLoop, loop), loop, (found, queryFailure) -> {
                    if (found == null) {
                        result.completeExceptionally(queryFailure);
                    } else {
                        tail.advanceLacAndNotify(found);
                        result.complete(lastAddConfirmed());
                    }
                });
    }

    @Override
    public CompletableFuture<LedgerEntries> read(long first, long last) {
        checkRange(first, last);
        return onLoop(result -> {
            if (last > lastAddConfirmed()) {
                result.completeExceptionally(noSuchEntry(last));
            } else {
                RangeReader.read(replicas, first, last, false, clientLoop.config(), result);
            }
        });
    }

    @Override
    public CompletableFuture<LedgerEntries> readBatch(long first, int countMax, long bytesMax) {
        Check.argument(first >= 0, "the first entry id is %s but must be 0 or more", first);
        Check.argument(countMax >= 1, "countMax is %s but must be at least 1", countMax);
        return onLoop(result -> {
            if (first > lastAddConfirmed()) {
                result.completeExceptionally(noSuchEntry(first));
                return;
            }
            long last = Math.min(lastAddConfirmed(), first + countMax - 1);
            RangeReader.readBatch(replicas, first, last, Math.max(1, bytesMax), clientLoop.config(), result);
        });
    }

    @Override
    public CompletableFuture<LedgerEntries> readUnconfirmed(long first, long last) {
        checkRange(first, last);
        return onLoop(result -> {
            if (closed() && first > lastAddConfirmed()) {
                result.completeExceptionally(noSuchEntry(first));
                return;
            }
            long end = closed() ? Math.min(last, lastAddConfirmed()) : last;
            RangeReader.read(replicas, first, end, true, clientLoop.config(), result);
        });
    }

    @Override
    public CompletableFuture<Poll> poll(long entry, Duration timeout) {
        // Clamps the timeout, so that a very long one cannot overflow.
        Duration wait = Duration.ofNanos(Deadline.nanos(timeout));
        return onLoop(result -> {
            if (entry <= lastAddConfirmed() || closed()) {
                result.complete(new Poll(lastAddConfirmed(), closed(), null));
            } else {
                tail.await(entry, wait, result);
            }
        });
    }

    @Override
    public String decisions() {
        return decisions;
    }

    @Override
    public void close() {
        try {
            loop.run(() -> closeWithReason("the reader of ledger %s was closed".formatted(ledger)));
        } catch (RejectedExecutionException loopEnded) {
            LOG.debug("ledger={} the loop {} stopped before its reader was closed", ledger, loop.name());
        }
    }

    @Override
    public void onClientClosed() {
        closeWithReason("the client was closed while ledger %s was being read".formatted(ledger));
    }

    /** Closes this reader after an unexpected exception. Other ledgers on the loop are not affected. */
    private void onBroken(RuntimeException bug) {
        LOG.error("ledger={} the reader stops because of an internal error", ledger, bug);
        LedgerException failure = new LedgerException.ProtocolBroken(
                Outcome.NOT_APPLIED,
                "the reader of ledger %s stopped because of an internal error: %s; open the ledger again"
                        .formatted(ledger, bug.getMessage()),
                bug);
        List.copyOf(pending).forEach(result -> result.completeExceptionally(failure));
        closeWithReason(String.valueOf(failure.getMessage()));
    }

    private void closeWithReason(String why) {
        if (handleClosed) {
            return;
        }
        handleClosed = true;
        clientLoop.unregister(this);
        LedgerException failure = new LedgerException.HandleClosed(Outcome.NOT_APPLIED, why);
        tail.end(failure);
        replicas.close(failure);
    }

    private <T> CompletableFuture<T> onLoop(Consumer<Promise<T>> call) {
        Promise<T> result = ClientPromise.of(loop);
        try {
            loop.run(() -> {
                if (handleClosed) {
                    result.completeExceptionally(new LedgerException.HandleClosed(
                            Outcome.NOT_APPLIED,
                            "the reader of ledger %s is closed; open the ledger again".formatted(ledger)));
                } else {
                    pending.add(result);
                    result.onComplete(value -> pending.remove(result), failure -> pending.remove(result));
                    result.begin(() -> call.accept(result));
                }
            });
        } catch (RejectedExecutionException loopEnded) {
            return CompletableFuture.failedFuture(new LedgerException.HandleClosed(
                    Outcome.NOT_APPLIED,
                    "ledger %s: the client was closed, and its loop %s has stopped".formatted(ledger, loop.name())));
        }
        return result;
    }

    private static void checkRange(long first, long last) {
        Check.argument(first >= 0 && first <= last, "entries %s to %s are not a valid range", first, last);
        Check.argument(
                last - first < 1 << 24,
                "entries %s to %s are too many for one read; read them in smaller ranges",
                first,
                last);
    }

    private LedgerException noSuchEntry(long entry) {
        return new LedgerException.NoSuchEntry(
                closed()
                        ? "ledger %s ends at entry %s, there is no entry %s"
                                .formatted(ledger, lastAddConfirmed(), entry)
                        : "entry %s of ledger %s is not confirmed yet, the last known confirmed entry is %s; poll for it"
                                .formatted(entry, ledger, lastAddConfirmed()));
    }
}
