package io.daybook.migrate.source;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the confirmed records of a log in order, one page ahead of its caller. It fails instead of passing over a
 * missing or incomplete segment. Not thread-safe.
 */
public final class SourceScan implements AutoCloseable {
    private final SourceNamespace source;
    private final Deque<SourceSegment> segments = new ArrayDeque<>();
    private Dlsn position;
    private long scanId;
    private @Nullable CompletableFuture<PipeMessage> nextPage;
    private boolean ended;

    SourceScan(SourceNamespace source, List<SourceSegment> available, Dlsn from) {
        this.source = source;
        this.position = from;
        available.stream()
                .filter(segment -> segment.sequence() >= from.segment())
                .forEach(segments::add);
    }

    /** Returns the next records, or an empty list if there are no more. */
    public List<SourceRecord> next() {
        List<SourceRecord> records = List.of();
        while (records.isEmpty() && !segments.isEmpty() && !ended) {
            SourcePage page = SourceNamespace.await(nextPage != null ? nextPage : openSegment())
                    .getPage();
            Dlsn end = page.end();
            if (end == null) {
                nextPage = source.send(source.request(PipeMessage.Type.NEXT).putLong(scanId));
            } else {
                nextPage = null;
                SourceSegment finished = segments.remove();
                position = finished.open() ? position.max(end) : Dlsn.startOf(finished.sequence() + 1);
            }
            records = beforeEndOfStream(page.records());
        }
        return records;
    }

    private CompletableFuture<PipeMessage> openSegment() {
        SourceSegment segment = segments.element();
        if (segment.sequence() != position.segment()) {
            throw new SourceException(
                    SourceException.Kind.UNREADABLE,
                    "segment %d is missing or not completed, but segment %d follows it; recover the log, or truncate it past the gap"
                            .formatted(position.segment(), segment.sequence()));
        }
        PipeMessage request = source.request(PipeMessage.Type.OPEN);
        scanId = request.id();
        return source.send(request.putLong(scanId).putText(segment.serialized()).putDlsn(position));
    }

    private List<SourceRecord> beforeEndOfStream(List<SourceRecord> records) {
        for (int i = 0; i < records.size(); i++) {
            if (records.get(i).txid() == SourceRecord.END_OF_STREAM_TXID) {
                ended = true;
                position = records.get(i).dlsn();
                return records.subList(0, i);
            }
        }
        return records;
    }

    /** Returns where a later scan continues. Valid after {@link #next} has returned an empty list. */
    public Dlsn position() {
        return position;
    }

    /** Returns whether the scan has reached the end-of-stream marker. */
    public boolean ended() {
        return ended;
    }

    @Override
    public void close() {
        // A scan serves one request at a time. If that request fails, the scan has closed itself.
        if (nextPage != null
                && nextPage.handle((page, failure) -> failure == null).join()) {
            SourceNamespace.await(
                    source.send(source.request(PipeMessage.Type.CLOSE).putLong(scanId)));
        }
    }
}
