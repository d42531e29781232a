package io.daybook.admin.bookie;

import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.AdminJson;
import io.daybook.admin.BlockingResponder;
import io.daybook.admin.Problem;
import io.daybook.admin.bookie.BookKeeperJson.BookieState;
import io.daybook.admin.bookie.BookKeeperJson.ClusterInfo;
import io.daybook.admin.bookie.BookKeeperJson.GcDetails;
import io.daybook.admin.bookie.BookKeeperJson.GcSuspension;
import io.daybook.admin.bookie.BookKeeperJson.SanityResult;
import io.daybook.admin.bookie.BookKeeperJson.ServerConfig;
import io.daybook.bookie.repair.RepairStatus;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieProcess;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.identity.OperatorCommands;
import io.daybook.ledger.metadata.repair.CopyRisks;
import io.daybook.ledger.metadata.repair.RepairMark;
import io.daybook.ledger.metadata.repair.RepairSettings;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Tag;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Implements BookKeeper's admin API {@code /api/v1}, so that BookKeeper's tools and dashboards work. It has the
 * endpoints that read state. Endpoints that change state exist only if {@code daybook bookie} offers the same change.
 *
 * <p>Responses copy BookKeeper's format exactly, including its oddities. Fields without a counterpart in Daybook have a
 * constant value, such as false or 0.
 */
final class BookKeeperApi implements HttpService, AutoCloseable {
    private static final Duration INFO_TIMEOUT = Duration.ofSeconds(5);
    private static final double GIB = 1 << 30;

    /** Handles a GET request, given its query parameters. */
    private interface GetHandler {
        CompletionStage<HttpResponse> respond(QueryParams query);
    }

    /** Handles a PUT request, given its body. */
    private interface PutHandler {
        CompletionStage<HttpResponse> respond(String body);
    }

    private final BookieProcess bookie;
    private final BookieConfig config;
    private final MetricLookup metrics;
    private final ClusterAccess cluster;
    private final BlockingResponder diskResponder = new BlockingResponder("disks");
    private final Map<String, GetHandler> getHandlers = new TreeMap<>();
    private final Map<String, PutHandler> putHandlers = new TreeMap<>();

    BookKeeperApi(BookieProcess bookie, BookieConfig config, MetricLookup metrics) {
        this.bookie = bookie;
        this.config = config;
        this.metrics = metrics;
        this.cluster = new ClusterAccess(
                config.metadata(),
                ClientConfig.DEFAULT.withTls(config.security().tls()));
        BookKeeperLedgerApi ledgers = new BookKeeperLedgerApi(cluster);
        BookKeeperFileApi files = new BookKeeperFileApi(config.layout());
        getHandlers.put("ledger/list", ledgers::list);
        getHandlers.put("ledger/metadata", ledgers::metadata);
        getHandlers.put("ledger/read", ledgers::read);
        getHandlers.put("config/server_config", immediate(this::settings));
        getHandlers.put("bookie/list_bookies", this::bookies);
        getHandlers.put("bookie/list_bookie_info", query -> diskSpaces());
        getHandlers.put("bookie/last_log_mark", query -> blocking(files::lastLogMark));
        getHandlers.put("bookie/list_disk_file", query -> blocking(() -> files.list(query.get("file_type", ""))));
        getHandlers.put("bookie/info", query -> blocking(files::space));
        getHandlers.put("bookie/gc", immediate(() -> Map.of("is_in_force_gc", "false")));
        getHandlers.put(
                "bookie/gc_details", immediate(() -> List.of(GcDetails.ofRounds(metrics.sum("daybook.gc.seconds")))));
        getHandlers.put("bookie/gc/suspend_compaction", query -> gcSuspension());
        getHandlers.put("bookie/state", immediate(this::state));
        getHandlers.put("bookie/state/readonly", immediate(() -> Map.of("readOnly", readOnly())));
        getHandlers.put("bookie/is_ready", query -> CompletableFuture.completedFuture(text("OK")));
        getHandlers.put("bookie/sanity", query -> sanity());
        getHandlers.put("bookie/cluster_info", query -> clusterInfo());
        getHandlers.put(
                "bookie/entry_location_compact",
                immediate(() -> Map.of(config.layout().index().toString(), false)));
        getHandlers.put(
                "autorecovery/status", query -> json(repairs(0).thenApply(status -> Map.of("enabled", status.on()))));
        getHandlers.put("autorecovery/list_under_replicated_ledger", this::underReplicatedLedgers);
        getHandlers.put("autorecovery/who_is_auditor", query -> auditor());
        getHandlers.put("autorecovery/lost_bookie_recovery_delay", query -> lostBookieDelay());
        putHandlers.put("bookie/state/readonly", body -> {
            boolean on = parseFlag(body, "readOnly");
            return json(updateCommands(before -> before.withReadOnly(on)).thenApply(done -> Map.of("readOnly", on)));
        });
        putHandlers.put(
                "bookie/gc",
                body -> json(updateCommands(OperatorCommands::withCollection)
                        .thenApply(done -> "Triggered GC on BookieServer: " + bookie.id())));
        putHandlers.put(
                "bookie/gc/suspend_compaction",
                body -> json(updateCommands(before -> before.withGarbageCollection(false))
                        .thenApply(done -> "Suspend garbage collection on BookieServer: " + bookie.id())));
        putHandlers.put(
                "bookie/gc/resume_compaction",
                body -> json(updateCommands(before -> before.withGarbageCollection(true))
                        .thenApply(done -> "Resume garbage collection on BookieServer: " + bookie.id())));
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        String path = context.mappedPath().substring(1);
        boolean reads = request.method() == HttpMethod.GET || request.method() == HttpMethod.HEAD;
        GetHandler getHandler = getHandlers.get(path);
        PutHandler change = putHandlers.get(path);
        if (reads && getHandler != null) {
            return respond(() -> getHandler.respond(context.queryParams()));
        }
        if (request.method() == HttpMethod.PUT && change != null) {
            return HttpResponse.of(request.aggregate()
                    .thenApply(AggregatedHttpRequest::contentUtf8)
                    .thenApply(body -> respond(() -> change.respond(body))));
        }
        return getHandler == null && change == null
                ? Problem.of(HttpStatus.NOT_FOUND, "unknown path " + context.path())
                : Problem.of(
                        HttpStatus.METHOD_NOT_ALLOWED,
                        "%s does not support %s; see 'daybook bookie --help' for other ways to manage a bookie"
                                .formatted(context.path(), request.method()));
    }

