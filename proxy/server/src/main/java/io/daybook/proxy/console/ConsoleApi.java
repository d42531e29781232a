package io.daybook.proxy.console;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.AdminJson;
import io.daybook.admin.Problem;
import io.daybook.admin.cluster.BookieLoad;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.Topics;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The read-only paths below {@code /api/v2/} that only a proxy serves: streams, topics and consumers with their lag,
 * and the history of the last hour. It does not authenticate requests.
 *
 * <p>Thread safety: may be called from any thread. Its state is confined to its own loop, so that sorting thousands of
 * streams does not delay appends.
 */
public final class ConsoleApi implements HttpService, AutoCloseable {
    /** The path of the list of streams. The details of a stream are below it. */
    public static final String STREAMS_PATH = "/api/v2/streams";

    /** The path below which the details of each topic are. */
    public static final String TOPICS_PATH = "/api/v2/topics";

    /** The path of the list of consumers. */
    public static final String CONSUMERS_PATH = "/api/v2/consumers";

    /** The path of the cluster's history, which contains no names. */
    public static final String HISTORY_PATH = "/api/v2/history";

    private static final Duration FIRST_SCAN_DELAY = Duration.ofSeconds(5);
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(10);
    private static final List<String> STREAM_PARAMETERS =
            Stream.concat(ListQuery.PARAMETERS.stream(), Stream.of("ids")).toList();

    private final ThreadLoop loop;
    private final StreamTracker tracker;
    private final StreamPages pages;
    private final ClusterSampler sampler;
    private final PeriodicTask scanning;
    private final PeriodicTask sampling;

    private ConsoleApi(
            Namespace namespace, GroupSource groups, Supplier<CompletableFuture<BookieLoad>> bookies, ThreadLoop loop) {
        this.tracker = new StreamTracker(namespace, groups, loop);
        this.loop = loop;
        this.pages = new StreamPages(namespace, tracker, loop);
        this.sampler = new ClusterSampler(tracker, bookies, namespace.metrics(), loop);
        this.scanning = new PeriodicTask(
                loop,
                "scanning the streams for the console",
                () -> StreamTracker.scanInterval(tracker.streams().size()),
                tracker::scan);
        this.sampling =
                new PeriodicTask(loop, "sampling the cluster for the console", SAMPLE_INTERVAL, sampler::sample);
    }

    /**
     * Starts to sample the cluster in the background.
     *
     * @param namespace the namespace to show, which the caller closes after this API
     * @param groups reads the Kafka consumer groups of the namespace
     * @param bookies polls the bookies for their load
     */
    public static ConsoleApi start(
            Namespace namespace, GroupSource groups, Supplier<CompletableFuture<BookieLoad>> bookies) {
        ConsoleApi api =
                new ConsoleApi(namespace, groups, bookies, ThreadLoop.start("db-history", SystemClock.INSTANCE));
        api.scanning.start(FIRST_SCAN_DELAY);
        api.sampling.start(SAMPLE_INTERVAL);
        return api;
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        if (request.method() != HttpMethod.GET && request.method() != HttpMethod.HEAD) {
            return Problem.of(
                    HttpStatus.METHOD_NOT_ALLOWED, "this path only supports GET; change streams through /v1/streams");
        }
        String path = context.path();
        QueryParams parameters = context.queryParams();
        if (path.startsWith(STREAMS_PATH + "/")) {
            StreamId id = StreamId.parse(path.substring(STREAMS_PATH.length() + 1));
            return respond(parameters, List.of(), () -> pages.details(id));
        }
        if (path.startsWith(TOPICS_PATH + "/")) {
            String name = path.substring(TOPICS_PATH.length() + 1);
            Check.argument(
                    Topics.isValidName(name), "'%s' is not a topic name; /api/v2/streams lists all streams", name);
            return respond(parameters, List.of("group"), () -> pages.topic(name, parameters.get("group")));
        }
        return switch (path) {
            case STREAMS_PATH -> respond(parameters, STREAM_PARAMETERS, () -> pages.streams(parameters));
            case CONSUMERS_PATH -> respond(parameters, ListQuery.PARAMETERS, () -> pages.consumers(parameters));
            case HISTORY_PATH -> respond(parameters, List.of(), () -> loop.completed(sampler.history()));
            default ->
                Problem.of(
                        HttpStatus.NOT_FOUND,
                        "unknown path %s; /api/v2/openapi.json lists the paths of this API".formatted(path));
        };
    }

    private <T> HttpResponse respond(QueryParams parameters, List<String> known, Supplier<Promise<T>> handler) {
        for (String name : parameters.names()) {
            Check.argument(known.contains(name), "unknown parameter '%s'; this path accepts %s", name, known);
            Check.argument(parameters.getAll(name).size() == 1, "the parameter '%s' is repeated; send it once", name);
        }
        return HttpResponse.of(Async.on(loop, () -> {
                    tracker.onViewed();
                    return handler.get();
                })
                .thenApply(AdminJson::response)
                .exceptionally(ConsoleApi::problem));
    }

    private static HttpResponse problem(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        return failure instanceof StreamException.NotFound || failure instanceof StreamException.Deleted
                ? Problem.of(HttpStatus.NOT_FOUND, String.valueOf(failure.getMessage()))
                : Problem.of(failure);
    }

    /** Stops sampling and discards the history. Later requests fail. */
    @Override
    public void close() {
        scanning.close();
        sampling.close();
        loop.close();
    }
}
