package io.daybook.proxy.kafka.produce;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.kafka.produce.BatchConversion.Converted;
import io.daybook.proxy.kafka.produce.PartitionSessions.Session;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.ProxyOperations;
import io.daybook.proxy.service.StreamService;
import io.daybook.stream.AppendResult;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.RecordParts.Standing;
import io.netty.util.concurrent.EventExecutor;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.ProduceResponse;
import org.jspecify.annotations.Nullable;

/**
 * One Produce request: it looks up its topics, appends one batch to each partition, and responds when all appends have
 * completed or its timeout has expired. A batch for which there is no memory waits, and so do the batches behind it.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class PendingProduce {
    /** After converting this much, a request lets the other connections of its thread run. */
    private static final int TURN_BYTES = 4 << 20;

    private final KafkaRequest request;
    private final ProduceRequest produce;
    private final TopicCatalog topics;
    private final ProxyOperations proxy;
    private final ProducerOrder order;
    private final EventExecutor executor;
    private final ConversionMemory memory;
    // The memory of the request after its connection has closed. Until then, the connection charges it.
    private final MemoryBudget.Reservation orphaned;
    private final List<TopicLookup> lookups = new ArrayList<>();
    private final ArrayDeque<Batch> unstarted = new ArrayDeque<>();
    private final List<Append> appends = new ArrayList<>();
    private final List<Session> joined = new ArrayList<>();
    private final ProduceResponseData results = new ProduceResponseData();
    private final CompletableFuture<@Nullable ProduceResponse> response = new CompletableFuture<>();
    private long bytesInTurn;
    private @Nullable Future<?> timeout;
    private @Nullable ApiException firstError;

    private record TopicLookup(TopicProduceData data, CompletableFuture<Topic> topic) {}

    private record Batch(
            Topic topic,
            PartitionProduceData data,
            PartitionProduceResponse result,
            ConversionMemory.Charge charge,
            ProducerOrder.Arrival arrival) {}

    private record Append(
            Topic topic,
            Session session,
            CompletableFuture<AppendResult> stored,
            PartitionProduceResponse result,
            ProducerOrder.Arrival arrival,
            int records,
            boolean split) {}

    PendingProduce(
            KafkaRequest request,
            TopicCatalog topics,
            StreamService service,
            ConversionMemory memory,
            ProducerOrder order) {
        this.request = request;
        this.produce = request.message(ProduceRequest.class);
        this.topics = topics;
        this.proxy = service.proxies();
        this.order = order;
        this.executor = request.connection().executor();
        this.memory = memory;
        this.orphaned = service.memory().requests().newReservation();
    }

    /** Returns the response. With acks=0 there is none, and a failure of any partition fails the future. */
    CompletableFuture<@Nullable ProduceResponse> response() {
        return response;
    }

    /** Checks the request and the caller's permissions, and returns a future that is done when all lookups are. */
    CompletableFuture<?> lookUpTopics() {
        ApiError refusal = refusal();
        for (TopicProduceData data : produce.data().topicData()) {
            lookups.add(new TopicLookup(
                    data, refusal == null ? lookUp(data.name()) : CompletableFuture.failedFuture(refusal.exception())));
        }
        return CompletableFuture.allOf(lookups.stream().map(TopicLookup::topic).toArray(CompletableFuture<?>[]::new));
    }

    private @Nullable ApiError refusal() {
        if (produce.transactionalId() != null) {
            return ProduceErrors.refuseTransaction(request);
        }
        return produce.acks() < -1 || produce.acks() > 1
                ? new ApiError(Errors.INVALID_REQUIRED_ACKS, "acks must be 0, 1 or all")
                : null;
    }

    private CompletableFuture<Topic> lookUp(String name) {
        try {
            request.caller().authorize(Action.APPEND, name);
            return topics.topic(name);
        } catch (StreamException denied) {
            return CompletableFuture.failedFuture(denied);
        }
    }

    /** Takes over the charge for the request, which has yet to start some of its appends. */
    void onDisconnect() {
        orphaned.resize(produce.data().size(new ObjectSerializationCache(), request.version()));
    }

    /**
     * Starts as many appends as possible. All lookups must be done.
     *
     * @return null if all appends have started, or else a future after which the caller must call this method again
     */
    @Nullable
    CompletableFuture<?> startAppends(PartitionSessions sessions) {
        try {
            return startBatches(sessions);
        } catch (RuntimeException | Error failure) {
            // The caller can be the callback of a future, where even an OutOfMemoryError would leave no trace.
            response.completeExceptionally(failure);
            unstarted.forEach(batch -> batch.charge().close());
            joined.forEach(Session::stop);
            awaitAppends();
            return null;
        }
    }

    private @Nullable CompletableFuture<?> startBatches(PartitionSessions sessions) {
        lookups.forEach(this::queueBatches);
        lookups.clear();
        bytesInTurn = 0;
        while (!unstarted.isEmpty()) {
            if (bytesInTurn >= TURN_BYTES) {
                return CompletableFuture.completedFuture(null);
            }
            Batch batch = unstarted.getFirst();
            try {
                CompletableFuture<?> space = startAppend(batch, sessions);
                if (space != null) {
                    return space;
                }
            } catch (RuntimeException failure) {
                batch.charge().close();
                if (failure instanceof StreamException.TooLarge || failure instanceof ApiException) {
                    // The batch may have been decompressed before it was refused.
                    bytesInTurn = TURN_BYTES;
                }
                if (failure instanceof MissingKeysException missing) {
                    batch.result().setRecordErrors(missing.recordErrors());
                }
                fail(batch.topic(), batch.result(), ProduceErrors.of(failure));
            }
            unstarted.removeFirst();
        }
        awaitAppends();
        return null;
    }

    private void awaitAppends() {
        if (!appends.isEmpty() && produce.acks() != 0 && produce.timeout() > 0) {
            timeout = executor.schedule(() -> runOrFail(this::respond), produce.timeout(), TimeUnit.MILLISECONDS);
        }
        CompletableFuture.allOf(appends.stream().map(Append::stored).toArray(CompletableFuture<?>[]::new))
                .whenComplete((stored, failure) -> orphaned.close())
                .whenCompleteAsync((stored, failure) -> runOrFail(this::finish), executor);
    }

    /** Runs a callback. If it fails, so does the response, which logs the cause and closes the connection. */
    private void runOrFail(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException | Error failure) {
            response.completeExceptionally(failure);
        }
    }

    private void queueBatches(TopicLookup lookup) {
        TopicProduceResponse topicResult =
                new TopicProduceResponse().setName(lookup.data().name());
        results.responses().add(topicResult);
        for (PartitionProduceData partition : lookup.data().partitionData()) {
            // The generated class defaults to offset 0, which a client could take for an acknowledgement.
            PartitionProduceResponse result = new PartitionProduceResponse()
                    .setIndex(partition.index())
                    .setBaseOffset(ProduceResponse.INVALID_OFFSET);
            topicResult.partitionResponses().add(result);
            ProducerOrder.Arrival arrival = order.arrive(lookup.data().name(), partition, request.version());
            try {
                unstarted.add(new Batch(lookup.topic().join(), partition, result, memory.newCharge(), arrival));
            } catch (CompletionException failure) {
                fail(result, ProduceErrors.ofLookup(Futures.cause(failure)));
            }
        }
    }

    /** Starts an append and returns null, or returns the wait for its session or its memory. */
    private @Nullable CompletableFuture<?> startAppend(Batch sent, PartitionSessions sessions) {
        Topic topic = sent.topic();
        PartitionProduceData data = sent.data();
        Topic.Partition partition = topic.partition(data.index());
        if (partition == null) {
            throw new StreamException.NotFound("topic %s has no partition %d".formatted(topic.name(), data.index()));
        }
        boolean withoutAcks = produce.acks() == 0;
        CompletableFuture<?> turn = sessions.awaitTurn(partition.stream(), withoutAcks);
        if (turn != null) {
            return turn;
        }
        Session session = sessions.join(request.caller(), partition.stream(), withoutAcks);
        joined.add(session);
        ConversionMemory.Charge charge = sent.charge();
        int sentBytes = data.records() == null ? 0 : data.records().sizeInBytes();
        BatchConversion.Result conversion = BatchConversion.convert(
                data.records(),
                request.version(),
                BatchRules.of(topic),
                withoutAcks ? Standing.NEVER_RETRIED : sent.arrival().standing(),
                charge.allowance(sentBytes));
        if (conversion instanceof BatchConversion.Measured measured) {
            return charge.awaitSpace(measured.plainBytes());
        }
        Converted batch = (Converted) conversion;
        long bytes = batch.records().plainBytes();
        bytesInTurn += bytes;
        if (!charge.tryHold(bytes, sentBytes, request.connection())) {
            // Only the conversion reveals the size. Its result is discarded, so that a waiting batch holds nothing.
            return charge.awaitSpace(bytes);
        }
        CompletableFuture<AppendResult> stored =
                session.append(batch).whenComplete((result, failure) -> charge.close());
        appends.add(new Append(
                topic,
                session,
                stored,
                sent.result(),
                sent.arrival(),
                batch.records().size(),
                batch.records().parts().size() > 1));
        return null;
    }

    private void finish() {
        if (timeout != null) {
            timeout.cancel(false);
        }
        for (Append append : appends) {
            if (append.stored().isCompletedExceptionally()) {
                append.session().stop();
            }
        }
        joined.forEach(Session::leave);
        respond();
    }

    private void respond() {
        if (response.isDone()) {
            return;
        }
        appends.forEach(this::report);
        if (produce.acks() != 0) {
            response.complete(new ProduceResponse(results));
        } else if (firstError == null) {
            response.complete(null);
        } else {
            // Closing the connection is the only way to make such a producer refresh its metadata.
            response.completeExceptionally(firstError);
        }
    }

    private void report(Append append) {
        PartitionProduceResponse result = append.result();
        if (!append.stored().isDone()) {
            append.session().stop();
            String message = "the batch was not stored within %d ms, but may still be".formatted(produce.timeout());
            fail(append.topic(), result, new ApiError(Errors.REQUEST_TIMED_OUT, message));
            return;
        }
        AppendResult stored;
        try {
            stored = append.stored().join();
        } catch (CompletionException failure) {
            fail(append.topic(), result, ProduceErrors.of(Futures.cause(failure)));
            return;
        }
        append.arrival().onStored();
        if (stored.firstOffset() < 0 && !append.split()) {
            String message = "the batch is already stored, but its offsets are no longer known";
            fail(result, new ApiError(Errors.DUPLICATE_SEQUENCE_NUMBER, message));
            return;
        }
        // Clients count from the base offset, so they get none if other records lie between the parts of the batch.
        if (stored.lastOffset() - stored.firstOffset() + 1 == append.records()) {
            result.setBaseOffset(stored.firstOffset());
        }
        // The append time of a duplicate is not known.
        if (append.topic().logAppendTime() && !stored.duplicate()) {
            result.setLogAppendTimeMs(stored.timestamp());
        }
    }

    private void fail(Topic topic, PartitionProduceResponse result, ApiError cause) {
        // After NOT_ENOUGH_REPLICAS, a client would retry at this proxy without refreshing its metadata.
        ApiError error = cause.is(Errors.NOT_ENOUGH_REPLICAS) && proxy.isDraining()
                ? new ApiError(Errors.NOT_LEADER_OR_FOLLOWER, cause.message())
                : cause;
        if (error.is(Errors.NOT_LEADER_OR_FOLLOWER) || error.is(Errors.UNKNOWN_TOPIC_OR_PARTITION)) {
            // The client now asks for metadata, and must not get the same outdated response again.
            topics.invalidate(topic.name());
        }
        fail(result, error);
    }

    private void fail(PartitionProduceResponse result, ApiError error) {
        result.setErrorCode(error.error().code()).setErrorMessage(error.message());
        if (firstError == null) {
            firstError = error.exception();
        }
    }
}
