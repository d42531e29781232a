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
 * What operators see of a proxy: health, meters, the console, and for its pages the streams, under the paths that they have on the proxy's own port. Whoever changes something there needs
 * the admin token; where callers of the proxy must show who they are, whoever reads records does, too.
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
     * Listens.
     *
     * @param host under which others know this machine
     * @param cluster answers for bookies and ledgers, if the console is to show them; closed with this
     */
    static ProxyAdmin open(
            AdminSettings settings, String host, Metrics meters, @Nullable ClusterApi cluster, boolean guarded) {
        return new ProxyAdmin(settings, host, meters, cluster, guarded);
    }

    private static @Nullable AdminToken token(@Nullable Path folder) {
        try {
            return folder == null ? null : AdminToken.in(folder, new SecureEntropy());
        } catch (IOException e) {
            LOG.warn("nobody can change anything through the admin server, since it has no token: {}", e.getMessage());
            return null;
        }
    }

    /** Where others reach it. */
    HostPort address() {
        HostPort bound = server.address();
        return ProxyConfig.ANY_HOST.contains(bound.host()) ? new HostPort(host, bound.port()) : bound;
    }

    /** Answers for streams from now on. */
    void serve(HttpApi api) {
        streams = api;
    }

    private HttpResponse answer(ServiceRequestContext context, HttpRequest request) {
        HttpApi known = streams;
        if (known == null) {
            return Problems.of(
                    HttpStatus.SERVICE_UNAVAILABLE, "UNAVAILABLE", "the proxy is starting; retry in a moment");
        }
        boolean knows = token != null && token.isIn(request.headers().get(HttpHeaderNames.AUTHORIZATION, ""));
        return guarded && !knows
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
