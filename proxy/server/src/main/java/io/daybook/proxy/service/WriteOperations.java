package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.Elections;
import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.StreamRequests;
import io.daybook.proxy.owned.Takeover;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.MissingStream;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.WriterCommand;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The operations that only the owner of a stream can serve. If the stream has no owner, a proxy first takes ownership.
 * See {@link StreamService} for what all operations have in common.
 */
public final class WriteOperations {
    private final OwnedStreams owned;
    private final StreamRequests requests;
    private final Dispatcher dispatcher;
    private final OwnerRouter router;
    private final Forwarder forwarder;
    private final Elections elections;

    WriteOperations(ProxyComponents serving, Dispatcher dispatcher, OwnerRouter router, Forwarder forwarder) {
        this.owned = serving.owned();
        this.requests = serving.streams();
        this.dispatcher = dispatcher;
        this.router = router;
        this.forwarder = forwarder;
        this.elections = serving.namespace().elections();
    }

    /** Appends all records or none. Fails with Invalid if there are no records. */
    public CompletableFuture<Appended> append(
            Caller caller, StreamRef stream, List<LogRecord> records, AppendOptions requested) {
        AppendOptions options = markIfByName(stream, requested);
        return dispatcher.run(caller, Action.APPEND, stream, cleanup -> {
            check(caller, stream, records, options);
            CompletableFuture<Appended> appended = router.route(
                    caller,
                    stream,
                    Appends.bytes(records),
                    options.producer() != null,
                    target -> owned.append(target, records, options)
                            .thenApply(result -> new Appended(new StreamId(target.id()), result)),
                    route -> forwarder
                            .append(route, records, options)
                            .thenApply(result -> new Appended(route.id(), result)));
            return stream.id().isEmpty() ? MissingStream.forAppend(appended) : appended;
        });
    }

    /**
     * Opens a session whose appends are stored in order; after the first failure, none is stored. If another proxy owns
     * the stream, the appends fail with Owned and its address, so that the client can connect to the owner.
     *
     * @param unreachable the URL of a proxy that the client cannot reach. If that proxy owns the stream, the session is
     *     forwarded to it.
     * @throws StreamException.Denied if the caller may not append to the stream
     */
    public Appends openSession(Caller caller, StreamRef stream, Optional<String> unreachable) {
        return checked(caller, stream, owned.openSession(authorizeSession(caller, stream, unreachable), caller.hops()));
    }

    /**
     * Opens a session as {@link #openSession} does, with the back-pressure of {@link OwnedStreams#openPacedSession}.
     *
     * @throws StreamException.Denied if the caller may not append to the stream
     */
    public Appends openPacedSession(
            Caller caller, StreamRef stream, boolean followsOwner, Consumer<Duration> pause, BooleanSupplier exempt) {
        return checked(
                caller,
                stream,
                owned.openPacedSession(
                        authorizeSession(caller, stream, Optional.empty()), followsOwner, pause, exempt));
    }

    private static Target authorizeSession(Caller caller, StreamRef stream, Optional<String> unreachable) {
        caller.authorize(Action.APPEND, stream.name());
        return new Target(stream.name(), stream.idOrZero(), unreachable.orElse(""))
                .presumingAlive()
                .withCaller(caller.quotaName());
    }

