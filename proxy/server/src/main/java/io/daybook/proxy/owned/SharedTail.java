package io.daybook.proxy.owned;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The newest records of one stream, read once for all who follow it. It begins where the stream ended when the first of them came; whoever is further back reads by himself until then, and again if
 * he falls behind what is kept. Belongs to one loop.
 */
final class SharedTail {
    private static final int RECORDS_MAX = 10_000;
    private static final int CHUNK_BYTES = 1 << 20;
    static final long KEPT_BYTES_MAX = 8 << 20;
    private static final Duration FOREVER = Duration.ofDays(36_500);
    private static final Duration SEALED_CHECK = Duration.ofSeconds(1);

    private final LogStream stream;
    private final Loop loop;
    private final EndListener onEnd;
    private final LongConsumer onKept;
    private final ArrayDeque<Chunk> chunks = new ArrayDeque<>();
    private final Set<Runnable> waiting = new LinkedHashSet<>(); // for more
    private @Nullable StreamReader reader;
    private long keptBytes;
    private long next = -1; // offset behind what was read, −1 until it begins
    private boolean over;

    /** Told when the tail cannot continue. */
    interface EndListener {
        /** The followers' positions cannot be trusted. Called before the waiting followers are woken. */
        void failed(Throwable failure);

        /** The tail is closed. Unless it has failed, the followers read on by themselves. */
        void ended();
    }

    /** Some records that follow each other without a gap, or batches of them. */
    private record Chunk(long first, Records content, long bytes) {
        long next() {
            return content.endOffset(first);
        }
    }

    /**
     * @param stored whether it keeps batches instead of records
     * @param onKept told how many bytes more it keeps, or fewer
     */
    SharedTail(LogStream stream, boolean stored, Loop loop, LongConsumer onKept, EndListener onEnd) {
        this.stream = stream;
        this.onEnd = onEnd;
        this.loop = loop;
        this.onKept = onKept;
        loop.<StreamReader>adopt(stream.openReader(StartPosition.tail(), ReaderOptions.DEFAULT.withStored(stored)))
                .onComplete(this::onOpened, failure -> end(null));
    }

    private void onOpened(StreamReader opened) {
        if (over) {
            opened.close();
            return;
        }
        reader = opened;
        next = opened.offset();
        wake();
        read(opened);
    }

    private void read(StreamReader from) {
        loop.<Records>adopt(from.next(RECORDS_MAX, CHUNK_BYTES, FOREVER))
                .onComplete(records -> onRecords(from, records), failure -> onFailure(from, failure));
    }

    private void onRecords(StreamReader from, Records records) {
        if (over || !records.gaps().isEmpty()) {
            end(null);
            return;
        }
        add(records);
        if (records.endOfStream()) {
            checkSealedLater(from);
        } else {
            read(from);
        }
    }

    /**
     * Only this reader can tell whether the metadata is the same after an outage. It is therefore kept for as long as a
     * new reader would wait, and the followers fail if the outage lasts longer.
     */
    private void onFailure(StreamReader from, Throwable failure) {
        if (over || !(failure instanceof StreamException.Unavailable)) {
            end(rollback(failure));
            return;
        }
        Futures.whenDone(loop.adopt(stream.tail()), loop, (tail, stillFailing) -> {
            if (stillFailing instanceof StreamException.Unavailable) {
                end(stillFailing);
            } else if (!over) {
                read(from);
            }
        });
    }

    /** A metadata restore can also undo the seal, and lose the records that are kept. */
    private void checkSealedLater(StreamReader from) {
        loop.schedule(SEALED_CHECK.toNanos(), () -> {
            if (over) {
                return;
            }
            Futures.whenDone(loop.adopt(from.next(1, 1, Duration.ZERO)), loop, (records, failure) -> {
                if (records != null && records.isEmpty() && records.endOfStream()) {
                    checkSealedLater(from);
                } else {
                    end(rollback(failure));
                }
            });
        });
    }

