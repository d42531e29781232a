package io.daybook.cli.stream;

import io.daybook.base.exec.Futures;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Skips the part of an input that a producer has already stored, and checks that the input has not changed.
 *
 * <p>The stream remembers the offsets of a producer's last appends and returns them when an append is repeated. The
 * records at those offsets are compared with the input. This works even if other writers have appended since.
 */
final class ResumeCheck {
    /** A stream remembers the offsets of this many recent appends per producer. */
    private static final int COMPARED_RECORDS = 8;

    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    private final Namespace namespace;
    private final String stream;
    private final StreamWriter writer;
    private final String producer;

    private record Skipped(long sequence, long line, LogRecord record) {}

    ResumeCheck(Namespace namespace, String stream, StreamWriter writer, String producer) {
        this.namespace = namespace;
        this.stream = stream;
        this.writer = writer;
        this.producer = producer;
    }

    /**
     * Skips the first {@code stored} records of {@code source}.
     *
     * @throws CommandFailure if the input has fewer records, or if it differs from the last stored records
     */
    void skip(RecordEncoding.Source source, long stored) throws IOException {
        ArrayDeque<Skipped> latest = new ArrayDeque<>();
        for (long sequence = 0; sequence < stored; sequence++) {
            LogRecord record = source.next();
            if (record == null) {
                throw new CommandFailure(
                        ExitCode.CONFLICT,
                        "the input has only %d records, but producer '%s' has already stored %d; supply the complete input, or use another --producer name for a different input"
                                .formatted(sequence, producer, stored));
            }
            if (latest.size() == COMPARED_RECORDS) {
                latest.removeFirst();
            }
            latest.addLast(new Skipped(sequence, source.line(), record));
        }
        for (Skipped skipped : latest) {
            String skipReason = compare(skipped);
            if (skipReason != null && skipped.sequence() == stored - 1) {
                System.err.printf(
                        "warning: cannot compare line %d with the last record of producer '%s' (%s); assuming that the input is the same%n",
                        skipped.line(), producer, skipReason);
            }
        }
    }

    /**
     * Compares a skipped record with the stored one, and throws if they differ. Returns null if they are equal, or else
     * the reason why the stored record is not available.
     */
    private @Nullable String compare(Skipped skipped) {
        ProducerSequence sequence = new ProducerSequence(ProducerSequence.idOf(producer), 0, skipped.sequence());
        long offset = writer.append(List.of(skipped.record()), AppendOptions.DEFAULT.withProducer(sequence))
                .join()
                .firstOffset();
        if (offset < 0) {
            return "its offset is no longer known";
        }
        LogRecord stored;
        try {
            stored = read(offset);
        } catch (CompletionException failure) {
            if (Futures.cause(failure) instanceof StreamException refusal && isPermanent(refusal)) {
                return refusal.getMessage();
            }
            throw failure;
        }
        if (stored == null) {
            return "compaction has removed it, or it is lost";
        }
        if (!stored.equals(withoutTxid(skipped.record()))) {
            throw mismatch(skipped, stored, offset);
        }
        return null;
    }

    /**
     * Returns whether this caller will never be able to read the record, so that repeating the command would not help.
     */
    private static boolean isPermanent(StreamException refusal) {
        return switch (refusal.code()) {
            case OFFSET_TRUNCATED, DATA_LOSS, DENIED -> true;
            default -> false;
        };
    }

    /** Returns the record at {@code offset}, or null if it is in a hole or an accepted loss. */
    private @Nullable LogRecord read(long offset) {
        try (StreamReader reader = namespace
                .openReader(
                        stream,
                        StartPosition.token(new PositionToken(writer.stream(), offset, 0, 0)),
                        ReaderOptions.skipping(Gap.Reason.REMOVED))
                .join()) {
            for (ReadRecord record :
                    reader.next(1, Integer.MAX_VALUE, READ_TIMEOUT).join()) {
                return record.offset() == offset ? withoutTxid(record.content()) : null;
            }
            if (reader.offset() > offset) {
                return null;
            }
        }
        throw new CommandFailure(
                ExitCode.UNAVAILABLE,
                "timed out reading offset %d to compare it with the input; run the command again".formatted(offset));
    }

    private static LogRecord withoutTxid(LogRecord record) {
        LogRecord copy = LogRecord.read(record.key(), record.headers(), record.value());
        return record.eventTime() == LogRecord.NO_EVENT_TIME ? copy : copy.withEventTime(record.eventTime());
    }

    private CommandFailure mismatch(Skipped skipped, LogRecord stored, long offset) {
        String advice = isPrefix(stored.value(), skipped.record().value())
                ? "that record is only the beginning of the line, so the earlier input was probably cut off; append the input from line %d on under another --producer name"
                        .formatted(skipped.line())
                : "supply the same input and options as before, or use another --producer name for a different input";
        return new CommandFailure(
                ExitCode.CONFLICT,
                "line %d of the input differs from the record that producer '%s' stored for it at offset %d; %s"
                        .formatted(skipped.line(), producer, offset, advice));
    }

    private static boolean isPrefix(byte @Nullable [] part, byte @Nullable [] whole) {
        return part != null
                && whole != null
                && part.length < whole.length
                && Arrays.mismatch(part, whole) == part.length;
    }
}
