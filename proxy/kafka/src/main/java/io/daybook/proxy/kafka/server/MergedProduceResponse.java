package io.daybook.proxy.kafka.server;

import io.daybook.proxy.kafka.server.ProduceSplitter.Part;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.jspecify.annotations.Nullable;

/**
 * Joins the responses to the parts from a {@link ProduceSplitter}, for one request after another.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class MergedProduceResponse implements AutoCloseable {
    private static final int RESULT_BYTES = 200;
    private static final int UNCHARGED_BYTES_MAX = 128 << 10;

    private final Reservation memory;
    private long unchargedBytes;
    private ProduceResponseData results = new ProduceResponseData();
    private @Nullable CompletionException firstFailure;

    MergedProduceResponse(MemoryBudget budget) {
        this.memory = budget.newReservation();
    }

    /**
     * Adds the completed response to the next part.
     *
     * @return the whole response after the last part, if the client expects one; otherwise null
     * @throws CompletionException after the last part, if any part has failed. With acks=0, a failure closes the
     *     connection, which must not discard the batches for the other partitions.
     */
    @Nullable
    ProduceResponse add(Part part, CompletableFuture<? extends @Nullable AbstractResponse> response) {
        try {
            if (response.join() instanceof ProduceResponse partial) {
                partial.data().responses().forEach(this::addTopic);
            }
        } catch (CompletionException failure) {
            firstFailure = Objects.requireNonNullElse(firstFailure, failure);
        }
        if (!part.isLast()) {
            return null;
        }
        CompletionException failure = firstFailure;
        firstFailure = null;
        ProduceResponse whole = new ProduceResponse(results);
        results = new ProduceResponseData();
        unchargedBytes = 0;
        memory.release();
        if (failure != null) {
            throw failure;
        }
        return part.data().acks() == 0 ? null : whole;
    }

    private void addTopic(TopicProduceResponse partial) {
        TopicProduceResponse topic = results.responses().find(partial.name(), partial.topicId());
        if (topic == null) {
            topic = new TopicProduceResponse().setName(partial.name()).setTopicId(partial.topicId());
            results.responses().add(topic);
            charge(partial.name());
        }
        for (PartitionProduceResponse partition : partial.partitionResponses()) {
            topic.partitionResponses().add(partition);
            charge(partition.errorMessage());
            partition.recordErrors().forEach(error -> charge(error.batchIndexErrorMessage()));
        }
    }

    private void charge(@Nullable String text) {
        unchargedBytes += RESULT_BYTES + (text == null ? 0 : 2L * text.length());
        if (unchargedBytes > UNCHARGED_BYTES_MAX) {
            if (memory.budget().used() > memory.budget().capacity() / 2 * 3) {
                throw new Disconnect(
                        Disconnect.Reason.OVERLOADED,
                        String.valueOf(memory.rejection().getMessage()));
            }
            memory.resize(memory.bytes() + unchargedBytes);
            unchargedBytes = 0;
        }
    }

    @Override
    public void close() {
        memory.close();
    }
}
