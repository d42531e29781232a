package io.daybook.proxy.client;

import com.linecorp.armeria.common.CommonPools;
import io.daybook.base.exec.Futures;
import io.daybook.base.seam.HostPort;
import io.daybook.base.time.SystemClock;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.proto.AdminGrpc.AdminStub;
import io.daybook.proxy.proto.Config;
import io.daybook.proxy.proto.CreateRequest;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.DefaultsRequest;
import io.daybook.proxy.proto.ListRequest;
import io.daybook.proxy.proto.ListResponse;
import io.daybook.proxy.proto.Stream;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.wire.Messages;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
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
import io.daybook.stream.WriterOptions;
import io.grpc.stub.StreamObserver;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * The streams of a cluster, through its proxies. Several programs may append to a stream at the same time: the proxy that owns it puts their records in order. Safe from any thread.
 */
public final class ProxyNamespace implements Namespace {
    /** What addresses of proxies begin with. */
    public static final String SCHEME = "daybook:";

    private static final int NAMES_MAX = 1_000;
    private static final int CLOSE_SECONDS = 10;

    private final Peers peers;
    private final ProxyLinks links;
    private final EventLoop loop = CommonPools.workerGroup().next();
    private final Set<AutoCloseable> open = ConcurrentHashMap.newKeySet(); // readers and cursors
    private final Set<ProxyWriter> writers = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    private ProxyNamespace(Peers peers, ProxyLinks links) {
        this.peers = peers;
        this.links = links;
    }

    /**
     * The streams behind the proxies at {@code uri}, such as {@code daybook://127.0.0.1:3180}, with commas between several. Fails with Unavailable if none of them answers.
     *
     * @throws IllegalArgumentException if that is no such address
     */
    public static CompletableFuture<ProxyNamespace> connect(String uri) {
        return connect(uri, ProxyLinks.PLAIN);
    }

    /** As the other, over connections and with a token as {@code links} have them, which are closed with it. */
    public static CompletableFuture<ProxyNamespace> connect(String uri, ProxyLinks links) {
        ProxyNamespace namespace = new ProxyNamespace(new Peers(addresses(uri, links), links), links);
        return namespace
                .defaults() // for which nobody needs a permission
                .handle((some, failure) -> {
                    if (failure != null) {
                        namespace.close();
                        throw new CompletionException(Futures.cause(failure));
                    }
                    return namespace;
                });
    }

    private static List<String> addresses(String uri, ProxyLinks links) {
        String start = SCHEME + "//";
        List<String> addresses = new ArrayList<>();
        for (String each : uri.startsWith(start) ? uri.substring(start.length()).split(",", -1) : new String[] {""}) {
            if (!HostPort.isInUrl(each.endsWith("/") ? each.substring(0, each.length() - 1) : each)) {
                throw new IllegalArgumentException(
                        "'%s' does not name proxies; write daybook://host:port, without a path or parameters: a proxy serves the namespace that it was started with"
                                .formatted(uri));
            }
            addresses.add(links.url(each.endsWith("/") ? each.substring(0, each.length() - 1) : each));
        }
        return addresses;
    }

    /** Where futures of writers, readers and cursors complete: one thread. */
    public Executor loop() {
        return loop;
    }

    // ---- calls

    /** @param then what the caller makes of the answer */
    private <T, R> CompletableFuture<R> ask(BiConsumer<AdminStub, StreamObserver<T>> call, Function<T, R> then) {
        return call(() -> peers.<T>ask((peer, answer) -> call.accept(peer.admin(), answer))
                .thenApply(then));
    }

