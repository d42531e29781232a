package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.StreamRequests;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.TxidRange;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/**
 * The operations on streams that need no owner. See {@link StreamService} for what all operations have in common.
 *
 * <p>A {@code nameVersion} makes a request safe to retry: see {@link Namespace#stream}. Without one, the request is
 * unconditional.
 */
public final class StreamOperations {
    private static final int CONFIGURE_ATTEMPTS_MAX = 20;
    private static final String DEFAULTS_QUEUE = "defaults";

    private final Namespace namespace;
    private final StreamRequests requests;
    private final Dispatcher dispatcher;
    private final SerialQueues updates;

    StreamOperations(ProxyComponents serving, Dispatcher dispatcher) {
        this.namespace = serving.namespace();
        this.requests = serving.streams();
        this.dispatcher = dispatcher;
        this.updates = new SerialQueues(serving.loop());
    }

    /**
     * Lists the names that start with {@code prefix} and sort after {@code after}; both can be empty.
     *
     * @param limit 1 to {@link ServiceLimits#NAMES_MAX}
     */
    public CompletableFuture<NamePage> list(Caller caller, String prefix, String after, long limit) {
        return dispatcher.run(caller, Action.LIST, prefix, cleanup -> {
            int pageSize = ServiceLimits.names(limit);
            return namespace
                    .list(prefix, after, pageSize)
                    .thenApply(names -> new NamePage(
                            names, names.size() == pageSize ? Optional.of(names.get(pageSize - 1)) : Optional.empty()));
        });
    }

    /**
     * Watches for streams being created, renamed or deleted.
     *
     * @param changed called soon after each change, and possibly spuriously; must not block
     * @return a future that never completes normally; cancel it to stop watching
     */
    public CompletableFuture<Void> watch(Caller caller, Runnable changed) {
        return dispatcher.run(caller, Action.WATCH, "", cleanup -> {
            AutoCloseable watch = namespace.watch(changed);
            cleanup.add(() -> stop(watch));
            return new CompletableFuture<>();
        });
    }

    private static void stop(AutoCloseable watch) {
        try {
            watch.close();
        } catch (Exception unexpected) {
            throw new IllegalStateException("cannot stop watching the namespace", unexpected);
        }
    }

    /** Creates a stream. Settings that are not set take the defaults of the namespace. */
    public CompletableFuture<StreamInfo> create(
            Caller caller, String name, StreamSettings settings, OptionalLong nameVersion) {
        return dispatcher.run(
                caller,
                Action.CREATE,
                name,
                cleanup -> withDefaults(settings, settings.describesNewStream())
                        .thenCompose(config -> namespace.createAtVersion(name, config, nameVersion))
                        .thenCompose(LogStream::describe));
    }

    private CompletableFuture<StreamConfig> withDefaults(StreamSettings settings, boolean complete) {
        return complete
                ? CompletableFuture.completedFuture(settings.applyTo(StreamConfig.DEFAULT))
                : namespace.defaults().thenApply(settings::applyTo);
    }

    /** Describes a stream, with its configuration and committed tail. */
    public CompletableFuture<StreamInfo> describe(Caller caller, StreamRef stream) {
        return dispatcher.runOn(caller, Action.INSPECT, stream, LogStream::describe);
    }

    /** Returns the first and the last transaction id of a stream. */
    public CompletableFuture<TxidRange> txids(Caller caller, StreamRef stream) {
        return dispatcher.runOn(caller, Action.DESCRIBE, stream, LogStream::txids);
    }

    /** Returns the id of a stream. Unlike {@link #describe}, this needs no bookies. */
    public CompletableFuture<StreamId> identify(Caller caller, StreamRef stream) {
        return dispatcher.run(
                caller, Action.DESCRIBE, stream, cleanup -> open(stream).thenApply(LogStream::id));
    }

    /** Changes the settings that are set in {@code changes}. Concurrent changes of other settings are preserved. */
    public CompletableFuture<StreamInfo> configure(Caller caller, StreamRef stream, StreamSettings changes) {
        return configure(caller, stream, new StreamSettings(), changes, OptionalLong.empty());
    }

    /**
     * Applies {@code changes} as a compare-and-set: the stream must currently have the settings that are set in
     * {@code expected}. Otherwise the request fails with Invalid, unless the stream already has the new settings.
     */
    public CompletableFuture<StreamInfo> configure(
            Caller caller,
            StreamRef stream,
            StreamSettings expected,
            StreamSettings changes,
            OptionalLong nameVersion) {
        UnaryOperator<StreamConfig> change = current -> {
            StreamConfig next = changes.applyTo(current);
            if (!next.equals(current) && !expected.applyTo(current).equals(current)) {
                throw new StreamException.Invalid(
                        "another request has changed the configuration of stream %s; read it again and retry"
                                .formatted(stream.name()));
            }
            return next;
        };
        return dispatcher.run(
                caller,
                Action.CONFIGURE,
                stream,
                cleanup -> open(stream).thenCompose(found -> {
                    LogStream guarded = namespace.stream(stream.name(), found.id(), nameVersion);
                    return updates.run(found.id().toString(), cleanup, () -> configure(guarded, change, 1));
                }));
    }

