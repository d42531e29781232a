package io.daybook.proxy.http;

/** The names of the headers that Daybook defines. */
final class ApiHeaders {
    static final String STREAM_ID = "daybook-stream-id";
    static final String NEXT_OFFSET = "daybook-next-offset";
    static final String TAIL_OFFSET = "daybook-tail-offset";
    static final String LOST_OFFSETS = "daybook-lost-offsets";
    static final String END_OF_STREAM = "daybook-end-of-stream";
    static final String TIMESTAMP = "daybook-timestamp";

    /**
     * The number of times that this request was forwarded. Only proxies of earlier releases send it, because they
     * forward over HTTP.
     */
    static final String HOPS = "daybook-hops";

    /** Sent with {@link #HOPS}: the quota name of the original client. */
    static final String CALLER = "daybook-caller";

    private ApiHeaders() {}
}
