package io.daybook.admin.bookie;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.AdminJson;
import io.daybook.admin.AdminServer;
import io.daybook.admin.AdminToken;
import io.daybook.admin.BlockingResponder;
import io.daybook.admin.Problem;
import io.daybook.admin.cluster.ClusterApi;
import io.daybook.admin.cluster.NamespaceSource;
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
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin server of a bookie. It starts before the bookie, so that the bookie can publish the admin port in its
 * registration. Until {@link #serve} is called, it responds that the bookie is starting.
 *
 * <pre>{@code
 * BookieAdmin admin = BookieAdmin.listen(config);
 * BookieProcess bookie = BookieProcess.start(admin.published(), host, "db").join();
 * admin.serve(bookie);
 * }</pre>
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public final class BookieAdmin implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BookieAdmin.class);
    private static final String STATUS_PATH = "/api/v2/bookie";

    private final BookieConfig config;
    private final AdminServer server;
    private final BlockingResponder statusResponder = new BlockingResponder("status");
    private volatile @Nullable Running running;

    /** The running bookie and the services that depend on it. */
    private record Running(
            BookieProcess bookie,
            Supplier<BookieStatus> status,
            SyncHistory syncs,
            BookKeeperApi bookKeeperApi,
            BookKeeperMetrics metrics,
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
                .metricsText(this::bookKeeperMetrics)
                .serviceUnder("/heartbeat", (context, request) -> HttpResponse.of(MediaType.PLAIN_TEXT_UTF_8, "OK\n"))
                .serviceUnder("/api/v1/", this::bookKeeperApi)
                .serviceUnder("/api/v2/", this::cluster)
                .serviceUnder(STATUS_PATH, this::status);
        admin.names().forEach(builder::name);
        if (admin.tls()) {
            builder.tls(config.security().tls().files());
        }
        this.server = builder.open();
    }

    /**
     * Starts the admin server at the configured address. The configuration must have the admin server enabled.
     *
     * <p>An address other than loopback requires {@code bookie.admin.tls} or {@code bookie.unsafe-plaintext}. If the
     * bookie's directories were formatted by a version without this check, a violation only logs a warning.
     *
     * @throws io.daybook.base.seam.TransportException if the port is in use
     * @throws BookieException.Refused if the address requires one of these settings, or HTTPS lacks a certificate
     */
    public static BookieAdmin listen(BookieConfig config) {
        HostPort bind = config.admin().bind();
        if (config.admin().tls() && config.security().tls().files().certificate() == null) {
            throw new BookieException.Refused(
                    "bookie.admin.tls is true, but the bookie has no certificate; set bookie.tls.certificate");
        }
        if (!bind.isLoopback() && !config.admin().tls() && !config.security().unsafePlaintext()) {
            String problem =
                    "bookie.admin.bind is %s, which other machines can reach without TLS; leave it at 127.0.0.1, set bookie.admin.tls=true, or allow it with bookie.unsafe-plaintext=true"
                            .formatted(bind.host());
            if (!predatesPlaintextCheck(config.layout().allJournals())) {
                throw new BookieException.Refused(problem);
            }
            LOG.warn("{}", problem);
        }
        return new BookieAdmin(config);
    }

    /** Returns whether these journals were formatted by a version that did not check for plaintext yet. */
    private static boolean predatesPlaintextCheck(List<Path> journals) {
        return journals.stream().anyMatch(journal -> Files.exists(Layout.cookie(journal)))
                && journals.stream().noneMatch(journal -> Files.exists(Layout.noPlaintext(journal)));
    }

    /** Returns the address at which other machines reach the admin server. */
    public HostPort address() {
        return Objects.requireNonNullElse(published().adminAddress(), server.address());
    }

    /** Returns the configuration to start the bookie with, which includes the actual admin port. */
    public BookieConfig published() {
        return config.withAdmin(config.admin().listening(server.address().port()));
    }

    /**
     * Starts to serve {@code bookie}, replacing any previous one. It must have been started with {@link #published}.
     */
    public void serve(BookieProcess bookie) {
        serve(bookie, NamespaceSource.NONE);
    }

    /**
     * Like {@link #serve(BookieProcess)}, with proxies and janitors in the view of the cluster.
     *
     * @param bookie the running bookie
     * @param namespaces reads the proxies and janitors
     */
    public void serve(BookieProcess bookie, NamespaceSource namespaces) {
        allowChanges();
        Running previous = running;
        LastMinute recent = new LastMinute(bookie.metrics(), SystemClock.INSTANCE);
        MetricLookup metrics = new MetricLookup(recent);
        if (previous != null) {
            server.hide(previous.recent());
        }
        server.show(recent);
        SyncHistory syncs = new SyncHistory(metrics, config.layout().allJournals());
        running = new Running(
                bookie,
                () -> BookieStatus.of(bookie, config.layout(), metrics, syncs),
                syncs,
                new BookKeeperApi(bookie, config, metrics),
                new BookKeeperMetrics(recent),
                recent,
                ClusterApi.open(bookie.metadata(), false, config.security().tls(), namespaces));
        close(previous);
    }

    private static void close(@Nullable Running stopped) {
        if (stopped != null) {
            stopped.bookKeeperApi().close();
            stopped.cluster().close();
            stopped.syncs().close();
        }
    }

    /** Loads the admin token from the first usable storage directory. A bookie can run with some disks failed. */
    private void allowChanges() {
        String reason = "";
        for (Path directory : config.layout().allData()) {
            try {
                server.allowChanges(AdminToken.in(directory, new SecureEntropy()));
                return;
            } catch (IOException unusable) {
                reason = FileReason.of(unusable);
            }
        }
        LOG.warn("the admin server is read-only, because it has no token: {}", reason);
        server.refuseChanges("this admin server is read-only, because its token cannot be read; see the bookie's log");
    }

    private @Nullable String whyNotReady() {
        Running current = running;
        return current == null ? "the bookie is starting" : current.bookie().serves() ? null : "the bookie is stopping";
    }

    private String bookKeeperMetrics() {
        Running current = running;
        return current == null
                ? ""
                : current.metrics().text(current.bookie().whyReadOnly().isEmpty());
    }

    private HttpResponse bookKeeperApi(ServiceRequestContext context, HttpRequest request) throws Exception {
        Running current = running;
        return current == null ? starting() : current.bookKeeperApi().serve(context, request);
    }

    private HttpResponse cluster(ServiceRequestContext context, HttpRequest request) {
        Running current = running;
        return current == null ? starting() : current.cluster().serve(context, request);
    }

    private HttpResponse status(ServiceRequestContext context, HttpRequest request) {
        Running current = running;
        if (current == null) {
            return starting();
        }
        if (!context.path().equals(STATUS_PATH)) {
            return Problem.of(HttpStatus.NOT_FOUND, "unknown path " + context.path());
        }
        if (request.method() != HttpMethod.GET && request.method() != HttpMethod.HEAD) {
            return Problem.of(HttpStatus.METHOD_NOT_ALLOWED, "this path only supports GET");
        }
        return HttpResponse.of(
                statusResponder.submit(() -> AdminJson.response(current.status().get())));
    }

    private static HttpResponse starting() {
        return Problem.of(HttpStatus.SERVICE_UNAVAILABLE, "the bookie is starting; retry in a moment");
    }

    @Override
    public void close() {
        server.close();
        close(running);
    }
}
