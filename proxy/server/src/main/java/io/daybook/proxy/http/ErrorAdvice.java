package io.daybook.proxy.http;

import io.daybook.base.exec.Futures;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamException;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * Rewrites error messages so that their advice refers to the fields and routes of the HTTP API. The original messages
 * come from lower layers, which know neither the HTTP API nor the names of producers. Codes and outcomes stay the same,
 * and other failures pass through unchanged.
 */
final class ErrorAdvice {
    private ErrorAdvice() {}

    /** Rewrites the failures of a cursor commit. */
    static <T> CompletableFuture<T> forCommit(CompletableFuture<T> commit) {
        return rewriteFailure(commit, failure -> {
            String message = String.valueOf(failure.getMessage());
            if (failure instanceof StreamException.Invalid invalid && invalid.isCursorRewind()) {
                return new StreamException.Invalid(withAdvice(message, "send \"rewind\":true to move it back"));
            }
            if (failure instanceof StreamException.CursorFenced) {
                return new StreamException.CursorFenced(
                        withAdvice(message, "stop that consumer, or send \"takeOver\":true to fence it"));
            }
            return failure;
        });
    }

    /** Rewrites the failure of a request whose {@code cursor} does not exist. */
    static <T> CompletableFuture<T> forCursor(CompletableFuture<T> request, String stream, String cursor) {
        return rewriteFailure(request, failure -> {
            if (failure instanceof StreamException.NotFound missing && missing.isCursor()) {
                String path =
                        "/v1/streams/" + PercentEncoding.encode(stream) + "/cursors/" + PercentEncoding.encode(cursor);
                return new StreamException.NotFound(
                        "stream %s has no cursor '%s'; create it with PUT %s and a body such as {\"offset\":0}"
                                .formatted(stream, cursor, path));
            }
            return failure;
        });
    }

    /**
     * Rewrites the failures of an append by the producer {@code name}. The original messages contain only the hash of
     * that name.
     */
    static <T> CompletableFuture<T> forProducer(CompletableFuture<T> append, String name, ProducerSequence sent) {
        return rewriteFailure(append, failure -> {
            String message = String.valueOf(failure.getMessage())
                    .replace("producer " + sent.producer(), "producer '" + name + "'");
            if (failure instanceof StreamException.SequenceGap gap) {
                return new StreamException.SequenceGap(
                        gap.expected(),
                        "producer '%s' sent sequence %d, but %d comes next; send that sequence first, or start a higher epoch at sequence 0"
                                .formatted(name, sent.sequence(), gap.expected()));
            }
            if (failure instanceof StreamException.UnknownProducer) {
                return new StreamException.UnknownProducer(message);
            }
            return failure instanceof StreamException.ProducerFenced
                    ? new StreamException.ProducerFenced(message)
                    : failure;
        });
    }

    /** Replaces the advice after the last semicolon. */
    private static String withAdvice(String message, String remedy) {
        int advice = message.lastIndexOf("; ");
        return (advice < 0 ? message : message.substring(0, advice)) + "; " + remedy;
    }

    private static <T> CompletableFuture<T> rewriteFailure(
            CompletableFuture<T> operation, UnaryOperator<Throwable> rewrite) {
        return operation.exceptionallyCompose(
                thrown -> CompletableFuture.failedFuture(rewrite.apply(Futures.cause(thrown))));
    }
}
