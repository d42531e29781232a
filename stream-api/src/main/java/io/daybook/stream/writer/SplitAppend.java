package io.daybook.stream.writer;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.FrameEnd;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * An append that takes several batches, or whose first records are already stored. It has one request for each new
 * batch, and completes with the last of them.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class SplitAppend {
    private final AppendRequest whole;
    private final String stream;
    private final List<AppendRequest> requests = new ArrayList<>();
    // Whether the append begins where the producer's last complete append ends.
    private final boolean atBoundary;
    // The result for the first records, once they are stored.
    private @Nullable AppendResult start;

    /** Splits an accepted request, and leaves out the records that an earlier owner has stored. */
    SplitAppend(AppendRequest whole, ProducerTable producers, String stream) {
        this.whole = whole;
        this.stream = stream;
        ProducerSequence number = whole.options.producer();
        this.atBoundary = number == null || producers.isBoundary(number);
        int stored = 0;
        if (number != null) {
            stored = producers.assignedFrom(number);
            start = producers.findDuplicate(number, 1);
        }
        int index = 0;
        for (EncodedRecords part : Objects.requireNonNull(whole.recordParts()).parts()) {
            if (stored <= index) {
                add(part, index);
            } else if (stored < index + part.size()) {
                // The stream's batch size has changed since the first attempt.
                add(part.from(stored - index), stored);
            }
            index += part.size();
        }
    }

    /** Returns the requests for the parts, in order. */
    List<AppendRequest> requests() {
        return requests;
    }

    private void add(EncodedRecords part, int index) {
        ProducerSequence number = whole.options.producer();
        AppendOptions options = whole.options.withProducer(number == null ? null : number.next(index));
        boolean last = index + part.size() == whole.count;
        // The append keeps its space in the queue until its last part is sent.
        AppendRequest request = new AppendRequest(null, part, options, last ? whole.size : 0);
        request.frameEnd = !atBoundary ? FrameEnd.UNKNOWN : last ? FrameEnd.APPEND : FrameEnd.PART;
        request.whenComplete((result, failure) -> {
            if (failure == null) {
                onStored(result, last);
            } else {
                onFailure(failure);
            }
        });
        requests.add(request);
    }

    private void onStored(AppendResult result, boolean last) {
        if (start == null) {
            start = result;
        }
        if (last) {
            whole.complete(new AppendResult(start.firstOffset(), result.lastOffset(), result.timestamp()));
        }
    }

    private void onFailure(Throwable failure) {
        whole.completeExceptionally(
                start == null
                        ? failure
                        : new StreamException.Unavailable(
                                Outcome.UNKNOWN,
                                "stream %s may have stored only the first records of a large append: %s"
                                        .formatted(stream, failure.getMessage()),
                                failure));
    }
}
