package io.daybook.proxy.server;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.admin.AdminServer;
import io.daybook.admin.AdminToken;
import io.daybook.admin.cluster.ClusterApi;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.proxy.http.HttpApi;
import io.daybook.proxy.http.Problems;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin port of a proxy: health checks, metrics, the console, and the HTTP API that the console's stream pages use.
 * Changes need the admin token. If the proxy authenticates its callers, reading streams needs it too.
 */
final class ProxyAdmin implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyAdmin.class);

    private final String host;
    private final @Nullable ClusterApi cluster;
    private final boolean guarded;
    private final AdminServer server;
    private final @Nullable AdminToken token;
    private volatile @Nullable HttpApi streams;

    private ProxyAdmin(
            AdminSettings settings, String host, Metrics meters, @Nullable ClusterApi cluster, boolean guarded) {
        this.host = host;
        this.cluster = cluster;
        this.guarded = guarded;
        this.token = token(settings.folder());
        AdminServer.Builder parts = AdminServer.builder()
                .bind(settings.bind())
                .name(host)
                .check("streams", () -> streams == null ? "the proxy is starting" : null)
                .metrics(meters)
                .serviceUnder("/v1/", this::answer);
        settings.names().forEach(parts::name);
        if (cluster != null) {
            parts.serviceUnder("/api/v2/", cluster);
        }
        this.server = parts.open();
        if (token != null) {
            server.allowChanges(token);
        } else {
            server.refuseChanges(
                    "nothing can be changed here, since this proxy has no admin token: name a folder for it in proxy.admin.folder");
        }
    }

    /**
     * Binds the port.
     *
     * @param host the advertised host of the proxy
     * @param cluster serves the console's pages about bookies and ledgers, or null; closed with this server
     * @param guarded whether the proxy authenticates its callers
     */
    static ProxyAdmin open(
            AdminSettings settings, String host, Metrics meters, @Nullable ClusterApi cluster, boolean guarded) {
        return new ProxyAdmin(settings, host, meters, cluster, guarded);
    }

    private static @Nullable AdminToken token(@Nullable Path folder) {
        try {
            return folder == null ? null : AdminToken.in(folder, new SecureEntropy());
        } catch (IOException e) {
            LOG.warn("the admin server is read-only, because it has no token: {}", e.getMessage());
            return null;
        }
    }

    /** Returns the address under which others reach this port. */
    HostPort address() {
        HostPort bound = server.address();
        return ProxyConfig.ANY_HOST.contains(bound.host()) ? new HostPort(host, bound.port()) : bound;
    }

    /** Starts to serve the paths below {@code /v1/}. */
    void serve(HttpApi api) {
        streams = api;
    }

    private HttpResponse answer(ServiceRequestContext context, HttpRequest request) {
        HttpApi known = streams;
        if (known == null) {
            return Problems.of(
                    HttpStatus.SERVICE_UNAVAILABLE, "UNAVAILABLE", "the proxy is starting; retry in a moment");
        }
        boolean authenticated = token != null && token.isIn(request.headers().get(HttpHeaderNames.AUTHORIZATION, ""));
        return guarded && !authenticated
                ? Problems.of(
                        HttpStatus.UNAUTHORIZED,
                        "UNAUTHENTICATED",
                        "this proxy requires authentication: send its admin token as 'Authorization: Bearer TOKEN'")
                : known.serve(context, request);
    }

    @Override
    public void close() {
        server.close();
        if (cluster != null) {
            cluster.close();
        }
    }
}
