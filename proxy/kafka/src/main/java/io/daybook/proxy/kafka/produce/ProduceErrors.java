package io.daybook.proxy.kafka.produce;

import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Chooses the Kafka errors that producers get. */
final class ProduceErrors {
    private static final Logger LOG = LoggerFactory.getLogger(ProduceErrors.class);

    private ProduceErrors() {}

    /** Returns the error on which transactional clients stop at once. Logs it, because Java's client drops the text. */
    static ApiError refuseTransaction(KafkaRequest request) {
        LOG.warn(
                "refused the transactional Kafka producer at {}: Daybook has no transactions; remove transactional.id "
                        + "from the client's settings",
                request.context().clientAddress().getHostAddress());
        return new ApiError(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, "Daybook has no transactions");
    }

    /** Returns the error for a topic that could not be looked up. Nothing has been stored in that case. */
    static ApiError ofLookup(Throwable failure) {
        if (failure instanceof StreamException.Invalid) {
            return new ApiError(Errors.INVALID_TOPIC_EXCEPTION, failure.getMessage());
        }
        return failure instanceof StreamException known
                ? new ApiError(notApplied(known), known.getMessage())
                : of(failure);
    }

    /** Returns the error for a batch that could not be converted or appended. */
    static ApiError of(Throwable failure) {
        if (failure instanceof StreamException.UnknownProducer) {
            // Every client retries this error; see ProducerOrder. UNKNOWN_PRODUCER_ID can be fatal.
            return new ApiError(
                    Errors.NOT_ENOUGH_REPLICAS,
                    "the partition does not know this producer; retry from the oldest unacknowledged batch");
        }
        if (failure instanceof StreamException known) {
            // librdkafka takes most other retriable errors as proof that the batch was not stored.
            Errors error = known.outcome() == Outcome.UNKNOWN ? Errors.REQUEST_TIMED_OUT : notApplied(known);
            return new ApiError(error, known.getMessage());
        }
        if (failure instanceof ApiException) {
            return new ApiError(Errors.forException(failure), failure.getMessage());
        }
        if (failure instanceof RejectedExecutionException) {
            return new ApiError(Errors.REQUEST_TIMED_OUT, "this proxy is shutting down; retry at another proxy");
        }
        LOG.error("a Produce request failed with an internal error", failure);
        return new ApiError(Errors.UNKNOWN_SERVER_ERROR, "internal error; see the log of the proxy");
    }

    private static Errors notApplied(StreamException failure) {
        return switch (failure.code()) {
            case NOT_FOUND, DELETED -> Errors.UNKNOWN_TOPIC_OR_PARTITION;
            case OWNED, OWNERSHIP_LOST, CLOSED -> Errors.NOT_LEADER_OR_FOLLOWER;
            case UNAVAILABLE, THROTTLED, LIMIT_EXCEEDED -> Errors.NOT_ENOUGH_REPLICAS;
            case TOO_LARGE -> Errors.MESSAGE_TOO_LARGE;
            case INVALID, SEALED, FENCE_REJECTED -> Errors.INVALID_RECORD;
            case SEQUENCE_GAP -> Errors.OUT_OF_ORDER_SEQUENCE_NUMBER;
            case PRODUCER_FENCED -> Errors.INVALID_PRODUCER_EPOCH;
            case DENIED -> Errors.TOPIC_AUTHORIZATION_FAILED;
            case UNAUTHENTICATED -> Errors.SASL_AUTHENTICATION_FAILED;
            // The stream's writer could not be opened, for example because the last segment is corrupt.
            default -> Errors.KAFKA_STORAGE_ERROR;
        };
    }
}
