package io.daybook.proxy.http;

/** The media types of the HTTP API, in lower case and without parameters. */
final class MediaTypes {
    static final String JSON = "application/json";
    static final String MERGE_PATCH = "application/merge-patch+json";
    static final String NDJSON = "application/x-ndjson";
    static final String PROBLEM = "application/problem+json";
    static final String BINARY = "application/octet-stream";
    static final String FORM = "application/x-www-form-urlencoded";
    static final String TEXT = "text/plain";
    static final String EVENTS = "text/event-stream";

    private MediaTypes() {}
}
