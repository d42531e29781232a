package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.base.error.ShellQuoting;
import io.daybook.stream.CompactionStatus;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StartPosition.Kind;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.proto.CompactionRecord;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the progress of key compaction in a stream's metadata. The fields are described in
 * docs/internals/formats/stream-metadata.md.
 *
 * @hidden
 */
@Internal
public final class CompactionState {
    private static final int FAILURE_CHARS_MAX = 500;

    private CompactionState() {}

    /** Returns whether the stream has holes (offsets removed by compaction), or can get them at any time. */
    public static boolean mayHaveHoles(StreamMetadata stream) {
        return StreamFeature.COMPACTION.isSetIn(stream)
                && (stream.config().compaction().enabled()
                        || stream.segments().stream()
                                .anyMatch(segment ->
                                        segment.lineage().compacted() && segment.endOffset() > stream.head()));
    }

    /** Returns whether the search for {@code start} can skip holes, which the reader then does not report. */
    public static boolean canSkipHoles(StartPosition start) {
        return start.kind() == Kind.TIME || start.kind() == Kind.TXID || start.kind() == Kind.EVENT_TIME;
    }

    /**
     * Returns the offset up to which a read must continue if it has skipped holes before {@code end}. The records that
     * replaced the removed ones can lie beyond {@code end}, and the reader would otherwise miss their keys.
     */
    public static long endAfterHoles(StreamInfo stream, long end) {
        CompactionStatus compaction = stream.compaction();
        return compaction == null ? end : Math.max(end, compaction.passEnd());
    }

    /** Returns the failure of a reader that does not accept holes. */
    public static StreamException holesNotAccepted(String stream) {
        return new StreamException.Unsupported(
                "stream %s is compacted, so its offsets have holes; read it with ReaderOptions.skipping(Gap.Reason.REMOVED), with REMOVED in the gRPC field skip, or with skip=removed over HTTP"
                        .formatted(stream),
                null);
    }

    /** Returns the clean offset, below which each key occurs at most once. The next pass maps keys from there. */
    public static long cleanOffset(StreamMetadata stream) {
        return Math.max(stream.head(), stream.stored().getCompaction().getCleanOffset());
    }

    /** Estimates the stored size of a range of offsets. Only closed segments count. */
    public static long bytesBetween(StreamMetadata stream, long from, long to) {
        long bytes = 0;
        for (SegmentInfo segment : stream.segments()) {
            long overlap = Math.min(to, segment.endOffset()) - Math.max(from, segment.startOffset());
            if (overlap > 0) {
                bytes += (long) Math.ceil(
                        (double) overlap / (segment.endOffset() - segment.startOffset()) * segment.recordBytes());
            }
        }
        return bytes;
    }

    /** Returns the status of compaction, or null unless the stream {@linkplain #mayHaveHoles may have holes}. */
    public static @Nullable CompactionStatus describe(StreamMetadata stream) {
        if (!mayHaveHoles(stream)) {
            return null;
        }
        CompactionRecord state = stream.stored().getCompaction();
        boolean enabled = stream.config().compaction().enabled();
        long clean = cleanOffset(stream);
        return new CompactionStatus(
                clean,
                bytesBetween(stream, clean, Long.MAX_VALUE),
                enabled && state.getRequestedOffset() > 0,
                enabled ? state.getPassPercent() : 0,
                enabled ? failure(stream) : null,
                state.getPassEnd());
    }

    private static @Nullable String failure(StreamMetadata stream) {
        CompactionRecord state = stream.stored().getCompaction();
        if (state.getFailures() > 0) {
            return state.getFailure();
        }
        boolean awaitsCopy = state.getRequestedOffset() > 0
                && stream.segments().stream().anyMatch(segment -> awaitsCopy(stream, segment));
        return awaitsCopy && ArchiveState.failsRepeatedly(stream) ? archiveObstacle(stream) : null;
    }

    /**
     * Returns whether a pass must stop before a closed segment until it is archived. The archive would otherwise lack
     * both the old and the new value of a key.
     */
    public static boolean awaitsCopy(StreamMetadata stream, SegmentInfo segment) {
        return stream.config().archive().enabled()
                && segment.copy() == null
                && ArchiveState.isRetained(stream, segment);
    }

    /** Returns the message for a pass that cannot start because archiving has failed. */
    public static String archiveObstacle(StreamMetadata stream) {
        return "its segments must be archived first, which has failed (%s); 'daybook archive run %s' tries that again"
                .formatted(stream.stored().getArchive().getFailure(), ShellQuoting.quote(stream.name()));
    }

    /** Requests compaction up to {@code tail}, and ends the backoff after a failure. */
    public static Mutation request(long tail) {
        return change(
                "request-compaction",
                state -> withoutFailure(state).setRequestedOffset(Math.max(state.getRequestedOffset(), tail)));
    }

