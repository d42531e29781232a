package io.daybook.proxy.http;

/** The names of the headers that Daybook defines. */
final class ApiHeaders {
    static final String STREAM_ID = "daybook-stream-id";
    static final String NEXT_OFFSET = "daybook-next-offset";
    static final String TAIL_OFFSET = "daybook-tail-offset";
    static final String END_OF_STREAM = "daybook-end-of-stream";
    static final String TIMESTAMP = "daybook-timestamp";

    /** Sent by proxies of earlier releases, which forward requests over HTTP: how often this one was forwarded. */
    static final String HOPS = "daybook-hops";

    /** Sent with {@link #HOPS}: the quota name of the original client. */
    static final String CALLER = "daybook-caller";

    private ApiHeaders() {}
}
