package io.daybook.admin.cluster;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.AdminClient;
import io.daybook.admin.AdminJson;
import io.daybook.admin.Problem;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsSettings;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.repair.LedgersByBookie;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The read-only HTTP API for the whole cluster, below {@code /api/v2/}. Every bookie and proxy serves the same API.
 *
 * <p>Thread safety: may be called from any thread. Its state is confined to its loop.
 */
public final class ClusterApi implements HttpService, AutoCloseable {

    private static final int PAGE_SIZE_MAX = 200;
    private static final int PAGE_SIZE_DEFAULT = 50;
    private static final String LEDGER_PREFIX = "ledgers/";
    private static final String LEDGER_ROUTE = LEDGER_PREFIX + "{ledger}";

    private final Loop loop;
    private final Runnable closeLoop;
    private final boolean servesStreams;
    private final @Nullable String clusterId;
    private final ClusterView view;
    private final LedgerPages ledgers;
    private final DrainProgress drains;
    private final FirstSeenTimes firstSeen = new FirstSeenTimes();
    private final EventFeed feed;

    /** The request handlers, by path relative to {@code /api/v2/}. */
    private final Map<String, Function<ServiceRequestContext, HttpResponse>> routes = new TreeMap<>();

    /**
     * The JSON responses that were rendered from {@link #renderedState}. The key, such as "overview", is both the path
     * of the response and the name of its server-sent event.
     */
    private final SortedMap<String, byte[]> parts = new TreeMap<>();

    private @Nullable ClusterState renderedState;
    private WorkProgress repairProgress = WorkProgress.NONE;

    ClusterApi(
            MetaStore store,
            ClusterLayout cluster,
            boolean servesStreams,
            ClusterSources sources,
            Loop loop,
            Runnable closeLoop) {
        this.servesStreams = servesStreams;
        this.loop = loop;
        this.closeLoop = closeLoop;
        this.clusterId = cluster.instanceId();
        this.view = new ClusterView(store, cluster, sources, ClusterView.Timeouts.CONSOLE, loop);
        this.ledgers = new LedgerPages(store, cluster, loop);
        this.drains = new DrainProgress(
                new LedgersByBookie(new LedgerMetadataStore(store, cluster, new SecureEntropy()), loop), loop);
        this.feed = new EventFeed(this::currentParts, loop);
        for (String part : List.of("overview", "nodes", "bookies", "repair", "operations")) {
            routes.put(part, context -> respondOnLoop(() -> currentParts().thenApply(all -> json(all, part))));
        }
        routes.put("ledgers", this::listLedgers);
        routes.put(LEDGER_ROUTE, this::getLedger);
        routes.put("events", this::subscribe);
    }

    /**
     * Creates the API, which reads nothing until the first request. It runs on its own thread, so that a bug in it
     * cannot stop the bookie or proxy.
     *
     * @param store the cluster's metadata store, which the caller still has to close
     * @param servesStreams whether the same server has the stream API; the console then shows its stream pages
     * @param tls the settings for connections to bookies, whose authorities verify their admin ports
     * @param namespaces reads the proxies and janitors
     */
    public static ClusterApi open(
            SameClusterStore store, boolean servesStreams, TlsSettings tls, NamespaceSource namespaces) {
        AdminClient client = AdminClient.open(tls);
        ThreadLoop thread = ThreadLoop.start("db-console", SystemClock.INSTANCE);
        ClusterSources sources = ClusterSources.of(store.uri(), client, namespaces);
        return new ClusterApi(store, store.cluster(), servesStreams, sources, thread, () -> {
            thread.close();
            client.close();
        });
    }

    /** Polls the bookies for their load. Completes on this API's thread, and omits bookies that do not respond. */
    public CompletableFuture<BookieLoad> load() {
        return Async.on(loop, view::load);
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        String path = path(context);
        if (request.method() != HttpMethod.GET && request.method() != HttpMethod.HEAD) {
            return Problem.of(HttpStatus.METHOD_NOT_ALLOWED, "this path only supports GET");
        }
        var handler = routes.get(path.startsWith(LEDGER_PREFIX) ? LEDGER_ROUTE : path);
        return handler != null
                ? handler.apply(context)
                : Problem.of(
                        HttpStatus.NOT_FOUND,
                        "unknown path %s; /api/v2/openapi.json lists the paths of this API".formatted(context.path()));
    }

