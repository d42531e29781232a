package io.daybook.stream.source;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataStore;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Opens the segments of one stream wherever they are stored. Without a {@code store}, it opens only ledgers. Confined
 * to {@code loop}.
 */
public record SegmentSources(@Nullable StreamMetadataStore store, StreamId stream, Loop loop) {
    /** Opens a segment, whose ledger comes from {@code ledgers} if it is needed. The caller must close the result. */
    public CompletableFuture<SegmentSource> open(
            SegmentInfo segment, Function<LedgerId, CompletableFuture<LedgerReader>> ledgers) {
        Archive archive = archive();
        SegmentSource copy = store == null || archive == null || segment.copy() == null
                ? null
                : new ArchiveSource(archive, store, stream, segment, loop);
        if (!segment.evicted()) {
            CompletableFuture<SegmentSource> ledger =
                    ledgers.apply(segment.ledger()).thenApply(SegmentSource::of);
            return copy == null ? ledger : loop.completed(new FallbackSource(loop.adopt(ledger), copy, loop));
        }
        if (copy != null) {
            return loop.completed(copy);
        }
        return loop.failed(
                segment.copy() == null
                        ? new LedgerException.DataLost("%s is no longer stored".formatted(segment))
                        : new StreamException.Unsupported(
                                "cannot read %s without access to the archive; connect with Daybook.connect"
                                        .formatted(segment),
                                null));
    }

    /** Opens a segment with a ledger client. */
    public Promise<SegmentSource> open(SegmentInfo segment, LedgerClient ledgers) {
        return loop.adopt(open(segment, (LedgerId ledger) -> ledgers.open(ledger, OpenOptions.DEFAULT.withLoop(loop))));
    }

    /** Lets later reads of the archive succeed during an outage of the metadata store. */
    public void prepare(StreamMetadata metadata) {
        Archive archive = archive();
        if (archive != null && StreamFeature.ARCHIVE.isSetIn(metadata)) {
            archive.loop().run(archive::prepare);
        }
    }

    private @Nullable Archive archive() {
        return store == null ? null : store.archive();
    }

    static boolean isPermanent(Throwable failure) {
        return failure instanceof LedgerException.DataLost
                || failure instanceof LedgerException.NoSuchLedger
                || failure instanceof StreamException.Corrupt;
    }

    static ObjectStoreException outdated(SegmentInfo segment) {
        return new ObjectStoreException(
                ObjectStoreException.Kind.UNAVAILABLE,
                "%s has just been removed or replaced, or is being restored; try again".formatted(segment),
                null);
    }
}
