package io.daybook.proxy.client;

import io.daybook.proxy.client.WaitingAppends.Append;
import io.daybook.proxy.client.WaitingAppends.Batch;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.AppendResult;
import io.daybook.stream.StreamException;
import java.util.List;
import java.util.function.BiConsumer;

/** Derives the outcome of each append from the response to the request that combined them. */
final class CombinedOutcomes {
    private CombinedOutcomes() {}

    /** Reports the result of each append of a stored request, in order. */
    static void forEachResult(Batch batch, AppendResponse response, BiConsumer<Append, AppendResult> listener) {
        AppendResult whole = Messages.result(response);
        boolean repeated = response.getDuplicate() && batch.sequence() == WaitingAppends.NO_SEQUENCE;
        // The application may repeat a sequence number with other records. The originals had equal sizes.
        long originalRecords =
                (whole.lastOffset() - whole.firstOffset() + 1) / batch.parts().size();
        long offset = whole.firstOffset();
        for (Append part : batch.parts()) {
            long end = offset
                    + (repeated && !batch.message().getGroup().getWhole()
                            ? originalRecords
                            : part.records().size());
            listener.accept(
                    part,
                    response.getForgotten() ? whole : new AppendResult(offset, end - 1, whole.timestamp(), repeated));
            offset = end;
        }
    }

    /**
     * Returns how many leading appends of a rejected request would each have been rejected with {@code failure}, or 0 if
     * the failure does not show which append has caused it.
     */
    static int rejectedCount(Batch batch, StreamException failure) {
        List<Append> parts = batch.parts();
        if (parts.size() == 1) {
            return 1;
        }
        if (failure instanceof StreamException.ConditionFailed conflict) {
            int count = 1;
            while (count < parts.size() && parts.get(count).options().expectedOffset() != conflict.actual()) {
                count++;
            }
            return count;
        }
        return switch (failure.code()) {
            case FENCE_REJECTED, PRODUCER_FENCED, UNKNOWN_PRODUCER, SEQUENCE_GAP, DENIED -> parts.size();
            default -> 0;
        };
    }

    /** Returns before which append the stream wants a request of repeated sequence numbers to be split, or 0. */
    static int splitIndex(Batch batch, StreamException failure) {
        if (!(failure instanceof StreamException.SequenceGap gap)) {
            return 0;
        }
        long index = gap.expected() - batch.message().getProducer().getSequence();
        return index > 0 && index < batch.parts().size() ? (int) index : 0;
    }
}
