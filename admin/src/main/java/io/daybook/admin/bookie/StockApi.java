package io.daybook.admin.bookie;

import static io.daybook.admin.bookie.BookieStatus.object;

import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.BlockingAnswers;
import io.daybook.admin.JsonAnswer;
import io.daybook.admin.Problem;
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
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * BookKeeper's {@code /api/v1}, as its tools and dashboards ask it: everything that looks, and of what changes something that which {@code daybook bookie} can do, too. Answers have BookKeeper's
 * form, odd as some are; where nothing in Daybook corresponds, they say what is true of it.
 */
final class StockApi implements HttpService, AutoCloseable {
    private static final Duration INFO_TIMEOUT = Duration.ofSeconds(5);
    private static final double GIB = 1 << 30;

    /** Answers a request for what stands in the query. */
    private interface Look {
        CompletionStage<HttpResponse> answer(QueryParams query);
    }

    /** Answers a request with a body. */
    private interface Change {
        CompletionStage<HttpResponse> answer(String body);
    }

    private final BookieProcess bookie;
    private final BookieConfig config;
    private final Meters meters;
    private final ClusterAccess cluster;
    private final BlockingAnswers disks = new BlockingAnswers("disks");
    private final Map<String, Look> looks = new TreeMap<>();
    private final Map<String, Change> changes = new TreeMap<>();

    StockApi(BookieProcess bookie, BookieConfig config, Meters meters) {
        this.bookie = bookie;
        this.config = config;
        this.meters = meters;
        this.cluster = new ClusterAccess(
                config.metadata(),
                ClientConfig.DEFAULT.withTls(config.security().tls()));
        StockLedgers ledgers = new StockLedgers(cluster);
        StockFiles files = new StockFiles(config.layout());
        looks.put("ledger/list", ledgers::list);
        looks.put("ledger/metadata", ledgers::metadata);
        looks.put("ledger/read", ledgers::read);
        looks.put("config/server_config", now(this::settings));
        looks.put("bookie/list_bookies", this::bookies);
        looks.put("bookie/list_bookie_info", query -> spaces());
        looks.put("bookie/last_log_mark", query -> waiting(files::lastLogMark));
        looks.put("bookie/list_disk_file", query -> waiting(() -> files.list(query.get("file_type", ""))));
        looks.put("bookie/info", query -> waiting(files::space));
        looks.put("bookie/gc", now(() -> Map.of("is_in_force_gc", "false")));
        looks.put("bookie/gc_details", now(this::collections));
        looks.put("bookie/gc/suspend_compaction", query -> suspended());
        looks.put("bookie/state", now(this::state));
        looks.put("bookie/state/readonly", now(() -> Map.of("readOnly", readOnly())));
        looks.put("bookie/is_ready", query -> CompletableFuture.completedFuture(text("OK")));
        looks.put("bookie/sanity", query -> sanity());
        looks.put("bookie/cluster_info", query -> clusterInfo());
        looks.put(
                "bookie/entry_location_compact",
                now(() -> Map.of(config.layout().index().toString(), false)));
        looks.put("autorecovery/status", query -> json(repairs(0).thenApply(status -> Map.of("enabled", status.on()))));
        looks.put("autorecovery/list_under_replicated_ledger", this::marked);
        looks.put("autorecovery/who_is_auditor", query -> auditor());
        looks.put("autorecovery/lost_bookie_recovery_delay", query -> delay());
        changes.put("bookie/state/readonly", body -> {
            boolean on = flag(body, "readOnly");
            return json(order(before -> before.withReadOnly(on)).thenApply(done -> Map.of("readOnly", on)));
        });
        changes.put(
                "bookie/gc",
                body -> json(order(OperatorCommands::withCollection)
                        .thenApply(done -> "Triggered GC on BookieServer: " + bookie.id())));
        changes.put(
                "bookie/gc/suspend_compaction",
                body -> json(order(before -> before.withGarbageCollection(false))
                        .thenApply(done -> "Suspend garbage collection on BookieServer: " + bookie.id())));
        changes.put(
                "bookie/gc/resume_compaction",
                body -> json(order(before -> before.withGarbageCollection(true))
                        .thenApply(done -> "Resume garbage collection on BookieServer: " + bookie.id())));
    }

