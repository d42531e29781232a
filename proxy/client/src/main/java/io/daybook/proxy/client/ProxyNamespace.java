package io.daybook.proxy.client;

import io.daybook.base.exec.Closing;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.net.NettyVersion;
import io.daybook.base.seam.HostPort;
import io.daybook.base.time.SystemClock;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.ResolvingNamespace;
import io.daybook.namespace.StreamName;
import io.daybook.proxy.proto.AdminGrpc.AdminStub;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.CreateRequest;
import io.daybook.proxy.proto.DefaultsRequest;
import io.daybook.proxy.proto.ListRequest;
import io.daybook.proxy.proto.ListResponse;
import io.daybook.proxy.proto.Stream;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LeaderSession;
import io.daybook.stream.LogStream;
import io.daybook.stream.MissingStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.memory.ClientMemory;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The streams of a cluster, reached through its proxies. Several writers may append to one stream concurrently; the
 * proxy that owns the stream orders their records.
 *
 * <p>Thread safety: all public methods may be called from any thread. The writers, readers, cursors and handles of a
 * stream run on that stream's loop. Calls by name start and complete on the main loop.
 */
public final class ProxyNamespace extends ResolvingNamespace {
    /** The prefix of URIs that name proxies. */
    public static final String SCHEME = "daybook:";

    private static final Logger LOG = LoggerFactory.getLogger(ProxyNamespace.class);
    private static final int PAGE_NAMES_MAX = 1_000;
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final ProxyPools pools;
    // The pool and the loop for calls by name.
    private final ProxyPool pool;
    private final ProxyClientLoop loop;
    private final Closing closing;
    private final ClientMemory memory = ClientMemory.ofHeap();
    private final Map<ProxyPool, OpenHandles> handles;
    // Confined to the main loop.
    private final Set<ProxyWatch> watches = new HashSet<>();
    private volatile boolean closed;

    private ProxyNamespace(ProxyPools pools) {
        IdleProducers idleProducers = new IdleProducers();
        this.pools = pools;
        this.handles = pools.all().stream()
                .collect(Collectors.toUnmodifiableMap(
                        each -> each, each -> new OpenHandles(each, idleProducers, memory)));
        this.pool = pools.main();
        this.loop = pool.loop();
        this.closing = new Closing("a proxy client", List.of(this::closeHandles, pools::close));
    }

    /** Connects in plaintext and without a token. Applications use {@code Daybook.connectAsync}. */
    public static CompletableFuture<ProxyNamespace> connect(String uri) {
        return connect(uri, ProxyClientConfig.DEFAULT).thenApply(ProxyNamespace.class::cast);
    }

    /**
     * Connects to proxies. Fails with Unavailable, leaving nothing open, if none of them responds.
     *
     * @param uri such as {@code daybook://10.0.0.7:3180,10.0.0.8:3180}
     * @throws IllegalArgumentException if {@code uri} is malformed
     */
    public static CompletableFuture<Namespace> connect(String uri, ProxyClientConfig config) {
        List<HostPort> addresses = parse(uri);
        NettyVersion.check();
        return new ProxyNamespace(new ProxyPools(addresses, config, SystemClock.INSTANCE)).probe();
    }

    /** Checks that a proxy responds, by reading the default stream configuration. That call needs no permission. */
    private CompletableFuture<Namespace> probe() {
        Promise<Namespace> connected = loop.call(
                () -> RetriedCall.<Config>probe(
                                pool,
                                (proxy, response) ->
                                        proxy.admin().defaults(DefaultsRequest.getDefaultInstance(), response))
                        .thenApply(defaults -> this),
                Namespace::close);
        connected.whenComplete((namespace, failure) -> {
            if (failure != null) {
                close();
            }
        });
        return connected;
    }

    private static List<HostPort> parse(String uri) {
        String prefix = SCHEME + "//";
        String list = uri.regionMatches(true, 0, prefix, 0, prefix.length()) ? uri.substring(prefix.length()) : "";
        List<HostPort> addresses = new ArrayList<>();
        for (String item : list.split(",", -1)) {
            String address = item.endsWith("/") ? item.substring(0, item.length() - 1) : item;
            if (!HostPort.isInUrl(address)) {
                throw new IllegalArgumentException(
                        "'%s' does not name proxies; write daybook://host:port, without a path or parameters: a proxy serves the namespace that it was started with"
                                .formatted(uri));
            }
            addresses.add(HostPort.parse(address));
        }
        return addresses;
    }

