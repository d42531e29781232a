package io.daybook.s3;

import org.jspecify.annotations.Nullable;

/**
 * A way to reach the store.
 *
 * @param proxy null for direct connections
 * @param description follows the name of the store in messages; empty if no web proxy is involved
 */
record S3Route(@Nullable WebProxy proxy, String description) {
    static final S3Route DIRECT = new S3Route(null, "");

    /** {@code setting} is the variable or system property that names the proxy. */
    static S3Route through(WebProxy proxy, String setting) {
        return new S3Route(proxy, "through the web proxy %s (%s)".formatted(proxy, setting));
    }

    @Override
    public String toString() {
        return description.isEmpty() ? "directly" : description;
    }
}
