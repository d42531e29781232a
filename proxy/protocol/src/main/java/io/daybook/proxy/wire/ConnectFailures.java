package io.daybook.proxy.wire;

import io.daybook.base.Internal;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Explains why a client could not connect to a proxy, and which address or setting to check. The libraries' own
 * messages for a wrong port are hex dumps, lists of channel handlers, or "unknown reason".
 *
 * @hidden
 */
@Internal
public final class ConnectFailures {
    private static final String USE_CLIENT_PORT =
            "use the proxy's client port (3180 by default), not its Kafka or admin port, nor that of a bookie or ZooKeeper";

    /** The TLS alerts with which a server rejects a client's certificate, or the lack of one. */
    private static final Pattern CERTIFICATE_ALERT =
            Pattern.compile("Received fatal alert: (\\w*certificate\\w*|unknown_ca)");

    private static final Pattern CLOSED =
            Pattern.compile("(?i)Network closed|Connection closed|Connection reset|Broken pipe|Closed\\w+Exception");

    private static final int CAUSES_MAX = 16;

    private ConnectFailures() {}

    /** Returns whether the server has rejected the client's certificate, which it may do after the handshake. */
    public static boolean isCertificateRejection(String reason) {
        return CERTIFICATE_ALERT.matcher(reason).find();
    }

    /**
     * Returns the reason and the remedy.
     *
     * @param tls whether the client uses TLS
     * @param description gRPC's description of the failure
     */
    public static String explain(boolean tls, @Nullable String description, @Nullable Throwable failure) {
        List<Throwable> causes = new ArrayList<>();
        for (Throwable each = failure; each != null && causes.size() < CAUSES_MAX; each = each.getCause()) {
            causes.add(each);
        }
        String innermost = causes.isEmpty() ? null : causes.getLast().getMessage();
        String reason = Objects.toString(innermost, Objects.toString(description, "no response"))
                .lines()
                .findFirst()
                .orElse("");
        String all = description + " " + causes;
        if (causes.stream().anyMatch(ConnectFailures::isUnreachable)) {
            return reason + "; check the address, and that the proxy is running";
        }
        if (isCertificateRejection(all)) {
            return "it requires a client certificate that it trusts; set client.proxy.tls.certificate to a valid one";
        }
        if (causes.stream().anyMatch(CertificateException.class::isInstance)) {
            return "its certificate is not accepted (%s); check client.proxy.tls.authorities, and use a host that the certificate lists"
                    .formatted(reason);
        }
        if (all.contains("not an SSL/TLS record")) {
            return "the port does not use TLS; for a proxy without TLS, set neither client.proxy.tls.authorities nor client.tls.mode=required; otherwise "
                    + USE_CLIENT_PORT;
        }
        if (all.contains("ALPN") || all.contains("no_application_protocol")) {
            return "the port uses TLS, but not gRPC; " + USE_CLIENT_PORT;
        }
        if (CLOSED.matcher(all).find()) {
            reason = tls
                    ? "the server closed the connection during the TLS handshake"
                    : "the server closed the connection without a gRPC response";
        }
        return "%s; check that the proxy is running, and %s%s"
                .formatted(
                        reason,
                        USE_CLIENT_PORT,
                        tls ? "" : "; if the proxy uses TLS, set client.proxy.tls.authorities");
    }

    private static boolean isUnreachable(Throwable cause) {
        return cause instanceof ConnectException
                || cause instanceof NoRouteToHostException
                || cause instanceof UnknownHostException;
    }
}
