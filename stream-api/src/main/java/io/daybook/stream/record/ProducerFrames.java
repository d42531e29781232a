package io.daybook.stream.record;

import io.daybook.stream.ProducerSequence;
import io.daybook.stream.record.BatchHeader.ProducerFrame;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the producer frames of a batch that is being filled. Consecutive single-record appends of one producer share a
 * frame, provided that every idempotent append in the batch has a single record. Not thread-safe.
 */
final class ProducerFrames {
    private final List<Run> runs = new ArrayList<>(1);
    private int requests;
    // Whether every request so far has exactly one record.
    private boolean allSingleRecord = true;

    /** Consecutive requests that can share one frame. */
    private static final class Run {
        private final ProducerSequence first;
        private final int firstRecord;
        private int records;
        private final boolean single;

        Run(ProducerSequence first, int firstRecord, int records) {
            this.first = first;
            this.firstRecord = firstRecord;
            this.records = records;
            this.single = records == 1;
        }

        boolean isContinuedBy(ProducerSequence next, int record) {
            return single
                    && record == firstRecord + records
                    && next.sequence() == first.sequence() + records
                    && next.producer() == first.producer()
                    && next.epoch() == first.epoch();
        }
    }

    /**
     * Returns an upper bound on the number of frames after one more request.
     *
     * @param producer the request's producer, or null if it is not idempotent
     * @param records the number of records in the request
     */
    int countWith(@Nullable ProducerSequence producer, int records) {
        if (producer == null) {
            return allSingleRecord ? runs.size() : requests;
        }
        return 1 + (allSingleRecord && records == 1 ? runs.size() : requests);
    }

    /** Adds a request whose first record has the index {@code firstRecord} in the batch. */
    void add(ProducerSequence request, int firstRecord, int records) {
        requests++;
        allSingleRecord &= records == 1;
        Run last = runs.isEmpty() ? null : runs.get(runs.size() - 1);
        if (last != null && records == 1 && last.isContinuedBy(request, firstRecord)) {
            last.records++;
        } else {
            runs.add(new Run(request, firstRecord, records));
        }
    }

    /** Returns whether every request has exactly one record. */
    boolean allSingleRecord() {
        return allSingleRecord;
    }

    List<ProducerFrame> frames() {
        List<ProducerFrame> frames = new ArrayList<>(allSingleRecord ? runs.size() : requests);
        for (Run run : runs) {
            int parts = allSingleRecord || !run.single ? 1 : run.records;
            int recordsPerFrame = run.records / parts;
            for (int i = 0; i < parts; i++) {
                frames.add(new ProducerFrame(
                        run.first.producer(),
                        run.first.epoch(),
                        run.first.sequence() + i,
                        run.firstRecord + i,
                        recordsPerFrame));
            }
        }
        return frames;
    }
}