    private static HttpResponse respond(Supplier<CompletionStage<HttpResponse>> pending) {
        try {
            return HttpResponse.of(pending.get().exceptionally(Problem::of));
        } catch (IllegalArgumentException invalid) {
            // The query or the body is invalid.
            return Problem.of(invalid);
        }
    }

    // ---- response helpers

    private static GetHandler immediate(Supplier<Object> value) {
        return query -> CompletableFuture.completedFuture(AdminJson.response(value.get()));
    }

    static <T> CompletionStage<HttpResponse> json(CompletionStage<T> value) {
        return value.thenApply(AdminJson::response);
    }

    /** Computes a response off the event loop, because it accesses the file system. */
    private CompletionStage<HttpResponse> blocking(Supplier<Object> value) {
        return diskResponder.submit(() -> AdminJson.response(value.get()));
    }

    private static HttpResponse text(String line) {
        return HttpResponse.of(MediaType.PLAIN_TEXT_UTF_8, line + "\n");
    }

    /** Parses a JSON object with a single boolean field, which is all that BookKeeper's tools send. */
    private static boolean parseFlag(String body, String name) {
        String compact = body.replaceAll("\\s", "");
        if (compact.equals("{\"%s\":true}".formatted(name))) {
            return true;
        }
        if (compact.equals("{\"%s\":false}".formatted(name))) {
            return false;
        }
        throw new IllegalArgumentException("the body must be {\"%s\":true} or {\"%s\":false}".formatted(name, name));
    }

    // ---- this bookie

    private ServerConfig settings() {
        return new ServerConfig(
                Integer.toString(bookie.address().port()),
                config.advertised(),
                joinWithCommas(config.layout().allJournals()),
                joinWithCommas(config.layout().allData()),
                config.metadata().toString(),
                "true",
                config.admin().bind().host(),
                Long.toString(config.gc().every().toMillis()),
                Long.toString(config.frameSizeTaken().bytes()),
                Long.toString(config.sessionTimeout().toMillis()),
                Long.toString(config.repair().lostAfter().toSeconds()));
    }

    private static String joinWithCommas(List<?> all) {
        return String.join(",", all.stream().map(Object::toString).toList());
    }

    private boolean readOnly() {
        return !bookie.whyReadOnly().isEmpty();
    }

    private BookieState state() {
        return new BookieState(bookie.serves(), readOnly(), !bookie.serves(), bookie.serves());
    }

    /** Sends this bookie a request as a client would, which exercises its port, its event loops and its disks. */
    private CompletionStage<HttpResponse> sanity() {
        return json(space(bookie.id()).handle((info, failure) -> new SanityResult(info != null, readOnly())));
    }

    private CompletableFuture<OperatorCommands> updateCommands(UnaryOperator<OperatorCommands> change) {
        return cluster.call(connected -> commandStore(connected).update(bookie.id(), change, connected.loop()));
    }

    private static OperatorCommandStore commandStore(ClusterAccess.Connected connected) {
        SameClusterStore store = connected.access().store();
        return new OperatorCommandStore(store, store.cluster());
    }

    private CompletionStage<HttpResponse> gcSuspension() {
        return json(cluster.call(connected -> commandStore(connected).read(bookie.id(), connected.loop()))
                .thenApply(commands -> {
                    String off = Boolean.toString(!commands.collectsGarbage());
                    return new GcSuspension(off, off);
                }));
    }

    // ---- all bookies

    private CompletableFuture<Membership> members() {
        return cluster.call(connected ->
                connected.loop().completed(connected.access().registry().members()));
    }