    @Override
    public HttpResponse serve(ServiceRequestContext context, HttpRequest request) {
        String path = context.mappedPath().substring(1);
        boolean reads = request.method() == HttpMethod.GET || request.method() == HttpMethod.HEAD;
        Look look = looks.get(path);
        Change change = changes.get(path);
        if (reads && look != null) {
            return answer(() -> look.answer(context.queryParams()));
        }
        if (request.method() == HttpMethod.PUT && change != null) {
            return HttpResponse.of(request.aggregate()
                    .thenApply(AggregatedHttpRequest::contentUtf8)
                    .thenApply(body -> answer(() -> change.answer(body))));
        }
        return look == null && change == null
                ? Problem.of(HttpStatus.NOT_FOUND, "there is nothing at " + context.path())
                : Problem.of(
                        HttpStatus.METHOD_NOT_ALLOWED,
                        "%s does not take %s; see 'daybook bookie --help' for what else can be changed"
                                .formatted(context.path(), request.method()));
    }

    private static HttpResponse answer(Supplier<CompletionStage<HttpResponse>> asked) {
        try {
            return HttpResponse.of(asked.get().exceptionally(Problem::of));
        } catch (IllegalArgumentException refused) { // what stands in the query or the body
            return Problem.of(refused);
        }
    }

    // ---- forms of answers

    private static Look now(Supplier<Object> value) {
        return query -> CompletableFuture.completedFuture(JsonAnswer.of(value.get()));
    }

    static <T> CompletionStage<HttpResponse> json(CompletionStage<T> value) {
        return value.thenApply(JsonAnswer::of);
    }

    /** For what asks a file system. */
    private CompletionStage<HttpResponse> waiting(Supplier<Object> value) {
        return disks.make(() -> JsonAnswer.of(value.get()));
    }

    private static HttpResponse text(String line) {
        return HttpResponse.of(MediaType.PLAIN_TEXT_UTF_8, line + "\n");
    }

    /** The value of a flag in a small JSON object; bodies of BookKeeper's tools have nothing else in them. */
    private static boolean flag(String body, String name) {
        String dense = body.replaceAll("\\s", "");
        if (dense.equals("{\"%s\":true}".formatted(name))) {
            return true;
        }
        if (dense.equals("{\"%s\":false}".formatted(name))) {
            return false;
        }
        throw new IllegalArgumentException("the body must be {\"%s\":true} or {\"%s\":false}".formatted(name, name));
    }

    // ---- this bookie

    private Map<String, Object> settings() {
        return object(
                "bookiePort", Integer.toString(bookie.address().port()),
                "advertisedAddress", config.advertised(),
                "journalDirectories", commas(config.layout().allJournals()),
                "ledgerDirectories", commas(config.layout().allData()),
                "metadataServiceUri", config.metadata().toString(),
                "httpServerEnabled", "true",
                "httpServerHost", config.admin().bind().host(),
                "gcWaitTime", Long.toString(config.gc().every().toMillis()),
                "nettyMaxFrameSizeBytes", Long.toString(config.frameSizeTaken().bytes()),
                "zkTimeout", Long.toString(config.sessionTimeout().toMillis()),
                "lostBookieRecoveryDelay",
                        Long.toString(config.repair().lostAfter().toSeconds()));
    }

    private static String commas(List<?> all) {
        return String.join(",", all.stream().map(Object::toString).toList());
    }

    private boolean readOnly() {
        return !bookie.whyReadOnly().isEmpty();
    }

    private Map<String, Object> state() {
        return object(
                "running", bookie.serves(),
                "readOnly", readOnly(),
                "shuttingDown", !bookie.serves(),
                "availableForHighPriorityWrites", bookie.serves());
    }

    private List<Object> collections() {
        return List.of(object(
                "forceCompacting", false,
                "majorCompacting", false,
                "minorCompacting", false,
                "lastMajorCompactionTime", 0,
                "lastMinorCompactionTime", 0,
                "lastEntryLocationCompactionTime", 0,
                "majorCompactionCounter", meters.sum("daybook.gc.seconds"),
                "minorCompactionCounter", 0,
                "entryLocationCompactionCounter", 0));
    }

    /** Asks the bookie as a client would, through its port and its loops to its disks. */
    private CompletionStage<HttpResponse> sanity() {
        return json(
                space(bookie.id()).handle((info, failure) -> object("passed", info != null, "readOnly", readOnly())));
    }

