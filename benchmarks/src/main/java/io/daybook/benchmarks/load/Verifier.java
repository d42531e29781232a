package io.daybook.benchmarks.load;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Verifies that the records read from a log are exactly those that were appended: each once, in order, and with the
 * same bytes. It counts lost, duplicated, misplaced and corrupt records, and describes the first one. Not thread-safe.
 */
public final class Verifier implements RecordSink {
    private final String log;
    private final int number;
    private final long first;
    private final Payloads payloads;
    private final ByteBuffer blockView;

    private long nextSequence;
    private long problems;
    private @Nullable String firstProblem;

    /**
     * Creates a verifier for one log.
     *
     * @param log the name of the log in messages, such as "ledger 12"
     * @param number the log number with which the records were generated
     */
    public Verifier(String log, int number, Payloads payloads) {
        this(log, number, payloads, 0);
    }

    /** Creates a verifier for the records of one log from position {@code first} on. */
    Verifier(String log, int number, Payloads payloads, long first) {
        this.first = first;
        this.nextSequence = first;
        this.log = log;
        this.number = number;
        this.payloads = payloads;
        this.blockView = payloads.blockView();
    }

    @Override
    public void record(long position, ByteBuffer content) {
        if (content.remaining() < Payloads.HEADER_BYTES) {
            reportProblem("%s, position %d: found %d bytes instead of %d"
                    .formatted(log, position, content.remaining(), payloads.size()));
            nextSequence++;
            return;
        }
        long header = content.getLong(content.position());
        if (header == Payloads.header(number, nextSequence)) {
            if (position != nextSequence) {
                reportProblem("%s: record %d was delivered as position %d".formatted(log, nextSequence, position));
            }
            if (!payloads.matches(number, nextSequence, content, blockView)) {
                reportProblem("%s, position %d: record %d is damaged".formatted(log, position, nextSequence));
            }
            nextSequence++;
            return;
        }
        reportMisplaced(position, header);
    }

    private void reportMisplaced(long position, long header) {
        long sequence = Payloads.sequenceOf(header);
        if (Payloads.numberOf(header) != number || sequence > position + (1L << 32)) {
            reportProblem("%s, position %d: the record does not belong to this log; expected record %d"
                    .formatted(log, position, nextSequence));
            nextSequence++;
        } else if (sequence < nextSequence) {
            reportProblem(
                    "%s, position %d: record %d is duplicated or out of order".formatted(log, position, sequence));
        } else {
            String gap = sequence == nextSequence + 1
                    ? "record %d is".formatted(nextSequence)
                    : "records %d to %d are".formatted(nextSequence, sequence - 1);
            reportProblem(
                    "%s, position %d: %s missing, record %d is in its place".formatted(log, position, gap, sequence));
            nextSequence = sequence + 1;
        }
    }

    private void reportProblem(String description) {
        problems++;
        if (firstProblem == null) {
            firstProblem = description;
        }
    }

    /**
     * Checks the length of the log after it has been read completely. The log must contain at least
     * {@code acknowledged} and at most {@code submitted} records.
     */
    public void end(long acknowledged, long submitted) {
        if (nextSequence < acknowledged) {
            reportProblem("%s ends after record %d, but %d records were acknowledged"
                    .formatted(log, nextSequence - 1, acknowledged));
        } else if (nextSequence > submitted) {
            reportProblem("%s has %d records, but only %d were appended".formatted(log, nextSequence, submitted));
        }
    }

    /** Returns the number of records verified so far. */
    public long verified() {
        return nextSequence - first;
    }

    /** Returns the number of problems found. */
    public long problems() {
        return problems;
    }

    /** Returns a description of the first problem, or null if there was none. */
    public @Nullable String firstProblem() {
        return firstProblem;
    }
}
