package io.daybook.proxy.wire;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.proto.Failure;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts between a {@link StreamException} and its gRPC form: a status with a message, and a trailer with details.
 */
public final class Failures {
    private static final Logger LOG = LoggerFactory.getLogger(Failures.class);
    private static final Metadata.Key<Failure> DETAIL =
            Metadata.Key.of("daybook-failure-bin", ProtoUtils.metadataMarshaller(Failure.getDefaultInstance()));
    private static final int RETRY_AFTER_MILLIS = 200;

    /**
     * The limit for a status message. Clients accept 8 KiB of trailers by default, a message can quote a request of any
     * size, and percent-encoding can triple its length.
     */
    private static final int MESSAGE_BYTES_MAX = 1_500;

    private Failures() {}

    // ---- from exceptions to gRPC statuses

    /** Returns the status that reports {@code thrown} to a client. Logs the failure if it is a bug. */
    public static StatusRuntimeException of(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        if (failure instanceof StatusRuntimeException converted) {
            return converted;
        }
        if (failure instanceof RejectedExecutionException) {
            return of(new StreamException.Unavailable(
                    Outcome.UNKNOWN, "this proxy is shutting down; retry at another proxy", failure));
        }
        if (!(failure instanceof StreamException known)) {
            LOG.error("a call failed", failure);
            return Status.INTERNAL
                    .withDescription("internal error in the proxy; see its log. An append may have been stored")
                    .asRuntimeException();
        }
        Metadata trailers = new Metadata();
        trailers.put(DETAIL, detail(known));
        return status(known.code())
                .withDescription(shorten(String.valueOf(known.getMessage())))
                .asRuntimeException(trailers);
    }

    /** Shortens a long message by removing its middle. The end is kept, because it usually says what to do. */
    private static String shorten(String message) {
        byte[] bytes = message.getBytes(StandardCharsets.UTF_8);
        if (bytes.length <= MESSAGE_BYTES_MAX) {
            return message;
        }
        int half = MESSAGE_BYTES_MAX / 2;
        return new String(bytes, 0, half, StandardCharsets.UTF_8) + " ... "
                + new String(bytes, bytes.length - half, half, StandardCharsets.UTF_8);
    }

    /**
     * Returns the status for a request whose stream was renamed.
     *
     * @param missing the failure that reports the stream as missing
     * @param name the current name of the stream
     */
    public static StatusRuntimeException renamed(StreamException missing, String name) {
        Metadata trailers = new Metadata();
        trailers.put(DETAIL, detail(missing).toBuilder().setRenamed(name).build());
        return status(missing.code())
                .withDescription("the stream was renamed to %s; retry the request with that name".formatted(name))
                .asRuntimeException(trailers);
    }

    private static Failure detail(StreamException known) {
        Failure.Builder detail = Failure.newBuilder()
                .setCode(known.code().name())
                .setNotApplied(known.outcome() == Outcome.NOT_APPLIED)
                .setWriterReplaced(known instanceof StreamException.FenceRejected rejected && rejected.writerReplaced())
                .setLossAccepted(known instanceof StreamException.SequenceGap gap && gap.lossAccepted())
                .setOwner(owner(known));
        boolean retriable =
                status(known.code()).getCode() == Status.Code.UNAVAILABLE || known instanceof StreamException.Throttled;
        if (retriable && !Redirects.isFinal(known)) {
            detail.setRetryAfterMs(RETRY_AFTER_MILLIS);
        }
        long actual = actual(known);
        if (actual >= 0) {
            detail.setActual(actual);
        }
        AppendAttempt attempt = known.attempt();
        if (attempt != null) {
            detail.setAttempt(Messages.of(attempt));
        }
        return detail.build();
    }

    /**
     * Converts the failure of a single request to a message that is sent in its response, so that the session can
     * continue.
     */
    public static Failure toMessage(Throwable thrown) {
        StatusRuntimeException status = of(thrown);
        Failure detail = detail(status);
        return (detail == null ? Failure.newBuilder().setCode("INTERNAL") : detail.toBuilder())
                .setMessage(String.valueOf(status.getStatus().getDescription()))
                .build();
    }

    private static String owner(StreamException failure) {
        StreamOwner owner = Redirects.owner(failure);
        return owner == null ? "" : owner.address();
    }

    /** Returns the offset, fence or sequence that a request conflicts with, or -1. */
    public static long actual(StreamException failure) {
        return switch (failure) {
            case StreamException.ConditionFailed known -> known.actual();
            case StreamException.OffsetTruncated known -> known.actual();
            case StreamException.OffsetBeyondTail known -> known.actual();
            case StreamException.FenceRejected known -> known.actual();
            case StreamException.SequenceGap known -> known.expected();
            default -> -1;
        };
    }

