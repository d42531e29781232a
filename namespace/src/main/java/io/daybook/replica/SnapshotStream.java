package io.daybook.replica;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores the snapshots of one log in a second stream. A snapshot consists of records with the key {@code part START},
 * and counts once a record with the key {@code end START LOG OFFSET} follows them. {@code START} is the offset of its
 * first record, {@code LOG} is the id of the log, and {@code OFFSET} is the first command that it lacks. No metadata
 * refers to a snapshot, so the newest one is also found after the metadata was restored from a backup.
 *
 * <p>Thread safety: thread-safe.
 */
record SnapshotStream(LogStream stream, StreamId log) {
    private static final Pattern KEY = Pattern.compile("part (\\d{1,18})|end (\\d{1,18}) (\\w+) (\\d{1,18})");
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    /** A complete snapshot: the records from {@code start} to before {@code end}, with the commands before {@code offset}. */
    record Snapshot(long start, long end, long offset) {}

    /** Stores a snapshot of the commands before {@code offset}, and then deletes the older snapshots and the
     * commands before {@code keepFrom}. */
    CompletableFuture<Void> save(StreamWriter leader, long offset, List<byte[]> parts, long keepFrom) {
        return stream.openWriter(WriterOptions.takingOver()).thenCompose(writer -> {
            long start = writer.committedTail();
            // A former leader that was paused must not store its older snapshot after a newer one. If this check
            // succeeds, a later leader can only take the stream over afterwards, which fences this writer.
            CompletableFuture<?> stored = leader.barrier();
            // This fails instead of replacing the snapshot of another log.
            stored = stored.thenCompose(leads -> stream.describe()).thenCompose(info -> findBefore(start, info.head()));
            for (int i = 0; i <= parts.size(); i++) {
                LogRecord record = i < parts.size()
                        ? LogRecord.of(parts.get(i)).withKey("part " + start)
                        : LogRecord.of("").withKey("end " + start + " " + log + " " + offset);
                AppendOptions next =
                        AppendOptions.DEFAULT.withExpectedOffset(start + i).withMayWait(true);
                stored = stored.thenCompose(previous -> writer.append(List.of(record), next));
            }
            CompletableFuture<Void> saved = stored.thenCompose(complete -> writer.truncate(start))

                    // A retention would delete the snapshot, so the log must then keep its commands. The snapshot is
                    // stored regardless, because the log may already be truncated and the previous one may expire.
                    .thenCompose(truncated -> stream.describe())
                    .thenApply(ReplicaStream::checked)
                    .thenCompose(suitable -> leader.truncate(keepFrom));
            // The snapshot does not depend on the outcome of the close.
            return saved.handle((done, failure) -> writer.close())
                    .thenCompose(closing -> closing.handle((closed, failure) -> saved))
                    .thenCompose(outcome -> outcome);
        });
    }

    /**
     * Finds the newest complete snapshot. The exact tail is unknown after a leader has crashed during a snapshot, so it
     * is used only if the search would otherwise find no snapshot with the commands before {@code required}.
     */
    CompletableFuture<Optional<Snapshot>> findNewest(long required) {
        return stream.describe()
                .thenCompose(info -> findBefore(info.tail(), info.head())
                        .thenCompose(found -> found.map(Snapshot::offset).orElse(0L) >= required
                                ? CompletableFuture.completedFuture(found)
                                : stream.exactTail().thenCompose(tail -> findBefore(tail, info.head()))));
    }

    private CompletableFuture<Optional<Snapshot>> findBefore(long end, long head) {
        if (end <= head) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        return read(end - 1, end).thenCompose(last -> {
            Matcher key = KEY.matcher(last.get(0).keyText());
            if (!key.matches()) {
                return findBefore(end - 1, head);
            }
            if (key.group(1) != null) {
                return findBefore(Math.min(end - 1, Long.parseLong(key.group(1))), head);
            }
            if (!key.group(3).equals(log.toString())) {
                throw ofAnotherLog(stream.name());
            }
            // A retention can have deleted the first parts.
            return CompletableFuture.completedFuture(
                    Optional.of(new Snapshot(Long.parseLong(key.group(2)), end - 1, Long.parseLong(key.group(4))))
                            .filter(found -> found.start() >= head));
        });
    }

    /** Returns the failure for snapshots that may be all that is left of the first commands of a renamed log. */
    static StreamException ofAnotherLog(String snapshots) {
        return new StreamException.Invalid(
                "stream %s has the snapshots of a log that was renamed or deleted; rename or delete the log and its snapshots together"
                        .formatted(snapshots));
    }

    /** Reads the records from {@code start} to before {@code end}. Fails with OffsetTruncated after a newer snapshot. */
    CompletableFuture<List<ReadRecord>> read(long start, long end) {
        return stream.openReader(StartPosition.offset(start))
                .thenCompose(
                        reader -> read(reader, end, new ArrayList<>()).whenComplete((all, failure) -> reader.close()));
    }

    private CompletableFuture<List<ReadRecord>> read(StreamReader reader, long end, List<ReadRecord> all) {
        long missing = end - reader.offset();
        if (missing == 0) {
            return CompletableFuture.completedFuture(all);
        }
        return reader.next((int) Math.min(missing, 1_000), 4 << 20, READ_TIMEOUT)
                .thenCompose(records -> {
                    if (records.isEmpty()) {
                        throw new StreamException.Unavailable(
                                Outcome.NOT_APPLIED,
                                "offset %d of stream %s was not delivered".formatted(reader.offset(), stream.name()),
                                null);
                    }
                    all.addAll(records.records());
                    return read(reader, end, all);
                });
    }
}
