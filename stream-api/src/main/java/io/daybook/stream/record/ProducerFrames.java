package io.daybook.stream.record;

import io.daybook.stream.ProducerSequence;
import io.daybook.stream.record.BatchHeader.ProducerFrame;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Builds the producer frames of a batch that is being filled. Consecutive single-record appends of one producer share a
 * frame, provided that every idempotent append in the batch has a single record. A batch's flags apply to all its
 * frames, so appends that number their records never share a batch with other idempotent appends. Each of them
 * has its own frame. Not thread-safe.
 */
final class ProducerFrames {
    private final List<Run> runs = new ArrayList<>(1);
    private int requests;
    // Whether requests can share frames, which requires that every record so far has its own sequence number.
    private boolean sharesFrames = true;
    // Whether the producers number their records, as Kafka's do, instead of their appends.
    private boolean perRecord;

    /** Consecutive requests that can share one frame. */
    private static final class Run {
        private final ProducerSequence first;
        private final int firstRecord;
        private int records;
        // Whether each record has its own sequence number.
        private final boolean oneSequencePerRecord;

        Run(ProducerSequence first, int firstRecord, int records) {
            this.first = first;
            this.firstRecord = firstRecord;
            this.records = records;
            this.oneSequencePerRecord = records == 1 || first.perRecord();
        }

        boolean isContinuedBy(ProducerSequence next, int record) {
            return oneSequencePerRecord
                    && record == firstRecord + records
                    && next.sequence() == first.sequence() + records
                    && next.producer() == first.producer()
                    && next.epoch() == first.epoch();
        }
    }

    /** Returns the flags of a batch whose only idempotent append is one of {@code producer}. */
    static int flagsOf(ProducerSequence producer) {
        return RecordFormat.FLAG_PRODUCERS_SINCE_SNAPSHOT
                | (producer.perRecord() ? RecordFormat.FLAG_SINGLES | RecordFormat.FLAG_PER_RECORD : 0);
    }

    /** Returns whether an append of {@code producer} can share a batch with the requests so far. */
    boolean accepts(ProducerSequence producer) {
        return producer.perRecord() == perRecord;
    }

    /**
     * Returns an upper bound on the number of frames after one more request.
     *
     * @param producer the request's producer, or null if it is not idempotent
     * @param records the number of records in the request
     * @param appends the number of appends that the request combines; 0 counts as 1
     */
    int countWith(@Nullable ProducerSequence producer, int records, int appends) {
        if (producer == null) {
            return sharesFrames ? runs.size() : requests;
        }
        int added = Math.max(1, appends);
        return sharesFrames && (perRecord || records == added) ? runs.size() + 1 : requests + added;
    }

    /** Returns the number of frames in a batch with only one request; see {@link #countWith}. */
    static int countOf(int records, int appends) {
        return appends == records ? 1 : Math.max(1, appends);
    }

    /** Adds appends with consecutive sequence numbers, and the given numbers of records. */
    void addAll(ProducerSequence first, int firstRecord, List<Integer> appendSizes) {
        ProducerSequence number = first;
        int index = firstRecord;
        for (int records : appendSizes) {
            add(number, index, records);
            number = number.next();
            index += records;
        }
    }

    /** Adds a request whose first record has the index {@code firstRecord} in the batch. */
    void add(ProducerSequence request, int firstRecord, int records) {
        requests++;
        perRecord = request.perRecord();
        boolean oneSequencePerRecord = perRecord || records == 1;
        sharesFrames &= oneSequencePerRecord;
        Run last = runs.isEmpty() ? null : runs.getLast();
        if (last != null && !perRecord && oneSequencePerRecord && last.isContinuedBy(request, firstRecord)) {
            last.records += records;
        } else {
            runs.add(new Run(request, firstRecord, records));
        }
    }

    /** Returns the flags that describe the frames. */
    int flags() {
        return RecordFormat.FLAG_PRODUCERS_SINCE_SNAPSHOT
                | (sharesFrames ? RecordFormat.FLAG_SINGLES : 0)
                | (perRecord ? RecordFormat.FLAG_PER_RECORD | FrameEnd.APPEND.flag : 0);
    }

    List<ProducerFrame> frames() {
        List<ProducerFrame> frames = new ArrayList<>(sharesFrames ? runs.size() : requests);
        for (Run run : runs) {
            // If frames cannot be shared, a run of single-record appends needs one frame for each append.
            boolean split = !sharesFrames && run.oneSequencePerRecord;
            int parts = split ? run.records : 1;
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
