package io.daybook.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The contract of docs/develop/events.md, as seen by a client that parses events exactly as the standard says. */
class EventStreamTest {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static RunningProxies proxies;
    private static String streams;

    private record Event(String name, String id, String data) {}

    /**
     * Parses one event stream response. The last event id starts empty for each response, which is stricter than
     * browsers are.
     */
    private static final class Events implements AutoCloseable {
        final HttpResponse<InputStream> response;
        private final BufferedReader lines;
        String lastEventId = "";
        String retry = "";

        Events(String url, String... lastEventIds) throws Exception {
            HttpRequest.Builder request =
                    HttpRequest.newBuilder(URI.create(url)).header("Accept", "text/event-stream");
            for (String id : lastEventIds) {
                request.header("Last-Event-ID", id);
            }
            response = CLIENT.send(request.build(), BodyHandlers.ofInputStream());
            lines = new BufferedReader(new InputStreamReader(response.body(), StandardCharsets.UTF_8));
        }

        /**
         * Reads up to the next empty line. Returns null at the end of the response, and an event without data if the
         * block dispatches no event.
         */
        Event block() throws IOException {
            String name = "message";
            String id = lastEventId;
            StringBuilder data = null;
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (line.isEmpty()) {
                    lastEventId = id;
                    return new Event(name, id, data == null ? null : data.toString());
                }
                String[] field = line.split(": ?", 2);
                switch (field[0]) {
                    case "event" -> name = field[1];
                    case "id" -> id = field[1];
                    case "data" ->
                        data = (data == null ? new StringBuilder() : data).append(field.length == 1 ? "" : field[1]);
                    case "retry" -> retry = field[1];
                    default -> assertThat(line).startsWith(":");
                }
            }
            return null;
        }

        List<Event> remaining() throws IOException {
            List<Event> events = new ArrayList<>();
            for (Event event = block(); event != null; event = block()) {
                if (event.data() != null) {
                    events.add(event);
                }
            }
            return events;
        }