    private static String path(ServiceRequestContext context) {
        return context.mappedPath().replaceFirst("^/", "");
    }

    /** Returns all routes in the notation of openapi.json, relative to {@code /api/v2/}. */
    List<String> paths() {
        return List.copyOf(routes.keySet());
    }

    /** Returns {@link #parts} after updating it to the latest snapshot. Each snapshot is rendered only once. */
    private Promise<SortedMap<String, byte[]>> currentParts() {
        return view.state().thenApply(state -> {
            if (state != renderedState) {
                renderedState = state;
                render(state);
            }
            return parts;
        });
    }

    private void render(ClusterState state) {
        List<Finding> findings = firstSeen.update(ClusterHealth.of(state), state.timeMillis());
        ClusterMetadata metadata = state.metadata();
        if (metadata != null) {
            repairProgress = repairProgress.update(metadata.repairs().marked(), state.timeMillis());
        }
        updatePart("overview", ClusterResponses.overview(state, findings, clusterId, servesStreams));
        updatePart("nodes", ClusterResponses.nodes(state));
        updatePart("bookies", ClusterResponses.bookies(state));
        updatePart("repair", ClusterResponses.repair(state, repairProgress));
        updatePart("operations", ClusterResponses.operations(state, drains.of(state.operations())));
    }

    /** Keeps the previous array if the JSON is unchanged, because {@link EventFeed} detects changes by reference. */
    private void updatePart(String name, Object response) {
        parts.merge(name, AdminJson.compact(response), (old, json) -> Arrays.equals(old, json) ? old : json);
    }

    private static HttpResponse json(SortedMap<String, byte[]> parts, String part) {
        return HttpResponse.of(HttpStatus.OK, MediaType.JSON, HttpData.wrap(parts.getOrDefault(part, new byte[0])));
    }

    private HttpResponse subscribe(ServiceRequestContext context) {
        if (context.method() == HttpMethod.HEAD) {
            return HttpResponse.of(HttpStatus.OK, MediaType.EVENT_STREAM, "");
        }
        context.clearRequestTimeout();
        String full =
                "too many consoles are connected to this server; close some, or use the console of another server";
        return respondOnLoop(() -> loop.completed(Objects.requireNonNullElseGet(
                feed.subscribe(), () -> Problem.of(HttpStatus.SERVICE_UNAVAILABLE, full))));
    }

    private HttpResponse listLedgers(ServiceRequestContext context) {
        long before = positiveParameter(context, "before", Long.MAX_VALUE, Long.MAX_VALUE);
        int limit = (int) positiveParameter(context, "limit", PAGE_SIZE_DEFAULT, PAGE_SIZE_MAX);
        return respondOnLoop(() -> ledgers.page(before, limit).thenApply(AdminJson::response));
    }

    private HttpResponse getLedger(ServiceRequestContext context) {
        String text = path(context).substring(LEDGER_PREFIX.length());
        LedgerId id;
        try {
            id = new LedgerId(Long.parseLong(text));
        } catch (IllegalArgumentException invalid) {
            return Problem.of(
                    HttpStatus.BAD_REQUEST, "'%s' is not a ledger id; ids are non-negative integers".formatted(text));
        }
        return respondOnLoop(() -> ledgers.details(id)
                .thenApply(details -> details == null
                        ? Problem.of(
                                HttpStatus.NOT_FOUND,
                                "ledger %s does not exist; it may have been deleted".formatted(id))
                        : AdminJson.response(details)));
    }

    private static long positiveParameter(ServiceRequestContext context, String name, long defaultValue, long max) {
        String text = context.queryParam(name);
        if (text == null) {
            return defaultValue;
        }
        try {
            long number = Long.parseLong(text);
            if (number >= 1 && number <= max) {
                return number;
            }
        } catch (NumberFormatException invalid) {
            // Reported below, like a number that is out of range.
        }
        throw new IllegalArgumentException(
                "%s is '%s', but must be an integer from 1 to %d".formatted(name, text, max));
    }

    private HttpResponse respondOnLoop(Supplier<Promise<HttpResponse>> handler) {
        return HttpResponse.of(Async.on(loop, handler).exceptionally(Problem::of));
    }

    /** Ends all event streams and stops the loop. Later requests fail. */
    @Override
    public void close() {
        loop.run(() -> {
            feed.close();
            view.close();
        });
        closeLoop.run();
    }
}
