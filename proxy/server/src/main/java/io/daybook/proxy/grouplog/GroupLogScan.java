package io.daybook.proxy.grouplog;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.stream.Gap;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Reads the records of a group stream into a fold. Confined to its loop. */
final class GroupLogScan {
    private static final int PAGE_RECORDS = 4_096;
    private static final int PAGE_BYTES = 1 << 20;
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    /**
     * Skips truncated records, which a later snapshot covers, and lost segments. Only an operator marks a segment as
     * lost, for example in a restore, and failing on it would leave the groups without a coordinator permanently.
     */
    private static final ReaderOptions OPTIONS = ReaderOptions.skipping(Gap.Reason.TRUNCATED, Gap.Reason.LOST);

    private final LogStream stream;
    private final GroupLogFold fold;
    private final Loop loop;

    GroupLogScan(LogStream stream, GroupLogFold fold, Loop loop) {
        this.stream = stream;
        this.fold = fold;
        this.loop = loop;
    }

    /** Continues the fold until {@code done}. Fails with Unavailable if no record arrives for a long time. */
    Promise<Void> readUntil(BooleanSupplier done) {
        if (done.getAsBoolean()) {
            return loop.completed(null);
        }
        return loop.<StreamReader>adopt(stream.openReader(StartPosition.offset(fold.nextOffset()), OPTIONS))
                .thenCompose(reader -> {
                    Promise<Void> finished = loop.promise();
                    readPage(reader, done, finished);
                    return finished.whenComplete((result, failure) -> reader.close());
                });
    }

    private void readPage(StreamReader reader, BooleanSupplier done, Promise<Void> finished) {
        if (done.getAsBoolean()) {
            finished.complete(null);
            return;
        }
        loop.<Records>adopt(reader.next(PAGE_RECORDS, PAGE_BYTES, READ_TIMEOUT))
                .thenAccept(this::apply)
                // A new task for each page lets the other streams of the loop proceed, and bounds the stack.
                .onComplete(
                        applied -> loop.execute(() -> readPage(reader, done, finished)),
                        finished::completeExceptionally);
    }

    private void apply(Records page) {
        if (page.isEmpty() && page.gaps().isEmpty()) {
            throw StreamException.Unavailable.notApplied(
                    "offset %d of stream %s cannot be read at the moment".formatted(fold.nextOffset(), stream.name()));
        }
        page.forEach(fold::apply);
        page.gaps().forEach(gap -> fold.skipTo(gap.to()));
    }
}