    private CompletionStage<HttpResponse> bookies(QueryParams query) {
        String type = query.get("type", "rw");
        if (!type.equals("rw") && !type.equals("ro")) {
            throw new IllegalArgumentException("type is '%s', but must be rw or ro".formatted(type));
        }
        boolean hosts = Boolean.parseBoolean(query.get("print_hostnames", "false"));
        return json(members().thenApply(members -> {
            Map<String, @Nullable Object> all = new LinkedHashMap<>();
            (type.equals("rw") ? members.writable() : members.readOnly())
                    .forEach((id, found) -> all.put(id.value(), hosts ? host(found) : null));
            return all;
        }));
    }

    private static @Nullable String host(RegisteredBookie found) {
        return found.address() == null ? null : found.address().host();
    }

    private CompletableFuture<Response.BookieInfo> space(BookieId id) {
        return cluster.call(connected -> connected
                .access()
                .clientLoop()
                .bookies()
                .call(
                        id,
                        new Request.BookieInfo(Tag.V2, Request.BookieInfo.TOTAL | Request.BookieInfo.FREE),
                        Response.BookieInfo.class,
                        INFO_TIMEOUT));
    }

    /** Reports the disk space of all registered bookies, omitting those that do not respond. */
    private CompletionStage<HttpResponse> diskSpaces() {
        return json(members().thenCompose(members -> {
            List<BookieId> ids = new ArrayList<>(members.writable().keySet());
            ids.addAll(members.readOnly().keySet());
            List<CompletableFuture<Response.@Nullable BookieInfo>> pending = new ArrayList<>();
            ids.forEach(id -> pending.add(space(id).exceptionally(failure -> null)));
            return CompletableFuture.allOf(pending.toArray(CompletableFuture<?>[]::new))
                    .thenApply(all -> diskSpaces(ids, pending));
        }));
    }

    private static Map<String, Object> diskSpaces(
            List<BookieId> ids, List<CompletableFuture<Response.@Nullable BookieInfo>> responses) {
        Map<String, Object> all = new LinkedHashMap<>();
        long free = 0;
        long total = 0;
        for (int i = 0; i < ids.size(); i++) {
            Response.BookieInfo info = responses.get(i).join();
            if (info != null) {
                all.put(ids.get(i).value(), ": {" + space(info.freeBytes(), info.totalBytes()) + "},");
                free += info.freeBytes();
                total += info.totalBytes();
            }
        }
        all.put("ClusterInfo: ", "{" + space(free, total) + "}");
        return all;
    }

    private static String space(long free, long total) {
        return "Free: %d(%.3fGB), Total: %d(%.3fGB)".formatted(free, free / GIB, total, total / GIB);
    }

    // ---- repairs

    private CompletableFuture<RepairStatus> repairs(int marksMax) {
        return cluster.call(connected -> RepairStatus.read(
                connected.access().store(), connected.access().store().cluster(), marksMax, connected.loop()));
    }

    private CompletableFuture<CopyRisks> risks() {
        return cluster.call(connected -> CopyRisks.read(
                connected.access().store(),
                connected.access().store().cluster(),
                connected.access().registry(),
                connected.loop()));
    }

    private CompletionStage<HttpResponse> clusterInfo() {
        return json(risks().thenCompose(risks -> members().thenCombine(repairs(0), (members, repairs) -> {
            int writable = members.writable().size();
            int readOnly = members.readOnly().size();
            int down = risks.of(CopyRisks.Kind.DOWN).size();
            return new ClusterInfo(
                    repairs.auditor() != null,
                    Objects.toString(repairs.auditor(), ""),
                    repairs.marked() > 0 || !risks.isEmpty(),
                    repairs.on(),
                    writable + readOnly + down,
                    writable,
                    readOnly,
                    down);
        })));
    }

    private CompletionStage<HttpResponse> underReplicatedLedgers(QueryParams query) {
        String missing = query.get("missingreplica", "");
        String present = query.get("excludingmissingreplica", "");
        return repairs(Integer.MAX_VALUE).thenApply(status -> {
            Map<Long, Object> found = new LinkedHashMap<>();
            for (RepairMark mark : status.marks()) {
                List<String> bookies =
                        mark.missing().keySet().stream().map(BookieId::value).toList();
                if ((missing.isEmpty() || bookies.contains(missing)) && !bookies.contains(present)) {
                    found.put(mark.ledger().value(), bookies);
                }
            }
            if (found.isEmpty()) {
                return Problem.of(HttpStatus.NOT_FOUND, "No under replicated ledgers found");
            }
            return AdminJson.response(query.contains("printmissingreplica") ? found : found.keySet());
        });
    }

    private CompletionStage<HttpResponse> auditor() {
        return repairs(0)
                .thenApply(status -> status.auditor() == null
                        ? Problem.of(HttpStatus.NOT_FOUND, "No auditor elected")
                        : text("Auditor: " + status.auditor()));
    }

    private CompletionStage<HttpResponse> lostBookieDelay() {
        return cluster.call(connected -> new RepairSettings(
                                connected.access().store(),
                                connected.access().store().cluster())
                        .delay(config.repair().lostAfter(), connected.loop()))
                .thenApply(stored ->
                        text("lostBookieRecoveryDelay value: " + stored.value().toSeconds()));
    }

    @Override
    public void close() {
        cluster.close();
    }
}
