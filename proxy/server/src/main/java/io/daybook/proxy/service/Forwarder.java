package io.daybook.proxy.service;

import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.WriterCommand;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Sends a request to the proxy that owns its stream.
 *
 * <p>A call fails with the owner's failure, or with Unavailable if the owner does not respond. In that case the outcome
 * is NOT_APPLIED only if the request was certainly not sent. Implementations are thread-safe.
 */
public interface Forwarder {

    /**
     * The destination and origin of a forwarded request.
     *
     * @param address the URL of the owner
     * @param name the name of the stream
     * @param id the id of the stream
     * @param hops how many proxies have forwarded the request, including this one
     * @param quotaName the quota name of the original client
     */
    record Route(String address, String name, StreamId id, int hops, String quotaName) {}

    /** Forwards {@link WriteOperations#append}. */
    CompletableFuture<AppendResult> append(Route route, List<LogRecord> records, AppendOptions options);

    /** Forwards {@link WriteOperations#tail}. */
    CompletableFuture<TailInfo> tail(Route route);

    /** Calls {@link ReadOperations#committedTail} at the owner. The default costs a write, and is as recent. */
    default CompletableFuture<TailInfo> committedTail(Route route) {
        return tail(route);
    }

    /** Forwards {@link WriteOperations#lastSequence}. */
    CompletableFuture<OptionalLong> lastSequence(Route route, long producer);

    /** Forwards {@link WriteOperations#resolve}. */
    CompletableFuture<OptionalLong> resolve(Route route, AppendAttempt attempt);

    /** Forwards {@link WriteOperations#fence}. */
    CompletableFuture<Long> fence(Route route, long fence);

    /** Forwards {@link WriteOperations#execute}. */
    CompletableFuture<Long> execute(Route route, WriterCommand command);

    /** Forwards {@link WriteOperations#seal}. */
    CompletableFuture<StreamInfo> seal(Route route);
}