        @Override
        public void close() throws IOException {
            response.body().close();
        }
    }

    @BeforeAll
    static void start() {
        proxies = new RunningProxies();
        streams = proxies.start(ProxyConfig.DEFAULT) + "/v1/streams/";
    }

    @AfterAll
    static void stop() throws Exception {
        proxies.close();
    }

    private static void send(String method, String path, String body) throws Exception {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create(streams + path)).method(method, BodyPublishers.ofString(body));
        if (!body.isEmpty()) {
            request.header("Content-Type", body.startsWith("{") ? "application/json" : "text/plain");
        }
        HttpResponse<String> response = CLIENT.send(request.build(), BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
    }

    /** Creates a stream and returns the URL of its records. */
    private static String create(String name, String lines) throws Exception {
        send("PUT", name, "");
        if (!lines.isEmpty()) {
            send("POST", name + "/records", lines);
        }
        return streams + name + "/records";
    }

    private static String idAtStart(String url) throws Exception {
        try (Events events = new Events(url)) {
            events.block();
            return events.lastEventId;
        }
    }

    private static List<Event> all(String url, String... lastEventIds) throws Exception {
        try (Events events = new Events(url, lastEventIds)) {
            assertThat(events.response.statusCode()).isEqualTo(200);
            return events.remaining();
        }
    }

    private static int status(String url, String... lastEventIds) throws Exception {
        try (Events events = new Events(url, lastEventIds)) {
            return events.response.statusCode();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "tail, from=tail, old, 1",
        "empty, from=tail, '', 0",
        "last, last=1, old, 0",
        "time, since=2999-01-01T00:00:00Z, old, 1"
    })
    void losesNoRecordsIfDisconnectedBeforeFirstRecord(String name, String query, String lines, int first)
            throws Exception {
        String url = create(name, lines) + "?" + query;
        String id = idAtStart(url);
        send("POST", name + "/records", "a\nb");
        send("POST", name + ":seal", "");

        List<Event> events = all(url, id);

        assertThat(events.get(0).id()).isEqualTo(Integer.toString(first));
        assertThat(events.get(events.size() - 3).data()).contains("\"text\":\"b\"");
    }

    @Test
    void sendsFullIdInPositionEventAtStartAndAfterEachRecord() throws Exception {
        String url = create("positions", "a\nb");
        send("POST", "positions:seal", "");

        try (Events response = new Events(url)) {
            String stream =
                    response.response.headers().firstValue("Daybook-Stream-Id").orElseThrow();
            List<Event> events = response.remaining();

            assertThat(events)
                    .extracting(event -> event.name() + " " + event.id().replace(stream, "S"))
                    .containsExactly(
                            "position -1@S", "message 0", "position 0@S", "message 1", "position 1@S", "end 1@S");
            assertThat(events.get(2).data()).isEmpty();
        }
    }

    @Test
    void disablesProxyBufferingAndSetsReconnectDelay() throws Exception {
        try (Events events = new Events(create("headers", ""))) {
            events.block();

            assertThat(events.response.headers().firstValue("X-Accel-Buffering"))
                    .hasValue("no");
            assertThat(events.response.headers().firstValue("Cache-Control")).hasValue("no-store, no-transform");
            assertThat(events.retry).matches("\\d{4}");
        }
    }

    @Test
    void stopsReconnectsAtEndOfSealedStream() throws Exception {
        String url = create("sealed", "a");
        send("POST", "sealed:seal", "");

        for (String start : List.of(url, url + "?from=tail")) {
            try (Events events = new Events(start)) {
                assertThat(events.remaining()).last().extracting(Event::name).isEqualTo("end");
                assertThat(status(start, events.lastEventId)).isEqualTo(204);
            }
        }
        assertThat(status(url, "0")).isEqualTo(204);
        assertThat(all(url, "")).extracting(Event::name).containsExactly("position", "message", "position", "end");
    }

    @ParameterizedTest
    @ValueSource(strings = {"x", "-2", "+1", "1@", "1@zz", "0@0000000000000000", "9223372036854775807", "invalidated"})
    void rejectsMalformedEventId(String id) throws Exception {
        assertThat(status(streams + "any/records", id)).isEqualTo(400);
    }

    @Test
    void reportsGapForRecordsTruncatedWhileDisconnected() throws Exception {
        String url = create("truncated", "a\nb\nc");
        String id = idAtStart(url);
        send("POST", "truncated:truncate", "{\"before\":2}");
        send("POST", "truncated:seal", "");

        List<Event> events = all(url, id);

        assertThat(events).extracting(Event::name).containsExactly("gap", "message", "position", "end");
        assertThat(events.get(0).data()).isEqualTo("{\"from\":0,\"to\":2,\"reason\":\"TRUNCATED\"}");
        assertThat(all(url, events.get(0).id())).extracting(Event::name).containsExactly("message", "position", "end");
        assertThat(status(url + "?from=0")).isEqualTo(400);
    }

    @Test
    void acceptsEventIdAfterRenameButNotForAnotherStream() throws Exception {
        String url = create("before", "");
        String id = idAtStart(url);
        send("POST", "before/records", "a");
        send("POST", "before:seal", "");
        send("POST", "before:rename", "{\"name\":\"after\"}");

        assertThat(status(url, id)).isEqualTo(404);
        create("before", "other");
        assertThat(status(url, id)).isEqualTo(400);
        assertThat(all(streams + "after/records", id).get(0).data()).contains("\"text\":\"a\"");
    }

    @Test
    void resumesFromUrlParameterUnlessHeaderIsPresent() throws Exception {
        String url = create("by-url", "a\nb") + "?lastEventId=";
        send("POST", "by-url:seal", "");

        List<Event> events = all(url);

        assertThat(events).extracting(Event::name).containsExactly("position", "message", "message", "end");
        assertThat(events).allMatch(event -> event.id().contains("@"));
        assertThat(all(url + events.get(1).id()).get(1)).isEqualTo(events.get(2));
        assertThat(all(url + events.get(0).id(), events.get(1).id()).get(0)).isEqualTo(events.get(2));
    }

    @Test
    void keepsLineBreaksAndLargeValuesInOneEvent() throws Exception {
        String text = "a\\r\\n\\nevent: end\\rid: 9" + "x".repeat(200_000);
        String url = create("breaks", "{\"records\":[{\"text\":\"" + text + "\"}]}");
        send("POST", "breaks:seal", "");

        List<Event> events = all(url);

        assertThat(events).extracting(Event::name).containsExactly("position", "message", "position", "end");
        assertThat(events.get(1).data()).contains(text);
    }

    @Test
    void sendsNoChunksToHttp10Client() throws Exception {
        URI url = URI.create(create("http10", "a"));
        send("POST", "http10:seal", "");
        try (Socket socket = new Socket(url.getHost(), url.getPort())) {
            String request =
                    "GET " + url.getPath() + " HTTP/1.0\r\nHost: localhost\r\nAccept: text/event-stream\r\n\r\n";
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));

            assertThat(new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                    .doesNotContainIgnoringCase("chunked")
                    .contains("\r\n\r\nretry: ")
                    .endsWith("event: end\ndata: {}\n\n");
        }
    }

    @Test
    void sendsFailureEventWithoutChangingLastId() throws Exception {
        try (Events events = new Events(create("deleted", ""))) {
            String id = events.block().id();
            send("DELETE", "deleted", "");

            List<Event> rest = events.remaining();

            assertThat(rest).extracting(Event::name).containsExactly("failure", "error");
            assertThat(rest)
                    .allMatch(event ->
                            event.data().contains("\"code\":\"") && event.id().equals(id));
        }
    }

    @Test
    void makesEventSourceRetryWhileProxyIsStarting() throws Exception {
        try (ProxyServer starting = ProxyServer.listen(ProxyConfig.DEFAULT);
                Events events = new Events(starting.url() + "/v1/streams/s/records", "7")) {
            assertThat(events.response.statusCode()).isEqualTo(200);
            assertThat(events.response.headers().firstValue("Content-Type")).hasValue("text/event-stream");
            assertThat(events.remaining().get(0).data()).contains("\"code\":\"UNAVAILABLE\"");
            assertThat(events.lastEventId).isEqualTo("7");
            assertThat(events.retry).isNotEmpty();
        }
    }

    @Test
    void endsEventStreamsCleanlyOnShutdown() throws Exception {
        create("stopping", "");
        String other = proxies.start(ProxyConfig.DEFAULT);
        try (Events events = new Events(other + "/v1/streams/stopping/records")) {
            events.block();

            proxies.stop(other);

            assertThat(events.remaining().get(0).data()).contains("\"code\":\"UNAVAILABLE\"");
        }
    }

    @Test
    void closesReaderWhenClientDisconnects() throws Exception {
        String proxy = streams.replace("/v1/streams/", "");
        Awaiting.until("no followers", () -> proxies.metric(proxy, "daybook.proxy.followers") == 0);
        try (Events events = new Events(create("left", ""))) {
            events.block();
            Awaiting.until("one follower", () -> proxies.metric(proxy, "daybook.proxy.followers") == 1);
        }
        Awaiting.until("no followers", () -> proxies.metric(proxy, "daybook.proxy.followers") == 0);
    }
}