    /**
     * Applies {@code change}, and retries if another process has changed the configuration between the read and the
     * write.
     */
    private static CompletableFuture<StreamInfo> configure(
            LogStream stream, UnaryOperator<StreamConfig> change, int attempt) {
        return stream.configure(change).exceptionallyCompose(failure -> {
            if (!(Futures.cause(failure) instanceof StreamException.Invalid invalid && invalid.isConcurrentChange())) {
                return CompletableFuture.failedFuture(failure);
            }
            if (attempt == CONFIGURE_ATTEMPTS_MAX) {
                throw new StreamException.Unavailable(
                        Outcome.NOT_APPLIED,
                        "other requests keep changing the configuration of stream %s; retry later"
                                .formatted(stream.name()),
                        failure);
            }
            return configure(stream, change, attempt + 1);
        });
    }

    /** Returns the default configuration of new streams. */
    public CompletableFuture<StreamConfig> defaults(Caller caller) {
        return dispatcher.run(caller, Action.GET_DEFAULTS, "", cleanup -> namespace.defaults());
    }

    /**
     * Changes the default configuration of new streams, and returns it. Of two concurrent changes through different
     * proxies, one can overwrite the other.
     */
    public CompletableFuture<StreamConfig> setDefaults(Caller caller, StreamSettings changes) {
        return dispatcher.run(
                caller,
                Action.SET_DEFAULTS,
                "",
                cleanup -> updates.run(
                        DEFAULTS_QUEUE,
                        cleanup,
                        () -> withDefaults(changes, changes.isComplete())
                                .thenCompose(next -> namespace.setDefaults(next).thenApply(done -> next))));
    }

    /** Renames a stream. A request with an id also succeeds if the stream already has the name {@code next}. */
    public CompletableFuture<Void> rename(Caller caller, StreamRef stream, String next, OptionalLong nameVersion) {
        return dispatcher.run(caller, Action.RENAME, stream.name(), cleanup -> {
            caller.authorize(Action.RENAME_TO, next);
            return requests.rename(stream.name(), stream.idOrZero(), next, nameVersion);
        });
    }

    /** Deletes a stream, and returns its last description. A request with an id is idempotent. */
    public CompletableFuture<StreamInfo> delete(Caller caller, StreamRef stream) {
        return dispatcher.run(
                caller, Action.DELETE, stream.name(), cleanup -> requests.delete(stream.name(), stream.idOrZero()));
    }

    /**
     * Deletes the records before a position.
     *
     * @param fixedPositionOnly whether to reject a position that can move, such as the tail. The request then fails
     *     with ConditionFailed, which contains the resolved offset, so that the client can retry idempotently.
     * @param clientMillis the time on the client's clock, if {@code before} is a time that was computed from that clock
     */
    public CompletableFuture<StreamInfo> truncate(
            Caller caller,
            StreamRef stream,
            StartPosition before,
            boolean fixedPositionOnly,
            OptionalLong clientMillis) {
        return dispatcher.run(
                caller,
                Action.TRUNCATE,
                stream,
                cleanup ->
                        requests.truncate(stream.name(), stream.idOrZero(), before, fixedPositionOnly, clientMillis));
    }

    /** Requests key compaction up to the current tail, and does not wait for it. */
    public CompletableFuture<StreamInfo> requestCompaction(Caller caller, StreamRef stream) {
        return dispatcher.runOn(caller, Action.COMPACT, stream, LogStream::requestCompaction);
    }

    /** Marks a segment whose bookies are permanently gone as lost, so that the stream can be written again. */
    public CompletableFuture<StreamInfo> forceClose(Caller caller, StreamRef stream, long segment) {
        return dispatcher.runOn(caller, Action.FORCE_CLOSE, stream, found -> found.forceClose(segment));
    }

    /** Marks a segment as lost, unless it is lost already, and accepts that loss. */
    public CompletableFuture<StreamInfo> acceptLoss(Caller caller, StreamRef stream, long segment) {
        return dispatcher.runOn(caller, Action.FORCE_CLOSE, stream, found -> found.acceptLoss(segment));
    }

    /** Accepts the loss of all segments that are lost already. */
    public CompletableFuture<StreamInfo> acceptLosses(Caller caller, StreamRef stream) {
        return dispatcher.runOn(caller, Action.FORCE_CLOSE, stream, LogStream::acceptLosses);
    }

    private CompletableFuture<LogStream> open(StreamRef stream) {
        return requests.open(stream.name(), stream.idOrZero());
    }
}
