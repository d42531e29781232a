package io.daybook.admin.cluster;

import java.nio.charset.StandardCharsets;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** Reads the expiry of a server's certificates from its page of metrics. */
final class CertificateMetric {
    private static final Pattern SAMPLE = Pattern.compile(
            "^daybook_tls_certificate_expiry_seconds(?:\\{.*})? ([0-9]+(?:\\.[0-9]+)?(?:E[0-9]+)?)$",
            Pattern.MULTILINE);

    private CertificateMetric() {}

    /** Returns the earliest expiry in epoch milliseconds. It is empty without TLS, and for an earlier release. */
    static OptionalLong earliestExpiryMillis(byte[] page) {
        return SAMPLE.matcher(new String(page, StandardCharsets.UTF_8))
                .results()
                .mapToLong(sample -> (long) (Double.parseDouble(sample.group(1)) * 1000))
                .filter(millis -> millis > 0)
                .min();
    }
}