    /** Runs the requests of one call, unless this client is closed. */
    <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> requests) {
        return unlessClosed(requests, unwanted -> {});
    }

    /** Resolves the name once, so that every retry of {@code operation} means the same stream. */
    private <T> CompletableFuture<T> withStream(String name, Function<LogStream, CompletableFuture<T>> operation) {
        return Futures.own(open(name).thenCompose(operation));
    }

    private <T> CompletableFuture<T> unlessClosed(Supplier<CompletableFuture<T>> step, Consumer<T> unwanted) {
        return closed ? CompletableFuture.failedFuture(closedFailure()) : Futures.own(step.get(), unwanted);
    }

    private static StreamException closedFailure() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "the connection to the proxies was closed; open another");
    }

    private static StreamRequest named(String name) {
        return StreamRequest.newBuilder().setStream(name).build();
    }

    // ---- streams

    @Override
    public CompletableFuture<LogStream> create(String name, StreamConfig config) {
        return create(CreateRequest.newBuilder()
                .setStream(name)
                .setConfig(Messages.of(config))
                .build());
    }

    @Override
    public CompletableFuture<LogStream> create(String name) {
        return create(CreateRequest.newBuilder().setStream(name).build());
    }

    private CompletableFuture<LogStream> create(CreateRequest request) {
        return call(() -> new RetriedChange<Stream>(peers, failure -> false)
                .sendAtNameVersion(version -> (peer, answer) -> peer.admin()
                        .create(request.toBuilder().setNameVersion(version).build(), answer))
                .thenApply(this::stream));
    }

    @Override
    public CompletableFuture<LogStream> open(String name) {
        StreamRequest request = named(name).toBuilder().setIdOnly(true).build();
        return this.<Stream, LogStream>ask((admin, answer) -> admin.describe(request, answer), this::stream);
    }

    private LogStream stream(Stream found) {
        return new ProxyStream(
                this, found.getName(), new StreamCalls(peers, new StreamId(found.getId()), found.getName()));
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix) {
        return Futures.own(list(prefix, "", new ArrayList<>()));
    }

    private CompletableFuture<List<String>> list(String prefix, String after, List<String> found) {
        return list(prefix, after, NAMES_MAX).thenCompose(page -> {
            found.addAll(page);
            return page.size() < NAMES_MAX
                    ? CompletableFuture.completedFuture(found)
                    : list(prefix, page.get(page.size() - 1), found);
        });
    }

    @Override
    public CompletableFuture<List<String>> list(String prefix, String after, int most) {
        ListRequest request = ListRequest.newBuilder()
                .setPrefix(prefix)
                .setAfter(after)
                .setLimit(Math.min(most, NAMES_MAX))
                .build();
        return this.<ListResponse, List<String>>ask(
                (admin, answer) -> admin.list(request, answer), response -> List.copyOf(response.getStreamsList()));
    }

    @Override
    public AutoCloseable watch(Runnable changed) {
        ProxyWatch watch = new ProxyWatch(peers, loop, changed, open::remove);
        open.add(watch);
        watch.begin();
        return watch;
    }

    @Override
    public CompletableFuture<StreamInfo> describe(String name) {
        return this.<Stream, StreamInfo>ask((admin, answer) -> admin.describe(named(name), answer), Messages::info);
    }

    CompletableFuture<StreamInfo> describe(StreamCalls stream) {
        return unlessClosed(stream::describe, unwanted -> {});
    }

    @Override
    public CompletableFuture<StreamInfo> delete(String name) {
        return withStream(name, LogStream::delete);
    }

    @Override
    public CompletableFuture<Void> rename(String name, String next) {
        Objects.requireNonNull(next, "the new name must not be null");
        return withStream(name, stream -> stream.rename(next));
    }

    @Override
    public CompletableFuture<StreamInfo> configure(String name, UnaryOperator<StreamConfig> change) {
        return withStream(name, stream -> stream.configure(change));
    }

    @Override
    public CompletableFuture<StreamInfo> truncate(String name, StartPosition before) {
        Objects.requireNonNull(before, "the position must not be null");
        return withStream(name, stream -> stream.truncate(before));
    }

    /** {@code options} do not apply: the proxy that owns the stream seals it. */
    @Override
    public CompletableFuture<StreamInfo> seal(String name, WriterOptions options) {
        return withStream(name, stream -> stream.seal(options));
    }

    @Override
    public CompletableFuture<StreamInfo> forceClose(String name, long sequence) {
        return withStream(name, stream -> stream.forceClose(sequence));
    }

    @Override
    public CompletableFuture<StreamConfig> defaults() {
        return this.<Config, StreamConfig>ask(
                (admin, answer) -> admin.defaults(DefaultsRequest.getDefaultInstance(), answer), Messages::config);
    }

    @Override
    public CompletableFuture<Void> setDefaults(StreamConfig next) {
        return this.<Config, Void>ask((admin, answer) -> admin.setDefaults(Messages.of(next), answer), done -> null);
    }

    // ---- cursors

    @Override
    public CompletableFuture<List<CursorInfo>> cursors(String name) {
        return withStream(name, LogStream::cursors);
    }

    @Override
    public CompletableFuture<Boolean> deleteCursor(String name, String cursor) {
        return withStream(name, stream -> stream.deleteCursor(cursor));
    }

    @Override
    public CompletableFuture<StreamCursor> openCursor(String name, String cursor, CursorOptions options) {
        return Futures.own(
                open(name).thenCompose(stream -> openCursor(name, stream.id().value(), cursor, options)),
                StreamCursor::close);
    }

    CompletableFuture<StreamCursor> openCursor(StreamCalls stream, String cursor, CursorOptions options) {
        return Futures.own(
                describe(stream)
                        .thenCompose(info -> openCursor(info.name(), stream.id().value(), cursor, options)),
                StreamCursor::close);
    }

    private CompletableFuture<StreamCursor> openCursor(String name, long id, String cursor, CursorOptions options) {
        CursorRequest request = CursorRequest.newBuilder()
                .setStream(name)
                .setId(id)
                .setCursor(cursor)
                .setLease(options.lease().toMillis())
                .setTakeOver(options.takeOver())
                .setNotKept(!options.kept())
                .build();
        return unlessClosed(
                () -> peers.ask((peer, answer) -> {
                    ProxyCursor held = new ProxyCursor(loop, cursor, open::remove);
                    open.add(held);
                    held.take(peer, request).whenComplete((taken, failure) -> {
                        if (failure == null) {
                            answer.onNext(taken);
                        } else {
                            answer.onError(failure);
                        }
                    });
                }),
                StreamCursor::close);
    }

    // ---- records

    /** {@code options} mean nothing here: a proxy owns the stream, whoever appends. */
    @Override
    public CompletableFuture<StreamWriter> openWriter(String name, WriterOptions options) {
        return Futures.own(describe(name).thenApply(this::writer), StreamWriter::close);
    }

    CompletableFuture<StreamWriter> openWriter(StreamCalls stream) {
        return Futures.own(describe(stream).thenApply(this::writer), StreamWriter::close);
    }

    private StreamWriter writer(StreamInfo info) {
        if (info.sealed()) {
            throw new StreamException.SealedStream(
                    "stream %s is sealed at offset %d".formatted(info.name(), info.tail()));
        }
        ProxyWriter writer = new ProxyWriter(peers, loop, info.name(), info, SystemClock.INSTANCE);
        writers.add(writer);
        writer.closed().whenComplete((ended, failure) -> writers.remove(writer));
        return writer;
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start) {
        return openReader(name, start, ReaderOptions.DEFAULT);
    }

    @Override
    public CompletableFuture<StreamReader> openReader(String name, StartPosition start, ReaderOptions options) {
        return Futures.own(describe(name).thenCompose(info -> reader(info, start, options)), StreamReader::close);
    }

    CompletableFuture<StreamReader> openReader(StreamCalls stream, StartPosition start, ReaderOptions options) {
        return Futures.own(describe(stream).thenCompose(info -> reader(info, start, options)), StreamReader::close);
    }

    private CompletableFuture<StreamReader> reader(StreamInfo info, StartPosition start, ReaderOptions options) {
        PositionToken token = start.token();
        if (token != null && !token.stream().equals(info.id())) {
            throw new StreamException.Invalid(
                    "the position token belongs to stream %s, not to %s".formatted(token.stream(), info.id()));
        }
        ProxyReader reader = new ProxyReader(peers, loop, info.name(), info.id(), options, open::remove);
        open.add(reader);
        return reader.open(start);
    }

    @Override
    public void close() {
        closed = true;
        CompletableFuture<?>[] ending = writers.stream().map(ProxyWriter::close).toArray(CompletableFuture<?>[]::new);
        if (!loop.inEventLoop()) {
            CompletableFuture.allOf(ending)
                    .handle((done, failure) -> true)
                    .completeOnTimeout(false, CLOSE_SECONDS, TimeUnit.SECONDS)
                    .join();
            writers.forEach(ProxyWriter::abort);
        }
        for (AutoCloseable each : open) {
            try {
                each.close();
            } catch (Exception impossible) { // readers and cursors do not fail to close
                throw new IllegalStateException(impossible);
            }
        }
        CompletableFuture.allOf(ending).whenComplete((done, failure) -> links.close());
    }
}
