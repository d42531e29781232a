package io.daybook.namespace.metadata;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** Determines whether a cluster holds the ledgers of a namespace's streams. Confined to one loop. */
final class LedgerCensus {
    private static final String STREAM_KEY = "daybook.stream";
    private static final int PARALLELISM = 32;

    private final StreamNodes streams;
    private final LedgerClient ledgers;
    private final Loop loop;

    private int held;
    private int missing;

    /**
     * The result of a census.
     *
     * @param held the number of streams that have a ledger in this cluster
     * @param missing the number of streams that are not deleted and have segments, but no ledger in this cluster
     */
    record Result(int held, int missing) {}

    private LedgerCensus(MetaStore store, NamespaceLayout layout, LedgerClient ledgers, Loop loop) {
        this.streams = new StreamNodes(store, layout);
        this.ledgers = ledgers;
        this.loop = loop;
    }

    /** Examines all streams, or if {@code untilFirstHeld}, stops at the first that has a ledger in this cluster. */
    static Promise<Result> take(
            MetaStore store, NamespaceLayout layout, LedgerClient ledgers, boolean untilFirstHeld, Loop loop) {
        LedgerCensus census = new LedgerCensus(store, layout, ledgers, loop);
        BooleanSupplier proceed = () -> !untilFirstHeld || census.held == 0;
        return census.streams
                .forEachWhile(loop, PARALLELISM, proceed, census::examine)
                .thenApply(done -> new Result(census.held, census.missing));
    }

    private Promise<Void> examine(StreamId id) {
        return streams.read(id, loop)
                // Metadata that is corrupt or has a later format is skipped, because it does not identify a cluster.
                .recover(StreamException.class, unreadable -> null)
                .thenCompose(found -> found == null ? loop.completed(null) : examine(found.value()));
    }

    private Promise<Void> examine(StreamMetadata stream) {
        List<SegmentInfo> local =
                stream.segments().stream().filter(segment -> !segment.evicted()).toList();
        AtomicBoolean isHeld = new AtomicBoolean();
        return Async.forEachWhile(
                        loop,
                        local,
                        1,
                        () -> !isHeld.get(),
                        segment -> holds(stream.id(), segment.ledger()).thenAccept(isHeld::set))
                .thenRun(() -> {
                    if (isHeld.get()) {
                        held++;
                    } else if (!local.isEmpty() && stream.state() != StreamMetadata.LifeState.DELETING) {
                        missing++;
                    }
                });
    }

    /**
     * Returns whether this cluster has {@code ledger} for {@code stream}. Every cluster numbers its ledgers from 0, so
     * the ledger id is not enough: the stream id in the ledger's metadata must match too.
     */
    private Promise<Boolean> holds(StreamId stream, LedgerId ledger) {
        byte[] expected =
                ByteBuffer.allocate(Long.BYTES).putLong(stream.value()).array();
        return loop.<LedgerMetadata>adopt(ledgers.metadata(ledger))
                .thenApply(metadata -> Arrays.equals(metadata.custom().get(STREAM_KEY), expected))
                .recover(LedgerException.NoSuchLedger.class, absent -> false);
    }
}