    private static @Nullable Throwable rollback(@Nullable Throwable failure) {
        return failure instanceof StreamException.DataLost lost && lost.rolledBack() ? lost : null;
    }

    private void add(Records records) {
        long bytes = 0;
        for (ReadRecord record : records) {
            bytes += record.content().contentBytes() + 64;
        }
        for (StoredBatch batch : records.batches()) {
            bytes += batch.bytes().length + 64;
        }
        chunks.add(new Chunk(next, records, bytes));
        next = records.endOffset(next);
        keptBytes += bytes;
        while (keptBytes > KEPT_BYTES_MAX && chunks.size() > 1) {
            bytes -= dropOldest();
        }
        wake();
        onKept.accept(bytes);
    }

    private long dropOldest() {
        long bytes = chunks.remove().bytes();
        keptBytes -= bytes;
        return bytes;
    }

    /** Lets its oldest records go until it has no more than {@code bytesMax}, but for the end of a sealed stream; returns how many bytes that were. */
    long shrink(long bytesMax) {
        long dropped = 0;
        while (keptBytes > bytesMax && !chunks.element().content().endOfStream()) {
            dropped += dropOldest();
        }
        return dropped;
    }

    private void end(@Nullable Throwable failure) {
        if (!over) {
            if (failure != null) {
                onEnd.failed(failure);
            }
            close();
            onEnd.ended();
        }
    }

    private void wake() {
        List<Runnable> told = List.copyOf(waiting);
        waiting.clear();
        told.forEach(Runnable::run);
    }

    /** Offset behind the newest record that it has seen, or −1. */
    long end() {
        return next;
    }

    /** Whether it is not known yet where it begins. */
    boolean opening() {
        return !over && next < 0;
    }

    /** Whether {@link #take} can go on at {@code offset}, now or when more has come. */
    boolean has(long offset) {
        return !over
                && next >= 0
                && offset <= next
                && offset >= (chunks.isEmpty() ? next : chunks.peek().first());
    }

    /** The records from {@code offset} on, which it {@linkplain #has has}; null if none has come yet. */
    @Nullable
    Records take(long offset, int maxRecords, long maxBytes) {
        Iterator<Chunk> newestFirst = chunks.descendingIterator();
        Chunk found = null;
        while (newestFirst.hasNext()) {
            Chunk chunk = newestFirst.next();
            boolean further = offset < chunk.next();
            if (!further && !(chunk.content().endOfStream() && offset == next)) {
                break;
            }
            found = chunk;
        }
        if (found == null) {
            return null;
        }
        Records all = found.content();
        if (!all.batches().isEmpty()) {
            return batches(all, offset, maxBytes);
        }
        int from = (int) (offset - found.first());
        int to = from;
        long bytes = 0;
        while (to < all.size() && to - from < maxRecords && bytes < maxBytes) {
            bytes += all.records().get(to++).content().contentBytes();
        }
        return new Records(all.records().subList(from, to), all.endOfStream() && to == all.size());
    }

    /** Those of {@code all} that reach beyond {@code offset}, up to the one that reaches {@code maxBytes}. */
    private static Records batches(Records all, long offset, long maxBytes) {
        List<StoredBatch> some = new ArrayList<>();
        long bytes = 0;
        for (StoredBatch batch : all.batches()) {
            if (batch.endOffset() > offset && bytes < maxBytes) {
                some.add(batch);
                bytes += batch.bytes().length;
            }
        }
        long end = some.isEmpty() ? offset : some.get(some.size() - 1).endOffset();
        return new Records(List.of(), all.endOfStream() && end == all.endOffset(end), List.of(), some);
    }

    /** Calls {@code told} once when something has changed. */
    void await(Runnable told) {
        waiting.add(told);
    }

    /** Drops {@code told} from those who wait for news. */
    void forget(Runnable told) {
        waiting.remove(told);
    }

    void close() {
        over = true;
        onKept.accept(-keptBytes);
        keptBytes = 0;
        chunks.clear();
        if (reader != null) {
            reader.close();
        }
        wake();
    }
}
