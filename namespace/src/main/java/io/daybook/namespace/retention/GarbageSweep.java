package io.daybook.namespace.retention;

import io.daybook.base.audit.Deletions;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.namespace.metadata.RestoreGuard;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadata.LifeState;
import io.daybook.stream.writer.SegmentLedgers;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Deletes the ledgers of truncated segments and of deleted streams on an operator's command, without the janitor's
 * delays. The janitor later finds these ledgers missing, and removes them from the streams' metadata.
 *
 * <p>Skipping the read grace period only affects readers that are still reading deleted records. A ledger that its
 * writer did not close has a further delay, because bookies forget the fence of a deleted ledger (SI28). Such a ledger
 * is deleted only if {@code remembersDeletions} confirms that all its bookies reject appends to it afterwards (R65a).
 *
 * <p>Thread safety: {@link #run} may be called from any thread, once. All state is confined to the loop.
 */
public final class GarbageSweep {
    private static final int PARALLELISM = 16;

    private final MetaStore store;
    private final StreamNodes streams;
    private final LedgerClient ledgers;
    private final Predicate<BookieId> remembersDeletions;
    private final Loop loop;
    private final List<Garbage> found = new ArrayList<>();
    private long session;

    /**
     * One ledger that no stream needs.
     *
     * @param stream the name of the stream that it belonged to
     * @param ledger the id of the ledger
     * @param bytes the size of one copy; -1 if it is unknown because the ledger is open
     * @param safe whether the ledger can be deleted now
     */
    public record Garbage(String stream, LedgerId ledger, long bytes, boolean safe) {}

    /**
     * Creates a sweep of one namespace.
     *
     * @param store the metadata store
     * @param streams the stream metadata of the namespace, in {@code store}
     * @param ledgers the client that deletes the ledgers
     * @param remembersDeletions whether a bookie is known to reject appends to a deleted ledger
     * @param loop the loop on which the sweep runs
     */
    public GarbageSweep(
            MetaStore store,
            StreamNodes streams,
            LedgerClient ledgers,
            Predicate<BookieId> remembersDeletions,
            Loop loop) {
        this.store = store;
        this.streams = streams;
        this.ledgers = ledgers;
        this.remembersDeletions = remembersDeletions;
        this.loop = loop;
    }

    /**
     * Finds the garbage of all streams. The promise fails at the first ledger that cannot be read or deleted.
     *
     * @param delete whether to delete the ledgers that are safe to delete
     * @param streamDone runs on the loop after each stream
     */
    public Promise<List<Garbage>> run(boolean delete, Runnable streamDone) {
        return Async.on(loop, () -> {
                    session = streams.sessionId();
                    return new RestoreGuard(store).isRestoring(loop);
                })
                .thenCompose(restoring -> restoring && delete
                        ? loop.<Void>failed(
                                new StreamException.Invalid(
                                        "no ledger is deleted during a metadata restore; finish it with 'daybook cluster resume-gc'"))
                        : streams.forEachWhile(
                                loop,
                                PARALLELISM,
                                () -> true,
                                id -> sweep(id, delete).thenRun(streamDone)))
                .thenApply(done -> List.copyOf(found));
    }

    private Promise<Void> sweep(StreamId stream, boolean delete) {
        return streams.readLinearizable(stream, loop)
                .thenCompose(read -> read == null
                        ? loop.<Void>completed(null)
                        : Async.forEach(
                                loop,
                                garbageOf(read.value()).entrySet(),
                                1,
                                each -> sweep(read.value(), each.getKey(), each.getValue(), delete)));
    }

    /** Returns the unused ledgers, each with whether its own writer has closed it. */
    private static SortedMap<LedgerId, Boolean> garbageOf(StreamMetadata stream) {
        SortedMap<LedgerId, Boolean> garbage = new TreeMap<>();
        stream.garbage().forEach(each -> garbage.put(each.ledger(), each.closed()));
        for (SegmentInfo segment : stream.segments()) {
            if (segment.evicted()) {
                continue;
            }
            if (stream.state() == LifeState.DELETING) {
                garbage.put(segment.ledger(), segment.ended() && !segment.hasFencedWriter());
            } else {
                garbage.remove(segment.ledger());
            }
        }
        return garbage;
    }

    private Promise<Void> sweep(StreamMetadata stream, LedgerId ledger, boolean closedByWriter, boolean delete) {
        return loop.adopt(ledgers.metadata(ledger))
                .thenCompose(metadata -> {
                    boolean safe = closedByWriter
                            || metadata.fragments().stream()
                                    .flatMap(fragment -> fragment.bookies().stream())
                                    .allMatch(remembersDeletions);
                    found.add(new Garbage(stream.name(), ledger, metadata.closed() ? metadata.length() : -1, safe));
                    return safe && delete ? delete(stream, ledger) : loop.<Void>completed(null);
                })
                .recover(LedgerException.NoSuchLedger.class, deletedEarlier -> null);
    }

    private Promise<Void> delete(StreamMetadata stream, LedgerId ledger) {
        return loop.adopt(SegmentLedgers.delete(
                        ledgers,
                        stream.id(),
                        ledger,
                        OpenOptions.DEFAULT.withLoop(loop),
                        () -> session == streams.sessionId()))
                .thenRun(() -> Deletions.LOG.info(
                        "deleted an unused ledger of stream {}: free-space command ledger={} stream={}",
                        stream.name(),
                        ledger,
                        stream.id()));
    }
}