    private CompletableFuture<OperatorCommands> order(UnaryOperator<OperatorCommands> change) {
        return cluster.ask(there -> orders(there).update(bookie.id(), change, there.loop()));
    }

    private static OperatorCommandStore orders(ClusterAccess.Opened there) {
        SameClusterStore store = there.access().store();
        return new OperatorCommandStore(store, store.cluster());
    }

    private CompletionStage<HttpResponse> suspended() {
        return json(cluster.ask(there -> orders(there).read(bookie.id(), there.loop()))
                .thenApply(orders -> {
                    String off = Boolean.toString(!orders.collectsGarbage());
                    return object("isMajorGcSuspended", off, "isMinorGcSuspended", off);
                }));
    }

    // ---- all bookies

    private CompletableFuture<Membership> members() {
        return cluster.ask(
                there -> there.loop().completed(there.access().registry().members()));
    }

    private CompletionStage<HttpResponse> bookies(QueryParams query) {
        String type = query.get("type", "rw");
        if (!type.equals("rw") && !type.equals("ro")) {
            throw new IllegalArgumentException("type is '%s' but must be rw or ro".formatted(type));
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
        return cluster.ask(there -> there.access()
                .home()
                .bookies()
                .call(
                        id,
                        new Request.BookieInfo(Tag.V2, Request.BookieInfo.TOTAL | Request.BookieInfo.FREE),
                        Response.BookieInfo.class,
                        INFO_TIMEOUT));
    }

    /** Of the bookies that answer. */
    private CompletionStage<HttpResponse> spaces() {
        return json(members().thenCompose(members -> {
            List<BookieId> ids = new ArrayList<>(members.writable().keySet());
            ids.addAll(members.readOnly().keySet());
            List<CompletableFuture<Response.@Nullable BookieInfo>> asked = new ArrayList<>();
            ids.forEach(id -> asked.add(space(id).exceptionally(silent -> null)));
            return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
                    .thenApply(all -> spaces(ids, asked));
        }));
    }

    private static Map<String, Object> spaces(
            List<BookieId> ids, List<CompletableFuture<Response.@Nullable BookieInfo>> answers) {
        Map<String, Object> all = new LinkedHashMap<>();
        long free = 0;
        long total = 0;
        for (int i = 0; i < ids.size(); i++) {
            Response.BookieInfo info = answers.get(i).join();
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
        return cluster.ask(there ->
                RepairStatus.read(there.access().store(), there.access().store().cluster(), marksMax, there.loop()));
    }

    private CompletableFuture<CopyRisks> risks() {
        return cluster.ask(there -> CopyRisks.read(
                there.access().store(),
                there.access().store().cluster(),
                there.access().registry(),
                there.loop()));
    }

    private CompletionStage<HttpResponse> clusterInfo() {
        return json(risks().thenCompose(risks -> members().thenCombine(repairs(0), (members, repairs) -> {
            int writable = members.writable().size();
            int readOnly = members.readOnly().size();
            int down = risks.of(CopyRisks.Kind.DOWN).size();
            return object(
                    "auditorElected",
                    repairs.auditor() != null,
                    "auditorId",
                    repairs.auditor() == null ? "" : repairs.auditor().value(),
                    "clusterUnderReplicated",
                    repairs.marked() > 0 || !risks.isEmpty(),
                    "ledgerReplicationEnabled",
                    repairs.on(),
                    "totalBookiesCount",
                    writable + readOnly + down,
                    "writableBookiesCount",
                    writable,
                    "readonlyBookiesCount",
                    readOnly,
                    "unavailableBookiesCount",
                    down);
        })));
    }

    private CompletionStage<HttpResponse> marked(QueryParams query) {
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
            return JsonAnswer.of(query.contains("printmissingreplica") ? found : found.keySet());
        });
    }

    private CompletionStage<HttpResponse> auditor() {
        return repairs(0)
                .thenApply(status -> status.auditor() == null
                        ? Problem.of(HttpStatus.NOT_FOUND, "No auditor elected")
                        : text("Auditor: " + status.auditor()));
    }

    private CompletionStage<HttpResponse> delay() {
        return cluster.ask(there -> new RepairSettings(
                                there.access().store(), there.access().store().cluster())
                        .delay(config.repair().lostAfter(), there.loop()))
                .thenApply(known ->
                        text("lostBookieRecoveryDelay value: " + known.value().toSeconds()));
    }

    @Override
    public void close() {
        cluster.close();
    }
}