    /** Returns the gRPC status for a failure code. */
    public static Status status(StreamException.Code code) {
        return switch (code) {
            case NOT_FOUND, DELETED -> Status.NOT_FOUND;
            case ALREADY_EXISTS -> Status.ALREADY_EXISTS;
            case OWNERSHIP_LOST -> Status.ABORTED;
            case THROTTLED, LIMIT_EXCEEDED -> Status.RESOURCE_EXHAUSTED;
            case OWNED, CLOSED, UNAVAILABLE, READ_STALLED, INTERRUPTED -> Status.UNAVAILABLE;
            case INVALID, TOO_LARGE -> Status.INVALID_ARGUMENT;
            case OFFSET_TRUNCATED, OFFSET_BEYOND_TAIL -> Status.OUT_OF_RANGE;
            case CORRUPT, DATA_LOSS -> Status.DATA_LOSS;
            case UNSUPPORTED -> Status.UNIMPLEMENTED;
            case UNAUTHENTICATED -> Status.UNAUTHENTICATED;
            case DENIED -> Status.PERMISSION_DENIED;
            case SEALED,
                    CONDITION_FAILED,
                    TXID_OUT_OF_ORDER,
                    FENCE_REJECTED,
                    PRODUCER_FENCED,
                    UNKNOWN_PRODUCER,
                    SEQUENCE_GAP,
                    CURSOR_FENCED -> Status.FAILED_PRECONDITION;
        };
    }

    // ---- from gRPC statuses to exceptions

    /** Returns the append whose outcome {@code thrown} reports as unknown, or null. */
    public static @Nullable AppendAttempt attempt(Throwable thrown) {
        Failure detail = detail(thrown);
        return detail == null || !detail.hasAttempt() ? null : Messages.attempt(detail.getAttempt());
    }

    /** Returns the new name of the stream if {@code thrown} reports a rename, and otherwise the empty string. */
    public static String newName(Throwable thrown) {
        Failure detail = detail(thrown);
        return detail == null ? "" : detail.getRenamed();
    }

    private static @Nullable Failure detail(Throwable thrown) {
        Metadata trailers = Status.trailersFromThrowable(Futures.cause(thrown));
        return trailers == null ? null : trailers.get(DETAIL);
    }

    /**
     * Converts the failure of a gRPC call to an exception. A failure without a proxy's trailer, such as a network
     * error, becomes Unavailable with an unknown outcome.
     */
    public static StreamException from(Throwable thrown) {
        Throwable cause = Futures.cause(thrown);
        if (cause instanceof StreamException known) {
            return known;
        }
        Status status = Status.fromThrowable(cause);
        Failure detail = detail(cause);
        String description = status.getDescription() == null ? status.getCode().name() : status.getDescription();
        if (detail == null) {
            return new StreamException.Unavailable(Outcome.UNKNOWN, "the proxy did not respond: " + description, cause);
        }
        Outcome outcome = detail.getNotApplied() ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
        StreamOwner owner = detail.getOwner().isEmpty() ? null : new StreamOwner("", detail.getOwner(), 0);
        long actual = detail.getActual();
        StreamException.Code code;
        try {
            code = StreamException.Code.valueOf(detail.getCode());
        } catch (IllegalArgumentException unknownCode) {
            return new StreamException.Unsupported(description, cause);
        }
        return switch (code) {
            case OWNERSHIP_LOST -> new StreamException.OwnershipLost(outcome, owner, description);
            case OWNED ->
                owner == null
                        ? new StreamException.Unavailable(outcome, description, cause)
                        : new StreamException.Owned(owner, description);
            case NOT_FOUND -> new StreamException.NotFound(description);
            case ALREADY_EXISTS -> new StreamException.AlreadyExists(description);
            case DELETED -> new StreamException.Deleted(outcome, description);
            case SEALED -> new StreamException.SealedStream(outcome, description);
            case CLOSED, UNAVAILABLE, INTERRUPTED ->
                new StreamException.Unavailable(outcome, description, cause, detail.getRetryAfterMs() == 0);
            case INVALID -> new StreamException.Invalid(description);
            case TOO_LARGE -> new StreamException.TooLarge(description);
            case THROTTLED -> new StreamException.Throttled(description);
            case CONDITION_FAILED -> new StreamException.ConditionFailed(actual, description);
            case TXID_OUT_OF_ORDER -> new StreamException.TxidOutOfOrder(description);
            case LIMIT_EXCEEDED -> new StreamException.LimitExceeded(description);
            case OFFSET_TRUNCATED -> new StreamException.OffsetTruncated(actual, description);
            case OFFSET_BEYOND_TAIL -> new StreamException.OffsetBeyondTail(actual, description);
            case CORRUPT -> new StreamException.Corrupt(description, cause);
            case DATA_LOSS -> new StreamException.DataLost(description);
            case READ_STALLED -> new StreamException.ReadStalled(description, cause);
            case UNSUPPORTED -> new StreamException.Unsupported(description, cause);
            case FENCE_REJECTED -> new StreamException.FenceRejected(actual, description, detail.getWriterReplaced());
            case PRODUCER_FENCED -> new StreamException.ProducerFenced(description);
            case UNKNOWN_PRODUCER -> new StreamException.UnknownProducer(description);
            case SEQUENCE_GAP -> new StreamException.SequenceGap(actual, description, detail.getLossAccepted());
            case CURSOR_FENCED -> new StreamException.CursorFenced(description);
            case UNAUTHENTICATED -> new StreamException.Unauthenticated(outcome, description);
            case DENIED -> new StreamException.Denied(outcome, description);
        };
    }
}
