package io.daybook.admin.cluster;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.JsonAnswer;
import io.daybook.admin.Problem;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers questions about the whole cluster, below {@code /api/v2/}: the same from every bookie and proxy. It only reads.
 *
 * <p>Safe from any thread; what it knows belongs to its loop.
 */
public final class ClusterApi implements HttpService, AutoCloseable {
    private static final Duration REPORT_MAX = Duration.ofSeconds(2);
    private static final int REPORT_BYTES_MAX = 1 << 20;
    private static final int LEDGERS_MAX = 200;
    private static final int LEDGERS_DEFAULT = 50;

    private static final String LEDGERS = "ledgers/";
    private static final String LEDGER = LEDGERS + "{ledger}";

    private final Loop loop;
    private final Runnable end;
    private final boolean streams;
    private final @Nullable String clusterId;
    private final ClusterView view;
    private final LedgerPages ledgers;
    private final LedgersLeft left;
    private final Beginnings beginnings = new Beginnings();
    private final Countdown repairs = new Countdown();
    private final EventFeed feed;
    private final Map<String, Function<ServiceRequestContext, HttpResponse>> paths =
            new TreeMap<>(); // below the prefix

    private @Nullable ClusterState shown; // what the parts were made of
    private SortedMap<String, byte[]> parts = new TreeMap<>();

    ClusterApi(MetaStore store, ClusterLayout cluster, boolean streams, Function<HostPort, CompletableFuture<byte[]>> fetchStatus, Loop loop, Runnable end) {
        this.streams = streams;
        this.loop = loop;
        this.end = end;
        this.clusterId = cluster.instanceId();
        this.view = new ClusterView(store, cluster, new BookieReports(port -> fetchStatus.apply(port).thenApply(ClusterApi::parse), loop), loop);
        this.ledgers = new LedgerPages(store, cluster, loop);
        this.left = new LedgersLeft(
                new LedgersByBookie(new LedgerMetadataStore(store, cluster, new SecureEntropy()), loop), loop);
        this.feed = new EventFeed(this::parts, loop);
        for (String part : List.of("overview", "bookies", "repair", "operations")) {
            paths.put(part, context -> onLoop(() -> parts().thenApply(all -> json(all, part))));
        }
        paths.put("ledgers", this::ledgers);
        paths.put(LEDGER, this::ledger);
        paths.put("events", this::events);
    }

    /**
     * For the cluster in {@code store}, which stays the caller's. Reads nothing until it is asked something. It has a thread of its own, so that a bug here ends no server.
     *
     * @param streams whether the same server answers for streams: then the console has pages for them
     */
    public static ClusterApi open(SameClusterStore store, boolean streams) {
        ThreadLoop thread = ThreadLoop.start("db-console", SystemClock.INSTANCE);
        return new ClusterApi(store, store.cluster(), streams, ClusterApi::report, thread, thread::close);
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        String path = path(context);
        if (request.method() != HttpMethod.GET && request.method() != HttpMethod.HEAD) {
            return Problem.of(HttpStatus.METHOD_NOT_ALLOWED, "this path only answers GET");
        }
        Function<ServiceRequestContext, HttpResponse> answer = paths.get(path.startsWith(LEDGERS) ? LEDGER : path);
        return answer != null
                ? answer.apply(context)
                : Problem.of(
                        HttpStatus.NOT_FOUND,
                        "there is nothing at %s; /api/v2/openapi.json says what there is".formatted(context.path()));
    }

    private static String path(ServiceRequestContext context) {
        return context.mappedPath().replaceFirst("^/", "");
    }

    /** All that is answered, as the description names it. */
    List<String> paths() {
        return List.copyOf(paths.keySet());
    }

    // ---- the cluster

    /** All that events tell, as JSON by the name of the path that answers the same. Bytes that stand for the same text are the same array. */
    private Promise<SortedMap<String, byte[]>> parts() {
        return view.state().thenApply(state -> {
            if (state != shown) {
                shown = state;
                parts = made(state);
            }
            return parts;
        });
    }