    private Appends checked(Caller caller, StreamRef stream, Appends ordered) {
        return new Appends() {
            /** Throws Invalid if there are no records, or Denied, after which the adapter must not submit further appends. */
            @Override
            public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
                check(caller, stream, records, options);
                CompletableFuture<AppendResult> appended = ordered.append(records, markIfByName(stream, options));
                return stream.id().isEmpty()
                        ? MissingStream.forAppend(appended)
                        : dispatcher.reportRename(stream, appended);
            }

            @Override
            public void close() {
                ordered.close();
            }
        };
    }

    /** Marks a leader's request without a stream id. Only the owner knows whether that leader is exclusive, and needs one. */
    private static AppendOptions markIfByName(StreamRef stream, AppendOptions options) {
        return options.proxied().leader() && stream.id().isEmpty()
                ? options.withProxied(options.proxied().withByName(true))
                : options;
    }

    private static void check(Caller caller, StreamRef stream, List<LogRecord> records, AppendOptions options) {
        // A high fencing token or txid makes the stream reject the appends of other writers.
        if (options.fence() != AppendOptions.NO_FENCE || options.proxied().leader() || Appends.hasTxids(records)) {
            caller.authorize(Action.FENCE, stream.name());
        }
        if (records.isEmpty()) {
            throw new StreamException.Invalid("the request contains no records; send at least one");
        }
    }

    /** Returns the end of a stream. Every append that was acknowledged before the call is before that offset. */
    public CompletableFuture<TailInfo> tail(Caller caller, StreamRef stream) {
        return queryOwner(caller, Action.TAIL, stream, this::localTail, forwarder::tail);
    }

    private <T> CompletableFuture<T> queryOwner(
            Caller caller,
            Action action,
            StreamRef stream,
            Function<Target, CompletableFuture<T>> local,
            Function<Forwarder.Route, CompletableFuture<T>> remote) {
        return dispatcher.run(caller, action, stream, cleanup -> router.route(caller, stream, 0, true, local, remote));
    }

    /**
     * Returns the calls with which {@link EndOffsets} queries the owners of streams. Several clients share each call,
     * and their permissions have already been checked, so the calls are unrestricted.
     */
    EndOffsets.Owners owners() {
        Caller shared = Caller.unrestricted("end-offsets");
        return new EndOffsets.Owners() {
            @Override
            public CompletableFuture<Long> barrier(StreamInfo stream) {
                return tail(shared, StreamRef.of(stream.name(), stream.id())).thenApply(TailInfo::tail);
            }

            @Override
            public CompletableFuture<Long> acknowledged(StreamInfo stream, StreamOwner owner) {
                Forwarder.Route route =
                        new Forwarder.Route(owner.address(), stream.name(), stream.id(), 1, shared.quotaName());
                return dispatcher.run(
                        shared,
                        Action.TAIL,
                        StreamRef.of(stream.name(), stream.id()),
                        cleanup -> owned.whileRegistered(owner.address(), forwarder.committedTail(route))
                                .thenApply(TailInfo::tail));
            }
        };
    }

    private CompletableFuture<TailInfo> localTail(Target target) {
        return owned.barrier(target)
                .thenApply(tail -> new TailInfo(tail, OptionalLong.empty(), false))
                .exceptionallyCompose(Futures.on(
                        StreamException.SealedStream.class,
                        refusal -> ReadOperations.committedTail(requests.open(target.name(), target.id()))));
    }

    /**
     * Returns the sequence number of a producer's last stored append, or nothing if the stream does not know the
     * producer.
     *
     * @param producer the producer's number; {@link ProducerSequence#idOf} converts a name
     */
    public CompletableFuture<OptionalLong> lastSequence(Caller caller, StreamRef stream, long producer) {
        return queryOwner(
                caller,
                Action.LAST_SEQUENCE,
                stream,
                target -> owned.lastSequence(target, producer)
                        .thenApply(last -> last < 0 ? OptionalLong.empty() : OptionalLong.of(last)),
                route -> forwarder.lastSequence(route, producer));
    }

    /** Returns the first offset of an append whose outcome was unknown, or nothing if it will never be stored. */
    public CompletableFuture<OptionalLong> resolve(Caller caller, StreamRef stream, AppendAttempt attempt) {
        return queryOwner(
                caller,
                Action.RESOLVE_APPEND,
                stream,
                target -> owned.resolve(target, attempt)
                        .thenApply(stored -> stored.isPresent()
                                ? OptionalLong.of(stored.get().firstOffset())
                                : OptionalLong.empty()),
                route -> forwarder.resolve(route, attempt));
    }

    /** Raises the fence of a stream, and returns its tail. Later appends with a lower fence are refused. */
    public CompletableFuture<Long> fence(Caller caller, StreamRef stream, long fence) {
        return dispatcher.run(caller, Action.FENCE, stream, cleanup -> {
            if (fence < 0) {
                throw new StreamException.Invalid("a fence must be 0 to 2^63 - 1");
            }
            return router.route(
                    caller, stream, 0, target -> owned.fence(target, fence), route -> forwarder.fence(route, fence));
        });
    }

    /**
     * Fences the current writer, and makes the caller the stream's <em>leader</em> until another writer replaces it.
     *
     * @param expectedEpoch the stream's epoch; otherwise the request fails with ConditionFailed and that epoch
     */
    public CompletableFuture<Takeover> takeOver(Caller caller, StreamRef stream, long expectedEpoch) {
        return dispatcher.run(
                caller,
                Action.TAKE_OVER,
                stream,
                cleanup -> owned.takeOver(new Target(stream.name(), stream.idOrZero(), ""), expectedEpoch));
    }

    /** Executes a command and returns the tail. Fails if its fencing token is outdated or its writer was replaced. */
    public CompletableFuture<Long> execute(Caller caller, StreamRef stream, WriterCommand requested) {
        WriterCommand command = requested.withGuard(markIfByName(stream, requested.guard()));
        Action action = switch (command.kind()) {
            case BARRIER, RESIGN -> Action.FENCE;
            case TRUNCATE -> Action.TRUNCATE;
            case SEAL -> Action.SEAL;
            case SET_PROPERTY -> Action.CONFIGURE;
        };
        boolean leader = command.guard().proxied().leader();
        return dispatcher.run(caller, action, stream, cleanup -> {
            if (command.kind() == WriterCommand.Kind.SET_PROPERTY && !leader) {
                throw new StreamException.Invalid(
                        "only the leader of stream %s can set a property through a proxy's writer; become the leader, or configure the stream"
                                .formatted(stream.name()));
            }
            if (command.kind() == WriterCommand.Kind.RESIGN
                    && leader
                    && stream.id().isPresent()
                    && caller.hops() == 0) {
                return identify(stream).thenCompose(found -> resign(caller, found, command));
            }
            return action == Action.FENCE
                    ? route(caller, stream, command)
                    : identify(stream).thenCompose(found -> route(caller, found, command));
        });
    }

    /** Ends a leadership, and then releases its lease, also if the leader had been replaced or the outcome is unknown. */
    private CompletableFuture<Long> resign(Caller caller, StreamRef stream, WriterCommand command) {
        CompletableFuture<Long> resigned = route(caller, stream, command);
        return resigned.handle((tail, failure) -> true)
                .thenCompose(ended -> elections.release(
                        stream.id().orElseThrow(), command.guard().proxied().writerEpoch()))
                // A lease that cannot be released expires.
                .handle((released, failure) -> true)
                .thenCompose(ended -> resigned);
    }

    /** Looks a name up, since a rename fences only open segments: a writer without one may have an outdated name. */
    CompletableFuture<StreamRef> identify(StreamRef stream) {
        return owned.identify(new Target(stream.name(), stream.idOrZero(), ""), 0)
                .thenApply(found -> StreamRef.of(found.name(), new StreamId(found.id())));
    }

    private CompletableFuture<Long> route(Caller caller, StreamRef stream, WriterCommand command) {
        return router.route(
                caller,
                stream,
                0,
                target -> owned.execute(target, command),
                route -> forwarder.execute(route, command));
    }

    /** Truncates as {@link StreamOperations#truncate} does, unless the fence of {@code guard} is outdated. */
    public CompletableFuture<StreamInfo> truncate(
            Caller caller,
            StreamRef stream,
            StartPosition before,
            boolean fixedPositionOnly,
            OptionalLong clientMillis,
            AppendOptions guard) {
        return dispatcher.runOn(
                caller,
                Action.TRUNCATE,
                stream,
                found -> StreamRequests.truncationOffset(found, before, fixedPositionOnly, clientMillis)
                        .thenCompose(offset -> executeAndDescribe(
                                caller, found, new WriterCommand(WriterCommand.Kind.TRUNCATE, offset, guard))));
    }

    /** Seals a stream permanently unless the fence of {@code guard} is outdated, and describes it. */
    public CompletableFuture<StreamInfo> seal(Caller caller, StreamRef stream, AppendOptions guard) {
        return dispatcher.runOn(
                caller,
                Action.SEAL,
                stream,
                found -> executeAndDescribe(caller, found, WriterCommand.of(WriterCommand.Kind.SEAL, guard)));
    }

    private CompletableFuture<StreamInfo> executeAndDescribe(Caller caller, LogStream stream, WriterCommand command) {
        return route(caller, StreamRef.of(stream.name(), stream.id()), command).thenCompose(tail -> stream.describe());
    }

    /** Seals a stream permanently, and describes it. */
    public CompletableFuture<StreamInfo> seal(Caller caller, StreamRef stream) {
        return dispatcher.run(
                caller,
                Action.SEAL,
                stream,
                cleanup -> identify(stream)
                        .thenCompose(found -> router.route(caller, found, 0, owned::sealAndDescribe, forwarder::seal)));
    }
}