    /** Ends the compaction request in {@code seen}, unless a later request has raised its offset. */
    public static Mutation endRequest(StreamMetadata seen) {
        long requested = seen.stored().getCompaction().getRequestedOffset();
        return change(
                "end-compaction-request",
                state -> state.getRequestedOffset() == requested ? state.clearRequestedOffset() : state);
    }

    /** Records the start of a pass. Passes stay due until they reach {@code limit}, or an unreached earlier limit. */
    public static Mutation beginPass(long start, long limit) {
        return change(
                "begin-compaction",
                state -> state.clearPassPercent()
                        .setPassEnd(Math.max(state.getPassEnd(), limit))
                        .setPassLimit(state.getPassLimit() > start ? state.getPassLimit() : limit));
    }

    public static Mutation reportProgress(int percent) {
        return change("report-compaction", state -> state.setPassPercent(percent));
    }

    /**
     * Records that no obsolete record is left before {@code clean}.
     *
     * @param seen the metadata at the start of the pass
     * @param latest the metadata after the pass has replaced its last segments
     */
    public static Mutation endPass(StreamMetadata seen, StreamMetadata latest, long clean) {
        long passVersion = seen.stored().getLastVersion() + 1;
        long cleanVersion = CleanVersions.lowest(latest, clean, passVersion);
        return change("end-compaction", state -> {
            if (clean > state.getCleanOffset()) {
                state.setCleanOffset(clean).setCleanVersion(cleanVersion).setPassVersion(passVersion);
            }
            if (state.getDeferredOffset() <= state.getCleanOffset()) {
                state.clearDeferredOffset().clearDeferredSinceMs();
            }
            return withoutFailure(state).clearPassPercent();
        });
    }

    /**
     * Records that a pass up to {@code limit} has left a few obsolete records. The clean offset stays, so that the next
     * pass finds them again, even in an earlier release, and no tombstone expires before they are gone.
     *
     * @param sinceMillis when the oldest uncompacted segment was appended
     */
    public static Mutation deferPass(long limit, long sinceMillis) {
        return change("defer-compaction", state -> {
            if (limit > state.getCleanOffset()) {
                state.setDeferredOffset(Math.max(limit, state.getDeferredOffset()))
                        .setDeferredSinceMs(sinceMillis);
            }
            return withoutFailure(state).clearPassPercent().clearPassLimit();
        });
    }

    /** Records the failure of a pass that has started from {@code seen}. */
    public static Mutation failPass(StreamMetadata seen, String message, long nowMillis) {
        String failure = message.codePoints()
                .limit(FAILURE_CHARS_MAX)
                .mapToObj(Character::toString)
                .collect(Collectors.joining());
        int failures = seen.stored().getCompaction().getFailures() + 1;
        return change(
                "fail-compaction",
                state -> state.clearPassPercent()
                        .setFailure(failure)
                        .setFailures(failures)
                        .setFailedMs(nowMillis));
    }

    /**
     * Advances the <em>horizon</em>, below which tombstones may be removed, to the checkpoint of {@code seen}. The
     * <em>checkpoint</em> is an earlier clean offset with its time; the clean offset of {@code seen} becomes the next.
     *
     * @param nowMillis an upper bound of the time at which {@code seen} was read
     */
    public static Mutation advanceCheckpoint(StreamMetadata seen, long nowMillis) {
        CompactionRecord before = seen.stored().getCompaction();
        Mutation advance = change(
                "advance-compaction-checkpoint",
                state -> state.getCheckpointOffset() != before.getCheckpointOffset()
                                || state.getCleanOffset() < before.getCleanOffset()
                        ? state
                        : state.setHorizon(before.getCheckpointOffset())
                                .setCheckpointOffset(before.getCleanOffset())
                                .setCheckpointMs(nowMillis));
        return new MaintenanceMutation(
                advance.name(),
                Operation.MAINTAIN,
                current -> !current.config().compaction().equals(seen.config().compaction()) || advance.done(current),
                advance::apply);
    }

    public static Mutation clearFailure() {
        return change("clear-compaction-failure", CompactionState::withoutFailure);
    }

    private static CompactionRecord.Builder withoutFailure(CompactionRecord.Builder state) {
        return state.clearFailure().clearFailures().clearFailedMs();
    }

    /** Returns a mutation that applies an idempotent change, unless a restore holds the stream. */
    private static Mutation change(String name, UnaryOperator<CompactionRecord.Builder> change) {
        Function<StreamMetadata, CompactionRecord> changed = current ->
                change.apply(current.stored().getCompaction().toBuilder()).build();
        return new MaintenanceMutation(
                name,
                Operation.MAINTAIN,
                current -> changed.apply(current).equals(current.stored().getCompaction()),
                current -> current.with(next -> next.stored = next.stored.toBuilder()
                        .setCompaction(changed.apply(current))
                        .build()));
    }
}