    private SortedMap<String, byte[]> made(ClusterState state) {
        List<Finding> findings = ClusterHealth.of(state);
        ClusterRecords records = state.records();
        if (records != null) {
            repairs.at(records.repairs().ledgers(), state.timeMillis());
        }
        SortedMap<String, byte[]> made = new TreeMap<>();
        put(
                made,
                "overview",
                ClusterFields.overview(
                        state, findings, beginnings.of(findings, state.timeMillis()), clusterId, streams));
        put(made, "bookies", ClusterFields.bookies(state));
        put(made, "repair", ClusterFields.repair(state, repairs));
        put(
                made,
                "operations",
                ClusterFields.operations(state, records == null ? Map.of() : left.of(records.operations())));
        return made;
    }

    private void put(SortedMap<String, byte[]> made, String name, Map<String, Object> fields) {
        byte[] now = JsonAnswer.line(fields);
        byte[] before = parts.get(name);
        made.put(name, before != null && Arrays.equals(before, now) ? before : now);
    }

    private static HttpResponse json(SortedMap<String, byte[]> parts, String part) {
        return HttpResponse.of(HttpStatus.OK, MediaType.JSON, HttpData.wrap(parts.getOrDefault(part, new byte[0])));
    }

    private HttpResponse events(ServiceRequestContext context) {
        if (context.method() == HttpMethod.HEAD) {
            return HttpResponse.of(HttpStatus.OK, MediaType.EVENT_STREAM, "");
        }
        context.clearRequestTimeout();
        return onLoop(() -> {
            HttpResponse joined = feed.join();
            return loop.completed(
                    joined != null
                            ? joined
                            : Problem.of(
                                    HttpStatus.SERVICE_UNAVAILABLE,
                                    "too many pages follow this server; close some, or open the console of another one"));
        });
    }

    // ---- ledgers

    private HttpResponse ledgers(ServiceRequestContext context) {
        long before = number(context, "before", Long.MAX_VALUE, Long.MAX_VALUE);
        int limit = (int) number(context, "limit", LEDGERS_DEFAULT, LEDGERS_MAX);
        return onLoop(() -> ledgers.page(before, limit).thenApply(JsonAnswer::of));
    }

    private HttpResponse ledger(ServiceRequestContext context) {
        String word = path(context).substring(LEDGERS.length());
        LedgerId id;
        try {
            id = new LedgerId(Long.parseLong(word));
        } catch (IllegalArgumentException none) {
            return Problem.of(HttpStatus.BAD_REQUEST, "'%s' is no ledger; their ids are whole numbers".formatted(word));
        }
        return onLoop(() -> ledgers.ledger(id)
                .thenApply(found -> found == null
                        ? Problem.of(
                                HttpStatus.NOT_FOUND, "there is no ledger %s; it may have been deleted".formatted(id))
                        : JsonAnswer.of(found)));
    }

    private static long number(ServiceRequestContext context, String name, long otherwise, long max) {
        String text = context.queryParam(name);
        if (text == null) {
            return otherwise;
        }
        try {
            long number = Long.parseLong(text);
            if (number >= 1 && number <= max) {
                return number;
            }
        } catch (NumberFormatException none) {
            // reported below
        }
        throw new IllegalArgumentException("%s is '%s', not a whole number from 1 to %d".formatted(name, text, max));
    }

    // ---- how it is asked, and asks

    private HttpResponse onLoop(Supplier<Promise<HttpResponse>> question) {
        Promise<HttpResponse> answer = loop.promise();
        loop.run(() -> answer.begin(() -> answer.follow(question.get())));
        return HttpResponse.of(answer.exceptionally(Problem::of));
    }

    private static CompletableFuture<byte[]> report(HostPort port) {
        return WebClient.builder("http://" + port)
                .responseTimeout(REPORT_MAX)
                .maxResponseLength(REPORT_BYTES_MAX)
                .build()
                .get("/api/v2/bookie")
                .aggregate()
                .thenApply(answer -> {
                    if (!answer.status().equals(HttpStatus.OK)) {
                        throw new CompletionException(new IOException("it says " + answer.status()));
                    }
                    return answer.content().array();
                });
    }

    private static Map<String, Object> parse(byte[] json) {
        try {
            return JsonTree.read(json);
        } catch (IOException malformed) {
            throw new CompletionException(malformed);
        }
    }

    /** Ends what is followed; requests that come later fail. */
    @Override
    public void close() {
        loop.run(() -> {
            feed.close();
            view.close();
        });
        end.run();
    }
}
