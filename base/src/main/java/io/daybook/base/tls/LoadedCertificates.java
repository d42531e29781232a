package io.daybook.base.tls;

import io.daybook.base.Internal;
import io.daybook.base.metrics.Metrics;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Reports the expiry of the certificates that are in use in this process. Every open {@link TlsContexts} is listed
 * here, so that no connection can use a certificate that is not monitored. Thread-safe.
 *
 * @hidden
 */
@Internal
public final class LoadedCertificates {
    private static final Map<TlsContexts, TlsConfig> OPEN = new ConcurrentHashMap<>();

    private LoadedCertificates() {}

    private record Labels(Path file, String kind, String subject) {}

    static void add(TlsContexts contexts, TlsConfig config) {
        OPEN.put(contexts, config);
    }

    static void remove(TlsContexts contexts) {
        OPEN.remove(contexts);
    }

    /**
     * Adds a gauge for each certificate that is in use now.
     *
     * @param snapshot the metrics of one scrape
     */
    public static void addTo(Metrics snapshot) {
        Map<Labels, Long> expiries = new LinkedHashMap<>();
        OPEN.forEach((contexts, config) -> {
            TlsCredentials credentials = contexts.credentials();
            collect(config.certificate(), "certificate", credentials.chain(), expiries);
            collect(config.authorities(), "authority", credentials.authorities(), expiries);
        });
        expiries.forEach((labels, seconds) -> snapshot.gauge(
                        "daybook.tls.certificate.expiry.seconds",
                        "file",
                        labels.file().toString(),
                        "kind",
                        labels.kind(),
                        "subject",
                        labels.subject())
                .set(seconds));
    }

    private static void collect(
            @Nullable Path file, String kind, List<X509Certificate> certificates, Map<Labels, Long> expiries) {
        if (file == null) {
            return;
        }
        for (X509Certificate certificate : certificates) {
            // Several contexts may load one file, and they reload it at different moments.
            expiries.merge(
                    new Labels(file, kind, certificate.getSubjectX500Principal().getName()),
                    certificate.getNotAfter().toInstant().getEpochSecond(),
                    Math::min);
        }
    }
}
