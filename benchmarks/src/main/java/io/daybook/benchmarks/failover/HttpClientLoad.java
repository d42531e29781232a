package io.daybook.benchmarks.failover;

import io.daybook.base.seam.HostPort;
import io.daybook.benchmarks.load.VerificationException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes and consumes streams by name over HTTP. An instance is one blocking client, for use by one thread, which
 * changes to the next proxy after a timeout or a retriable error.
 */
final class HttpClientLoad {
    private static final int TIMEOUT_MILLIS = 2000;
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(100);
    private static final Set<Integer> RETRIABLE_STATUSES = Set.of(408, 429, 503, 504);
    private static final Pattern FIRST_OFFSET = Pattern.compile("\"firstOffset\":(\\d+)");
    private static final Pattern RECORD = Pattern.compile("\"offset\":(\\d+).*?\"text\":\"([^\"]*)\"");

    private final LoadSession session;
    private final List<HostPort> proxies;
    private final CheckedLog log;
    private int current;

    private HttpClientLoad(LoadSession session, List<HostPort> proxies, CheckedLog log, int first) {
        this.session = session;
        this.proxies = proxies;
        this.log = log;
        this.current = first;
    }

    /** Starts a writer for each log, and a reader and a committer for each consumed one. */
    static void start(LoadSession session, List<HostPort> proxies, List<CheckedLog> logs) {
        for (int i = 0; i < logs.size(); i++) {
            CheckedLog log = logs.get(i);
            int first = FailoverCluster.entryProxy(i);
            HttpClientLoad writer = new HttpClientLoad(session, proxies, log, first);
            session.startWriters(
                    List.of(log),
                    1,
                    LoadSession.APPEND_INTERVAL,
                    (same, offset) -> CompletableFuture.completedFuture(writer.append(offset)));
            if (log.isConsumed()) {
                session.startWorker(
                        "a read of " + log.name(), new HttpClientLoad(session, proxies, log, first)::follow);
                session.startCommitter(log, new HttpClientLoad(session, proxies, log, first)::commit);
            }
        }
    }

    private long append(long offset) {
        String body = "{\"records\":[{\"text\":\"%s\"}]}".formatted(log.record(offset));
        String response = call("POST", "records?producer=bench&sequence=" + offset, body);
        Matcher first = FIRST_OFFSET.matcher(response);
        if (!first.find()) {
            throw new VerificationException("an append to %s was acknowledged with %s".formatted(log.name(), response));
        }
        return Long.parseLong(first.group(1));
    }

    private void follow() {
        while (session.isRunning()) {
            Matcher record = RECORD.matcher(call("GET", "records?wait=1s&from=" + log.delivered(), ""));
            while (record.find()) {
                log.onDelivered(Long.parseLong(record.group(1)), record.group(2));
            }
        }
    }

    private void commit(long offset) {
        call("PUT", "cursors/" + JavaClientLoad.CURSOR, "{\"offset\":" + offset + "}");
    }

    private String call(String method, String resource, String body) {
        while (true) {
            URI uri = URI.create("http://%s/v1/streams/%s/%s".formatted(proxies.get(current), log.name(), resource));
            try {
                return send(method, uri, body);
            } catch (IOException retriable) {
                log.onRetry();
                current = (current + 1) % proxies.size();
                session.runFor(RETRY_BACKOFF);
            }
        }
    }

    /** Returns the body of a successful response. Throws an IOException if the request may be retried. */
    static String send(String method, URI uri, String body) throws IOException {
        HttpURLConnection request = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
        request.setConnectTimeout(TIMEOUT_MILLIS);
        request.setReadTimeout(TIMEOUT_MILLIS);
        request.setRequestMethod(method);
        request.setRequestProperty("Accept", "application/json");
        if (!body.isEmpty()) {
            request.setRequestProperty("Content-Type", "application/json");
            request.setDoOutput(true);
            try (OutputStream out = request.getOutputStream()) {
                out.write(body.getBytes(StandardCharsets.UTF_8));
            }
        }
        int status = request.getResponseCode();
        boolean succeeded = status / 100 == 2;
        try (InputStream in = succeeded ? request.getInputStream() : request.getErrorStream()) {
            byte[] content = in == null ? new byte[0] : in.readAllBytes();
            // HttpURLConnection does not report a connection that ends before the announced length.
            if (content.length < request.getContentLengthLong()) {
                throw new IOException("the response to %s %s was cut off".formatted(method, uri));
            }
            String response = new String(content, StandardCharsets.UTF_8);
            if (succeeded) {
                return response;
            }
            String problem = "%s %s returned %d: %s".formatted(method, uri, status, response);
            if (RETRIABLE_STATUSES.contains(status)) {
                throw new IOException(problem);
            }
            throw new VerificationException(problem);
        }
    }
}
