package io.daybook.admin.bookie;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.AdminServer;
import io.daybook.admin.AdminToken;
import io.daybook.admin.BlockingAnswers;
import io.daybook.admin.JsonAnswer;
import io.daybook.admin.Problem;
import io.daybook.admin.cluster.ClusterApi;
import io.daybook.base.error.FileReason;
import io.daybook.base.metrics.LastMinute;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.server.AdminConfig;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.server.BookieProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin server of one bookie. It listens first, so that the bookie can register with its port, and until {@link #serve} says that the bookie is starting. Safe from any thread.
 *
 * <pre>{@code
 * BookieAdmin admin = BookieAdmin.listen(config);
 * BookieProcess bookie = BookieProcess.start(admin.published(), host, "db").join();
 * admin.serve(bookie);
 * }</pre>
 */
public final class BookieAdmin implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BookieAdmin.class);
    private static final String STATUS = "/api/v2/bookie";

    private final BookieConfig config;
    private final AdminServer server;
    private final BlockingAnswers statuses = new BlockingAnswers("status");
    private volatile @Nullable Served served;

    /** What there is once the bookie has started. */
    private record Served(
            BookieProcess bookie,
            BookieStatus status,
            SyncHistory syncs,
            StockApi stock,
            StockMetrics meters,
            LastMinute recent,
            ClusterApi cluster) {}

    private BookieAdmin(BookieConfig config) {
        this.config = config;
        AdminConfig admin = config.admin();
        AdminServer.Builder builder = AdminServer.builder()
                .bind(admin.bind())
                .name(config.advertised())
                .check("bookie", this::whyNotReady)
                .secretUnder("/api/v1/ledger/read")
                .metricsText(this::stockMetrics)
                .serviceUnder("/heartbeat", (context, request) -> HttpResponse.of(MediaType.PLAIN_TEXT_UTF_8, "OK\n"))
                .serviceUnder("/api/v1/", this::stock)
                .serviceUnder("/api/v2/", this::cluster)
                .serviceUnder(STATUS, this::status);
        admin.names().forEach(builder::name);
        this.server = builder.open();
    }

    /**
     * Listens where {@code config} says, which must want an admin server. Fails with TransportException when the port is taken, and with {@link BookieException.Refused} when
     * other machines would reach it in clear though nobody allowed that. A bookie whose data is older than this rule goes on with a warning.
     */
    public static BookieAdmin listen(BookieConfig config) {
        HostPort bind = config.admin().bind();
        if (!bind.isLoopback() && !config.security().unsafePlaintext()) {
            String fault =
                    "bookie.admin.bind is %s, where other machines reach it without TLS; leave it at 127.0.0.1, or allow it with bookie.unsafe-plaintext=true"
                            .formatted(bind.host());
            if (!isOlderThanRule(config.layout().allJournals())) {
                throw new BookieException.Refused(fault);
            }
            LOG.warn("{}", fault);
        }
        return new BookieAdmin(config);
    }

    /** Whether these are the journals of a bookie that was made before plaintext had to be allowed. */
    private static boolean isOlderThanRule(List<Path> journals) {
        return journals.stream().anyMatch(journal -> Files.exists(Layout.cookie(journal)))
                && journals.stream().noneMatch(journal -> Files.exists(Layout.noPlaintext(journal)));
    }

    /** Where others reach it. */
    public HostPort address() {
        return Objects.requireNonNullElse(published().adminAddress(), server.address());
    }

    /** The configuration with which the bookie registers this server. */
    public BookieConfig published() {
        return config.withAdmin(config.admin().listening(server.address().port()));
    }

    /** Shows {@code bookie}, which was started with {@link #published}, instead of the one before. */
    public void serve(BookieProcess bookie) {
        allowChanges();
        Served before = served;
        LastMinute recent = new LastMinute(bookie.metrics(), SystemClock.INSTANCE);
        Meters meters = new Meters(recent);
        if (before != null) {
            server.hide(before.recent());
        }
        server.show(recent);
        SyncHistory syncs = new SyncHistory(meters, config.layout().allJournals());
        served = new Served(
                bookie,
                new BookieStatus(bookie, config.layout(), meters, syncs),
                syncs,
                new StockApi(bookie, config, meters),
                new StockMetrics(recent),
                recent,
                ClusterApi.open(bookie.metadata(), false));
        close(before);
    }

    private static void close(@Nullable Served last) {
        if (last != null) {
            last.stock().close();
            last.cluster().close();
            last.syncs().close();
        }
    }

    /** With the token of the first storage directory that can be used: a bookie may go on without some. */
    private void allowChanges() {
        String why = "";
        for (Path directory : config.layout().allData()) {
            try {
                server.allowChanges(AdminToken.in(directory, new SecureEntropy()));
                return;
            } catch (IOException unusable) {
                why = FileReason.of(unusable);
            }
        }
        LOG.warn("the admin server takes no orders, since it has no token: {}", why);
        server.refuseChanges(
                "this bookie takes no orders here, since its admin token cannot be read; its log says why");
    }

    private @Nullable String whyNotReady() {
        Served now = served;
        return now == null ? "it is starting" : now.bookie().serves() ? null : "it is stopping";
    }

    private String stockMetrics() {
        Served now = served;
        return now == null ? "" : now.meters().text(now.bookie().whyReadOnly().isEmpty());
    }

    private HttpResponse stock(ServiceRequestContext context, HttpRequest request) throws Exception {
        Served now = served;
        return now == null ? starting() : now.stock().serve(context, request);
    }

    private HttpResponse cluster(ServiceRequestContext context, HttpRequest request) {
        Served now = served;
        return now == null ? starting() : now.cluster().serve(context, request);
    }

    private HttpResponse status(ServiceRequestContext context, HttpRequest request) {
        Served now = served;
        if (now == null) {
            return starting();
        }
        if (!context.path().equals(STATUS)) {
            return Problem.of(HttpStatus.NOT_FOUND, "there is nothing at " + context.path());
        }
        if (request.method() != HttpMethod.GET && request.method() != HttpMethod.HEAD) {
            return Problem.of(HttpStatus.METHOD_NOT_ALLOWED, "the status of a bookie can only be read");
        }
        return HttpResponse.of(statuses.make(() -> JsonAnswer.of(now.status().get())));
    }

    private static HttpResponse starting() {
        return Problem.of(HttpStatus.SERVICE_UNAVAILABLE, "the bookie is starting; ask again in a moment");
    }

    @Override
    public void close() {
        server.close();
        close(served);
    }
}
