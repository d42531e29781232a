package io.daybook.stream.reader;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.stream.metadata.SegmentInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies of the ledger metadata of all closed segments ahead of one stream's consumers, for use during an outage of the
 * metadata store. They are read in paced rounds while a consumer is registered, so a short-lived one causes few reads.
 * They are not watched: the entries of a closed segment never change, and a ledger reader finds those that have moved.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class BacklogMetadata {
    private static final Logger LOG = LoggerFactory.getLogger(BacklogMetadata.class);

    /** How many ledgers one round reads for each consumer. */
    private static final int ROUND_LEDGERS_MAX = 128;

    private static final Duration ROUND_INTERVAL = Duration.ofSeconds(1);

    /** The estimated heap size of a map entry and an array header. */
    private static final int COPY_OVERHEAD_BYTES = 80;

    private final LedgerClient ledgers;
    private final OpenOptions options;
    private final Function<LedgerId, @Nullable LedgerReader> opened;
    private final LongConsumer onResize;
    private final Loop loop;
    private final Set<LongSupplier> consumers = new LinkedHashSet<>(0);

    // In the stored encoding, which is several times smaller than the objects. Empty for a deleted ledger.
    private final Map<LedgerId, byte[]> copies = new LinkedHashMap<>(0);

    private List<SegmentInfo> segments = List.of();
    private long bytes;
    private int generation;

    // Whether a round is running or scheduled, and whether something has changed since it began.
    private boolean loading;
    private boolean changed;

    // Whether copies are used without waiting for the store, and whether a request is checking that it is still slow.
    private boolean storeSlow;
    private boolean probing;

    /**
     * @param opened returns an earlier reader of a ledger, which may have been closed, or null
     * @param onResize receives the estimated heap size of the copies
     */
    BacklogMetadata(
            LedgerClient ledgers, Function<LedgerId, @Nullable LedgerReader> opened, LongConsumer onResize, Loop loop) {
        this.ledgers = ledgers;
        this.options = OpenOptions.DEFAULT.withLoop(loop);
        this.opened = opened;
        this.onResize = onResize;
        this.loop = loop;
    }

    /** Opens a ledger. Prefers the store unless it is slow, because a copy misses repairs and deletions. */
    CompletableFuture<LedgerReader> open(LedgerId ledger) {
        LedgerMetadata copy = storeSlow ? known(ledger) : null;
        if (copy != null) {
            probeStore(ledger);
            return openCopy(ledger, copy);
        }
        CompletableFuture<LedgerReader> fresh = ledgers.open(ledger, options);
        if (!isInUse()) {
            return fresh;
        }
        return Async.withTimeout(loop, CachedStream.HEDGE_DELAY, "opening a ledger", fresh)
                .exceptionallyCompose(failure -> {
                    LedgerMetadata known = known(ledger);
                    if (known == null || Futures.cause(failure) instanceof LedgerException.NoSuchLedger) {
                        return fresh;
                    }
                    LOG.debug("ledger={} is opened with a copy of its metadata: {}", ledger, failure.getMessage());
                    storeSlow = true;
                    awaitStore(ledger, fresh.thenAccept(LedgerReader::close));
                    return openCopy(ledger, known);
                });
    }

    private @Nullable LedgerMetadata known(LedgerId ledger) {
        byte[] copy = copies.get(ledger);
        if (copy != null) {
            return copy.length == 0 ? null : LedgerMetadataFormat.decode(copy, 0);
        }
        LedgerReader earlier = opened.apply(ledger);
        return earlier == null ? null : earlier.metadata();
    }

    /** Also asks for the LAC of an open ledger, without which a reader would scan it from its first entry. */
    private CompletableFuture<LedgerReader> openCopy(LedgerId ledger, LedgerMetadata copy) {
        return ledgers.openKnown(ledger, copy, options)
                .thenCompose(reader -> reader.peekLastAddConfirmed().handle((confirmed, failure) -> {
                    if (failure != null) {
                        LOG.debug("ledger={} is opened without a current LAC: {}", ledger, failure.getMessage());
                    }
                    return reader;
                }));
    }

    private void probeStore(LedgerId ledger) {
        if (!probing) {
            awaitStore(ledger, ledgers.metadata(ledger));
        }
    }

    private <T extends @Nullable Object> void awaitStore(LedgerId ledger, CompletableFuture<T> request) {
        probing = true;
        Futures.whenDone(request, loop, (response, failure) -> {
            probing = false;
            storeSlow = failure != null && !(failure instanceof LedgerException.NoSuchLedger);
            if (failure != null) {
                LOG.debug("ledger={} its metadata cannot be read: {}", ledger, failure.getMessage());
            }
        });
    }

    /** Prefetches from a consumer's current offset on, until it is removed. */
    void addConsumer(LongSupplier offset) {
        consumers.add(offset);
        int index = indexOf(offset.getAsLong());
        if (index < segments.size() && segments.get(index).ended()) {
            prefetch();
        }
    }

    void removeConsumer(LongSupplier offset) {
        consumers.remove(offset);
    }

    boolean hasConsumers() {
        return !consumers.isEmpty();
    }

    /** Returns whether there is a consumer, or a copy that one has left. */
    boolean isInUse() {
        return hasConsumers() || !copies.isEmpty();
    }

    long bytes() {
        return bytes;
    }

    /** Drops the copies that are no longer listed or are behind all consumers, and prefetches the new segments. */
    void update(List<SegmentInfo> listed) {
        segments = listed;
        if (!copies.isEmpty()) {
            Set<LedgerId> wanted = new LinkedHashSet<>();
            listed.subList(hasConsumers() ? consumerIndexes().first() : 0, listed.size())
                    .forEach(segment -> wanted.add(segment.ledger()));
            copies.keySet().retainAll(wanted);
            resize(copies.values().stream().mapToLong(BacklogMetadata::sizeOf).sum());
        }
        prefetch();
    }

    private void prefetch() {
        changed = true;
        if (!loading && hasConsumers()) {
            runRound();
        }
    }

    private void runRound() {
        List<LedgerId> missing = nextMissing();
        changed = false;
        loading = !missing.isEmpty();
        if (!loading) {
            return;
        }
        int started = generation;
        Promise<Void> round =
                Async.forEachWhile(loop, missing, 1, () -> generation == started && hasConsumers(), this::load);
        Futures.whenDone(round, loop, (done, failure) -> {
            if (failure != null) {
                LOG.debug("cannot prefetch ledger metadata: {}", failure.getMessage());
            }
            if (hasConsumers() && (failure != null || missing.size() >= ROUND_LEDGERS_MAX)) {
                loop.schedule(ROUND_INTERVAL.toNanos(), this::runRound);
            } else if (changed) {
                runRound();
            } else {
                loading = false;
            }
        });
    }

    /** Returns the nearest ledgers without a copy between each consumer and the next. */
    private List<LedgerId> nextMissing() {
        List<LedgerId> missing = new ArrayList<>();
        NavigableSet<Integer> starts = consumerIndexes();
        for (int start : starts) {
            segments.subList(start, Objects.requireNonNullElse(starts.higher(start), segments.size())).stream()
                    .filter(segment -> segment.state() == SegmentInfo.State.CLOSED && !segment.evicted())
                    .map(SegmentInfo::ledger)
                    .filter(ledger -> !copies.containsKey(ledger))
                    .limit(ROUND_LEDGERS_MAX)
                    .forEach(missing::add);
        }
        return missing;
    }

    private NavigableSet<Integer> consumerIndexes() {
        NavigableSet<Integer> indexes = new TreeSet<>();
        consumers.forEach(offset -> indexes.add(indexOf(offset.getAsLong())));
        return indexes;
    }

    /** Returns the index of the first segment that does not end at or before {@code offset}. */
    private int indexOf(long offset) {
        int low = 0;
        int high = segments.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            SegmentInfo segment = segments.get(middle);
            if (segment.ended() && segment.endOffset() <= offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    private Promise<Void> load(LedgerId ledger) {
        int started = generation;
        LedgerReader earlier = opened.apply(ledger);
        Promise<LedgerMetadata> read = earlier != null && earlier.closed()
                ? loop.completed(earlier.metadata())
                : loop.adopt(ledgers.metadata(ledger));
        return read.thenApply(LedgerMetadataFormat::encode)
                .recover(LedgerException.NoSuchLedger.class, deleted -> new byte[0])
                .thenAccept(copy -> {
                    if (generation == started) {
                        copies.put(ledger, copy);
                        resize(bytes + sizeOf(copy));
                    }
                });
    }

    private static long sizeOf(byte[] copy) {
        return (long) COPY_OVERHEAD_BYTES + copy.length;
    }

    private void resize(long next) {
        if (bytes != next) {
            bytes = next;
            onResize.accept(next);
        }
    }

    /** Forgets the segments and their copies, including the result of a read in flight. The consumers stay. */
    void clear() {
        generation++;
        segments = List.of();
        copies.clear();
        storeSlow = false;
        resize(0);
    }
}