    /** Returns the thread on which the futures of calls by name complete. */
    public Executor loop() {
        return loop;
    }

    /** Returns the thread on which the futures of a stream's writers, readers and cursors complete. */
    public Executor loop(StreamId stream) {
        return pools.of(stream).loop();
    }

    @Override
    public ClientMemory memory() {
        return memory;
    }

    @Override
    public Metrics metrics() {
        return pools.metrics();
    }

    private <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> operation) {
        return call(pool, operation, discard -> {});
    }

    /** Starts {@code operation} on the loop of {@code stream}, unless this client is closed. */
    <T> CompletableFuture<T> call(StreamId stream, Supplier<CompletableFuture<T>> operation) {
        return call(pools.of(stream), operation, discard -> {});
    }

    private <T> CompletableFuture<T> call(
            ProxyPool caller, Supplier<CompletableFuture<T>> operation, Consumer<T> discard) {
        return closed
                ? CompletableFuture.failedFuture(ProxyClientLoop.closedFailure(Outcome.NOT_APPLIED))
                : caller.loop().call(operation, discard);
    }

    /**
     * Opens a writer, reader or cursor on the loop of {@code stream}. The result completes on the loop of
     * {@code caller}.
     */
    private <T> CompletableFuture<T> openHandle(
            ProxyPool caller, StreamId stream, Function<OpenHandles, CompletableFuture<T>> open) {
        ProxyPool owner = pools.of(stream);
        return caller.loop().adopt(owner.loop().<T>submit(result -> {
            checkOpen();
            result.follow(open.apply(handlesOf(owner)));
        }));
    }

    private OpenHandles handlesOf(ProxyPool owner) {
        return Objects.requireNonNull(handles.get(owner));
    }

    private <T> CompletableFuture<T> admin(BiConsumer<AdminStub, StreamObserver<T>> request) {
        return RetriedCall.send(pool, (proxy, response) -> request.accept(proxy.admin(), response));
    }

    private CompletableFuture<Stream> lookUp(String name, boolean idOnly) {
        StreamRequest request = StreamRequest.newBuilder()
                .setStream(new StreamName(name).value())
                .setIdOnly(idOnly)
                .build();
        return admin((admin, response) -> admin.describe(request, response));
    }

    private CompletableFuture<StreamInfo> info(String name) {
        return lookUp(name, false).thenApply(Messages::info);
    }

    private StreamCalls calls(Stream found) {
        StreamId id = new StreamId(found.getId());
        return new StreamCalls(pools.of(id), id, found.getName());
    }

    private LogStream handle(Stream found) {
        return new ProxyStream(this, found.getName(), calls(found));
    }

    /** Resolves the name once, so that every retry of {@code operation} refers to the same stream. */
    @Override
    protected <T> CompletableFuture<T> withStream(String name, Function<LogStream, CompletableFuture<T>> operation) {
        checkNotNull(name);
        return call(() -> lookUp(name, true).thenApply(this::handle).thenCompose(operation));
    }

    @Override
    public CompletableFuture<LogStream> create(String name, StreamConfig config) {
        Objects.requireNonNull(config, "config must not be null");
        return create(name, CreateRequest.newBuilder().setConfig(Messages.of(config)));
    }

    @Override
    public CompletableFuture<LogStream> create(String name) {
        return create(name, CreateRequest.newBuilder());
    }

    private CompletableFuture<LogStream> create(String name, CreateRequest.Builder builder) {
        checkNotNull(name);
        return call(() -> {
            CreateRequest request =
                    builder.setStream(new StreamName(name).value()).build();
            return new RetriedChange<Stream>(pool, failure -> false)
                    .sendAtNameVersion(version -> (proxy, response) -> proxy.admin()
                            .create(request.toBuilder().setNameVersion(version).build(), response))
                    .thenApply(created -> {
                        requireApplied(request.getConfig(), created.getConfig(), "stream " + name + " was created");
                        return handle(created);
                    });
        });
    }

    /** Fails if a proxy of an earlier release has ignored a setting that it does not know. */
    static void requireApplied(Config requested, Config applied, String change) {
        if (requested.getProperties().getValuesCount() > 0 && !applied.hasProperties()) {
            throw new StreamException.Unsupported(
                    change + " without properties, because the proxy does not support them; upgrade the proxy", null);
        }
        if (requested.hasCompaction()
                && !applied.hasCompaction()
                && !requested.getCompaction().equals(Messages.of(CompactionPolicy.OFF))) {
            throw new StreamException.Unsupported(
                    change + " without compaction, because the proxy does not support it; upgrade the proxy", null);
        }
        if (requested.hasArchive()
                && !applied.hasArchive()
                && !requested.getArchive().equals(Messages.of(ArchivePolicy.OFF))) {
            throw new StreamException.Unsupported(
                    change + " without archiving, because the proxy does not support it; upgrade the proxy", null);
        }
        if (Messages.policy(requested.getArchive()).exposureMax() != null
                && !applied.getArchive().hasExposureMax()) {
            throw new StreamException.Unsupported(
                    change + " without a maximum exposure, because the proxy does not support it; upgrade the proxy",
                    null);
        }
        if (requested.getEventTimes() && !applied.hasEventTimes()) {
            throw new StreamException.Unsupported(
                    change + " without event times, because the proxy does not support them; upgrade the proxy", null);
        }
    }

    @Override
    public CompletableFuture<LogStream> open(String name) {
        checkNotNull(name);
        return call(() -> lookUp(name, true).thenApply(this::handle));
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix) {
        return list(prefix, "", Integer.MAX_VALUE);
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix, String after, int limit) {
        Objects.requireNonNull(prefix, "prefix must not be null; an empty one lists all streams");
        Objects.requireNonNull(after, "after must not be null; an empty one starts at the first name");
        if (limit < 1) {
            return CompletableFuture.failedFuture(
                    new StreamException.Invalid("a page has 1 name or more, not %d".formatted(limit)));
        }
        return call(() -> listPages(prefix, after, limit, new ArrayList<>()));
    }

    private CompletableFuture<List<String>> listPages(String prefix, String after, int limit, List<String> names) {
        ListRequest request = ListRequest.newBuilder()
                .setPrefix(prefix)
                .setAfter(after)
                .setLimit(Math.min(limit - names.size(), PAGE_NAMES_MAX))
                .build();
        return this.<ListResponse>admin((admin, response) -> admin.list(request, response))
                .thenCompose(page -> {
                    names.addAll(page.getStreamsList());
                    return page.getStreamsCount() < request.getLimit() || names.size() >= limit
                            ? CompletableFuture.completedFuture(List.copyOf(names))
                            : listPages(prefix, names.getLast(), limit, names);
                });
    }

    @Override
    public AutoCloseable watch(Runnable changed) {
        ProxyWatch watch =
                new ProxyWatch(pool, Objects.requireNonNull(changed, "changed must not be null"), watches::remove);
        loop.post(() -> {
            if (!closed) {
                watches.add(watch);
                watch.connect();
            }
        });
        return watch;
    }

    @Override
    public CompletableFuture<StreamInfo> describe(String name) {
        checkNotNull(name);
        return call(() -> info(name));
    }

    @Override
    public CompletableFuture<StreamConfig> defaults() {
        return call(() -> this.<Config>admin(
                        (admin, response) -> admin.defaults(DefaultsRequest.getDefaultInstance(), response))
                .thenApply(Messages::config));
    }

    @Override
    public CompletableFuture<Void> setDefaults(StreamConfig next) {
        Config request = Messages.of(Objects.requireNonNull(next, "the configuration must not be null"));
        return call(() -> RetriedCall.<Config>overwrite(
                        pool, (proxy, response) -> proxy.admin().setDefaults(request, response))
                .thenAccept(applied -> requireApplied(request, applied, "the defaults were set")));
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String name, String cursor, CursorOptions options) {
        checkNotNull(name);
        return openCursor(pool, () -> lookUp(name, true).thenApply(this::calls), cursor, options);
    }

    /** Opens a cursor. {@code stream} runs on the loop of {@code caller}, and the result completes there. */
    CompletableFuture<StreamCursor> openCursor(
            ProxyPool caller, Supplier<CompletableFuture<StreamCalls>> stream, String name, CursorOptions options) {
        Objects.requireNonNull(options, "options must not be null");
        CompletableFuture<ProxyCursor> created = new CompletableFuture<>();
        CompletableFuture<StreamCursor> opened = call(
                caller,
                () -> stream.get()
                        .thenCompose(calls -> openHandle(caller, calls.id(), open -> {
                            return calls.requireSupport(options.start()).thenCompose(supported -> {
                                ProxyCursor cursor = open.newCursor(calls, name, options);
                                created.complete(cursor);
                                return cursor.open();
                            });
                        })),
                StreamCursor::close);
        // If the caller has cancelled, stop waiting for the current holder, so that the cursor is not acquired later.
        opened.whenComplete((cursor, failure) -> {
            if (failure != null) {
                created.thenAccept(ProxyCursor::close);
            }
        });
        return opened;
    }

    /**
     * Opens a writer. Unless it takes the stream over, it shares the stream with the other clients of the proxies.
     */
    @Override
    public CompletableFuture<StreamWriter> openWriter(String name, WriterOptions options) {
        checkNotNull(name);
        return openWriter(pool, () -> MissingStream.forAppend(info(name)), options, WriterClaim.NEW);
    }

    /** Opens a writer. {@code stream} runs on the loop of {@code caller}, and the result completes there. */
    CompletableFuture<StreamWriter> openWriter(
            ProxyPool caller,
            Supplier<CompletableFuture<StreamInfo>> stream,
            WriterOptions options,
            WriterClaim claim) {
        Objects.requireNonNull(options, "options must not be null");
        return call(
                caller,
                () -> stream.get()
                        .thenCompose(
                                info -> openHandle(caller, info.id(), open -> open.openWriter(info, options, claim))),
                StreamWriter::close);
    }

    /** Makes this client the leader of a stream. Cancelling the future ends the wait. */
    CompletableFuture<LeaderSession> campaign(StreamCalls stream, LeaderOptions options) {
        CompletableFuture<LeaderSession> ended = new CompletableFuture<>();
        CompletableFuture<LeaderSession> session = call(
                stream.pool(),
                () -> stream.describe()
                        .thenCompose(info ->
                                openHandle(stream.pool(), info.id(), open -> open.campaign(info, options, ended))),
                LeaderSession::close);
        session.whenComplete((won, failure) -> ended.cancel(false));
        return session;
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start) {
        return openReader(name, start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start, ReaderOptions options) {
        checkNotNull(name);
        return openReader(pool, () -> lookUp(name, true).thenApply(this::calls), start, options);
    }

    /** Opens a reader. {@code stream} runs on the loop of {@code caller}, and the result completes there. */
    CompletableFuture<StreamReader> openReader(
            ProxyPool caller,
            Supplier<CompletableFuture<StreamCalls>> stream,
            StartPosition start,
            ReaderOptions options) {
        Objects.requireNonNull(start, "start must not be null");
        Objects.requireNonNull(options, "options must not be null");
        return call(
                caller,
                () -> stream.get()
                        .thenCompose(calls ->
                                openHandle(caller, calls.id(), open -> open.openReader(calls, start, options))),
                StreamReader::close);
    }

    private static void checkNotNull(String name) {
        Objects.requireNonNull(name, "the stream name must not be null");
    }

    private void checkOpen() {
        if (closed) {
            throw ProxyClientLoop.closedFailure(Outcome.NOT_APPLIED);
        }
    }

    @Override
    public void close() {
        closed = true;
        closing.close();
    }

    /** Waits until earlier appends and commits are stored and the cursors are released. */
    private void closeHandles() {
        loop.post(() -> watches.forEach(ProxyWatch::close));
        CompletableFuture<Void> finished = CompletableFuture.allOf(pools.all().stream()
                .map(each -> Futures.own(each.loop().call(handlesOf(each)::close, none -> {})))
                .toArray(CompletableFuture<?>[]::new));
        loop.await(finished, CLOSE_TIMEOUT);
        if (!finished.isDone()) {
            LOG.warn("the proxy client was closed before all appends and commits were acknowledged");
            pools.all().forEach(each -> each.loop().post(handlesOf(each)::abortWriters));
        }
    }
}
