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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Failures of streams as gRPC has them: a status with a sentence, and a trailer with what programs want to know. */
public final class Failures {
    private static final Logger LOG = LoggerFactory.getLogger(Failures.class);
    private static final Metadata.Key<Failure> DETAIL =
            Metadata.Key.of("daybook-failure-bin", ProtoUtils.metadataMarshaller(Failure.getDefaultInstance()));
    private static final int RETRY_MILLIS = 200;

    private Failures() {}

    // ---- to clients

    /** What a call fails with because of {@code thrown}. */
    public static StatusRuntimeException of(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        if (failure instanceof StatusRuntimeException ready) {
            return ready;
        }
        if (!(failure instanceof StreamException known)) {
            LOG.error("a call failed", failure);
            return Status.INTERNAL
                    .withDescription("the proxy has failed, and its log says why; an append may be in the stream")
                    .asRuntimeException();
        }
        Metadata trailers = new Metadata();
        trailers.put(DETAIL, detail(known));
        return status(known.code()).withDescription(known.getMessage()).asRuntimeException(trailers);
    }

    /** {@code known}, which says that a stream is not there under the name that was asked for, with the one that it has now. */
    public static StatusRuntimeException renamed(StreamException known, String name) {
        Metadata trailers = new Metadata();
        trailers.put(DETAIL, detail(known).toBuilder().setRenamed(name).build());
        return status(known.code())
                .withDescription("the stream has another name now: %s; ask for that".formatted(name))
                .asRuntimeException(trailers);
    }

    private static Failure detail(StreamException known) {
        Failure.Builder detail = Failure.newBuilder()
                .setCode(known.code().name())
                .setNotApplied(known.outcome() == Outcome.NOT_APPLIED)
                .setOwner(owner(known));
        if (status(known.code()).getCode() == Status.Code.UNAVAILABLE || known instanceof StreamException.Throttled) {
            detail.setRetryAfterMs(RETRY_MILLIS);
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

    /** What one request of several is answered because of {@code thrown}, while the call goes on. */
    public static Failure inPlace(Throwable thrown) {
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

    /** What stands in the way, or −1. */
    public static long actual(StreamException failure) {
        if (failure instanceof StreamException.ConditionFailed known) {
            return known.actual();
        } else if (failure instanceof StreamException.OffsetTruncated known) {
            return known.actual();
        } else if (failure instanceof StreamException.OffsetBeyondTail known) {
            return known.actual();
        } else if (failure instanceof StreamException.FenceRejected known) {
            return known.actual();
        }
        return failure instanceof StreamException.SequenceGap known ? known.expected() : -1;
    }

    /** The status of the stream protocol for each reason. */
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

    // ---- from servers

    /** The append of which {@code thrown} does not know whether it is stored; null if it says nothing of the kind. */
    public static @Nullable AppendAttempt attempt(Throwable thrown) {
        Failure detail = detail(thrown);
        return detail == null || !detail.hasAttempt() ? null : Messages.attempt(detail.getAttempt());
    }

    /** What the stream is called now that was asked for under another name; an empty word if {@code thrown} says nothing of the kind. */
    public static String newName(Throwable thrown) {
        Failure detail = detail(thrown);
        return detail == null ? "" : detail.getRenamed();
    }

    private static @Nullable Failure detail(Throwable thrown) {
        Metadata trailers = Status.trailersFromThrowable(Futures.cause(thrown));
        return trailers == null ? null : trailers.get(DETAIL);
    }

    /** What {@code thrown} says; Unavailable, with an unknown outcome, if no proxy of ours has answered. */
    public static StreamException from(Throwable thrown) {
        Throwable cause = Futures.cause(thrown);
        if (cause instanceof StreamException known) {
            return known;
        }
        Status status = Status.fromThrowable(cause);
        Failure detail = detail(cause);
        String said = status.getDescription() == null ? status.getCode().name() : status.getDescription();
        if (detail == null) {
            return new StreamException.Unavailable(Outcome.UNKNOWN, "the proxy does not answer: " + said, cause);
        }
        Outcome outcome = detail.getNotApplied() ? Outcome.NOT_APPLIED : Outcome.UNKNOWN;
        StreamOwner owner = detail.getOwner().isEmpty() ? null : new StreamOwner("", detail.getOwner(), 0);
        long actual = detail.getActual();
        StreamException.Code code;
        try {
            code = StreamException.Code.valueOf(detail.getCode());
        } catch (IllegalArgumentException later) {
            return new StreamException.Unsupported(said, cause);
        }
        return switch (code) {
            case OWNERSHIP_LOST -> new StreamException.OwnershipLost(outcome, owner, said);
            case OWNED ->
                owner == null
                        ? new StreamException.Unavailable(outcome, said, cause)
                        : new StreamException.Owned(owner, said);
            case NOT_FOUND -> new StreamException.NotFound(said);
            case ALREADY_EXISTS -> new StreamException.AlreadyExists(said);
            case DELETED -> new StreamException.Deleted(outcome, said);
            case SEALED -> new StreamException.SealedStream(outcome, said);
            case CLOSED, UNAVAILABLE, INTERRUPTED -> new StreamException.Unavailable(outcome, said, cause);
            case INVALID -> new StreamException.Invalid(said);
            case TOO_LARGE -> new StreamException.TooLarge(said);
            case THROTTLED -> new StreamException.Throttled(said);
            case CONDITION_FAILED -> new StreamException.ConditionFailed(actual, said);
            case TXID_OUT_OF_ORDER -> new StreamException.TxidOutOfOrder(said);
            case LIMIT_EXCEEDED -> new StreamException.LimitExceeded(said);
            case OFFSET_TRUNCATED -> new StreamException.OffsetTruncated(actual, said);
            case OFFSET_BEYOND_TAIL -> new StreamException.OffsetBeyondTail(actual, said);
            case CORRUPT -> new StreamException.Corrupt(said, cause);
            case DATA_LOSS -> new StreamException.DataLost(said);
            case READ_STALLED -> new StreamException.ReadStalled(said, cause);
            case UNSUPPORTED -> new StreamException.Unsupported(said, cause);
            case FENCE_REJECTED -> new StreamException.FenceRejected(actual, said);
            case PRODUCER_FENCED -> new StreamException.ProducerFenced(said);
            case UNKNOWN_PRODUCER -> new StreamException.UnknownProducer(said);
            case SEQUENCE_GAP -> new StreamException.SequenceGap(actual, said);
            case CURSOR_FENCED -> new StreamException.CursorFenced(said);
            case UNAUTHENTICATED -> new StreamException.Unauthenticated(outcome, said);
            case DENIED -> new StreamException.Denied(outcome, said);
        };
    }
}
