package io.daybook.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamWriter;
import java.io.BufferedReader;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The contract of docs/reference/http.md, as a plain HTTP client sees it. */
class HttpApiTest {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static RunningProxies proxies;
    private static String url;
    private static String other;

    @BeforeAll
    static void start() {
        proxies = new RunningProxies();
        url = proxies.start(ProxyConfig.DEFAULT) + "/v1/streams";
        other = proxies.start(ProxyConfig.DEFAULT) + "/v1/streams";
    }

    @AfterAll
    static void stop() throws Exception {
        proxies.close();
    }

    private static HttpResponse<String> send(String method, String target, String body, String... headers)
            throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(target))
                .method(method, body.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return CLIENT.send(request.build(), BodyHandlers.ofString());
    }

    private static HttpResponse<String> appendText(String stream, String text) throws Exception {
        return send("POST", url + "/" + stream + "/records", text, "Content-Type", "text/plain");
    }

    private static HttpResponse<String> appendJson(String stream, String json) throws Exception {
        return send("POST", url + "/" + stream + "/records", json, "Content-Type", "application/json");
    }

    @Test
    void createsListsAndDeletesStreams() throws Exception {
        assertThat(send("PUT", url + "/things%2Fa%3Ab", "").statusCode()).isEqualTo(201);
        HttpResponse<String> again = send("PUT", url + "/things%2Fa%3Ab", "");
        assertThat(again.statusCode()).isEqualTo(409);
        assertThat(again.headers().firstValue("content-type")).hasValue("application/problem+json");
        assertThat(again.body()).contains("\"code\":\"ALREADY_EXISTS\"").contains("choose another name");
        assertThat(send("GET", url + "?prefix=things", "").body())
                .isEqualTo("{\"streams\":[{\"name\":\"things/a:b\"}]}\n");
        assertThat(send("GET", url + "/things%2Fa%3Ab", "").body()).contains("\"head\":0,\"tail\":0,\"sealed\":false");
        assertThat(send("DELETE", url + "/things%2Fa%3Ab", "").statusCode()).isEqualTo(204);
        assertThat(send("GET", url + "/things%2Fa%3Ab", "").statusCode()).isEqualTo(404);
    }

    @Test
    void refusesTruncationAndSealWithOldFenceThroughEveryProxy() throws Exception {
        send("PUT", url + "/fenced", "");
        send("POST", url + "/fenced/records?fence=2", "a\nb", "Content-Type", "text/plain");

        for (String proxy : List.of(url, other)) {
            assertThat(List.of(
                            send("POST", proxy + "/fenced:truncate?fence=1", "{\"before\":2}"),
                            send("POST", proxy + "/fenced:seal?fence=1", "")))
                    .allSatisfy(response -> assertThat(response.body()).contains("FENCE_REJECTED", "\"actual\":2"));
            assertThat(send("POST", proxy + "/fenced:truncate?fence=2", "{\"before\":1}")
                            .body())
                    .contains("\"head\":1,\"tail\":2,\"sealed\":false");
        }
        assertThat(send("POST", other + "/fenced:seal?fence=2", "").body()).contains("\"sealed\":true");
    }

    @Test
    void returnsLastTxidOfTruncatedStream() throws Exception {
        send("PUT", url + "/txids", "{\"txidMode\":\"APPLICATION\"}");
        appendJson("txids", "{\"records\":[{\"text\":\"a\",\"txid\":10},{\"text\":\"b\",\"txid\":30}]}");
        send("POST", url + "/txids:seal", "");
        assertThat(send("GET", url + "/txids:txids", "").body()).isEqualTo("{\"first\":10,\"last\":30}\n");

        send("POST", url + "/txids:truncate", "{\"before\":2}");

        assertThat(send("GET", other + "/txids:txids", "").body()).isEqualTo("{\"last\":30}\n");
    }

    @Test
    void mergesProperties() throws Exception {
        send("PUT", url + "/described", "{\"properties\":{\"a\":\"1\",\"b\":\"2\"}}");

        assertThat(send("PATCH", url + "/described", "{\"properties\":{\"a\":null,\"c\":\"3\"}}")
                        .body())
                .contains("\"properties\":{\"b\":\"2\",\"c\":\"3\"}");
        assertThat(send("PATCH", url + "/described", "{\"properties\":{\"a\":1}}")
                        .statusCode())
                .isEqualTo(400);
        assertThat(send("PATCH", url + "/described", "{\"properties\":null}").body())
                .doesNotContain("properties");
    }

    @Test
    void ignoresCacheBustersOnEveryKindOfRequest() throws Exception {
        assertThat(List.of(
                        send("PUT", url + "/busted?timestamp=1", ""),
                        send("POST", url + "/busted/records?timestamp=1&_=2", "a", "Content-Type", "text/plain"),
                        send("GET", url + "/busted/records?timestamp=1&time=2&nocache", "", "Accept", "text/html"),
                        send("PATCH", url + "/busted?t=1", "{}"),
                        send("DELETE", url + "/busted?ts=1", "")))
                .allSatisfy(response -> assertThat(response.statusCode()).isBetween(200, 204));
    }

    @Test
    void sendsDataLinesOnlyForRecordsUntilEndOfEvents() throws Exception {
        send("PUT", url + "/data-lines", "");
        appendText("data-lines", "a\nb");
        send("POST", url + "/data-lines:seal", "");

        String events = send("GET", url + "/data-lines/records", "", "Accept", "text/event-stream")
                .body();

        assertThat(events.substring(0, events.indexOf("event: end")).lines().filter(line -> line.startsWith("data:")))
                .hasSize(2)
                .allMatch(line -> line.contains("\"offset\""));
    }

    @Test
    void rejectsRequestWithIdOfReplacedStream() throws Exception {
        send("PUT", url + "/pinned", "");
        String id = appendText("pinned", "old")
                .headers()
                .firstValue("Daybook-Stream-Id")
                .orElseThrow();
        for (String proxy : List.of(url, other)) {
            assertThat(send("POST", proxy + "/pinned/records?id=" + id, "x", "Content-Type", "text/plain")
                            .statusCode())
                    .isEqualTo(200);
        }
        send("DELETE", other + "/pinned?id=" + id, "");
        send("PUT", other + "/pinned", "");
        appendText("pinned", "new");

        for (String proxy : List.of(url, other)) {
            assertThat(List.of(
                            send("GET", proxy + "/pinned?id=" + id, ""),
                            send("GET", proxy + "/pinned/records?id=" + id, ""),
                            send("POST", proxy + "/pinned/records?id=" + id, "x", "Content-Type", "text/plain"),
                            send("POST", proxy + "/pinned:truncate?id=" + id, "{\"before\":1}"),
                            send("POST", proxy + "/pinned:seal?id=" + id, "")))
                    .allMatch(response -> response.statusCode() == 404);
            send("DELETE", proxy + "/pinned?id=" + id, "");
        }
        assertThat(send("GET", url + "/pinned", "").body()).contains("\"head\":0,\"tail\":1,\"sealed\":false");
        assertThat(send("GET", url + "/pinned?id=7", "").statusCode()).isEqualTo(400);
    }

    @Test
    void doesNotResumeEventsInNewStreamWithSameName() throws Exception {
        send("PUT", url + "/resumed", "");
        appendText("resumed", "a\nb");
        send("POST", url + "/resumed:seal", "");
        String events = send("GET", url + "/resumed/records", "", "Accept", "text/event-stream")
                .body();
        String afterFirst = events.lines()
                .filter(line -> line.startsWith("id:0@"))
                .findFirst()
                .orElseThrow()
                .substring(3);
        String[] resume = {"Accept", "text/event-stream", "Last-Event-ID", afterFirst};
        assertThat(send("GET", url + "/resumed/records", "", resume).body()).startsWith("id: 1\n");

        send("DELETE", url + "/resumed", "");
        send("PUT", url + "/resumed", "");
        appendText("resumed", "c\nd");
        send("POST", url + "/resumed:seal", "");

        assertThat(send("GET", url + "/resumed/records", "", resume).body())
                .contains("\"status\":400", "belongs to stream");
    }

    @Test
    void storesEachLineAsRecord() throws Exception {
        send("PUT", url + "/lines", "");
        assertThat(appendText("lines", "one\n\ntwo").body()).startsWith("{\"firstOffset\":0,\"lastOffset\":2,");
        assertThat(appendText("lines", "three\r\n").body()).startsWith("{\"firstOffset\":3,\"lastOffset\":3,");

        assertThat(send("GET", url + "/lines/records", "", "Accept", "text/plain")
                        .body())
                .isEqualTo("one\n\ntwo\nthree\r\n");
        assertThat(send("GET", url + "/lines/records?from=2&limit=1", "").body())
                .matches(
                        "\\{\"records\":\\[\\{\"offset\":2,\"timestamp\":\\d+,\"text\":\"two\",\"value\":\"dHdv\"}],\"next\":3,\"tail\":4}\n");
        assertThat(appendText("lines", "").statusCode()).isEqualTo(400);
    }

    @Test
    void describesTheLedgersOfAStream() throws Exception {
        send("PUT", url + "/kept", "");
        appendText("kept", "one");

        assertThat(send("GET", url + "/kept", "").body())
                .containsPattern("\"ledgers\":\\[\\{\"ledger\":\\d+,\"state\":\"OPEN\",\"from\":0}");
    }

    @Test
    void storesKeysHeadersAndBinaryValues() throws Exception {
        send("PUT", url + "/rich", "");
        String record = "{\"value\":\"AP8=\",\"key\":\"k\",\"headers\":{\"a\":\"b\"}}";
        assertThat(appendJson("rich", "{\"records\":[" + record + ",{\"value\":null,\"key\":\"k\"}]}")
                        .statusCode())
                .isEqualTo(200);

        assertThat(send("GET", url + "/rich/records", "").body())
                .contains("\"key\":\"k\",\"headers\":[{\"name\":\"a\",\"value\":\"b\"}],\"value\":\"AP8=\"")
                .contains("\"value\":null");
    }

    @Test
    void appliesAppendAtMostOnce() throws Exception {
        send("PUT", url + "/once", "");
        String numbered = "{\"records\":[{\"text\":\"x\"}],\"producer\":{\"id\":\"p\",\"epoch\":0,\"sequence\":0}}";
        assertThat(appendJson("once", numbered).body())
                .contains("\"firstOffset\":0")
                .doesNotContain("duplicate");
        assertThat(appendJson("once", numbered).body())
                .isEqualTo("{\"firstOffset\":0,\"lastOffset\":0,\"duplicate\":true}\n");

        HttpResponse<String> refused = appendJson("once", "{\"records\":[{\"text\":\"y\"}],\"expectedOffset\":\"0\"}");
        assertThat(refused.statusCode()).isEqualTo(400);
        assertThat(refused.body())
                .contains("\"code\":\"CONDITION_FAILED\"")
                .contains("\"outcome\":\"NOT_APPLIED\",\"actual\":1");
    }

    @Test
    void streamsNewRecordsAndResumesAfterLastEventId() throws Exception {
        send("PUT", url + "/live", "");
        appendText("live", "one\ntwo");
        HttpRequest tail = HttpRequest.newBuilder(URI.create(url + "/live/records"))
                .headers("Accept", "text/event-stream", "Last-Event-ID", "0")
                .build();
        try (InputStream events =
                        CLIENT.send(tail, BodyHandlers.ofInputStream()).body();
                BufferedReader lines = new BufferedReader(new InputStreamReader(events, StandardCharsets.UTF_8))) {
            assertThat(lines.readLine()).isEqualTo("id: 1");
            assertThat(lines.readLine()).startsWith("data: {\"offset\":1,").contains("\"text\":\"two\"");
            assertThat(lines.readLine()).isEmpty();
            appendText("live", "three");
            assertThat(lines.readLine()).isEqualTo("id: 2");
            assertThat(lines.readLine()).contains("\"text\":\"three\"");
            assertThat(send("POST", url + "/live:seal", "").body()).contains("\"sealed\":true");
            assertThat(lines.lines().toList()).contains("event: end");
        }
    }

    @Test
    void truncatesAndReportsTheNewHead() throws Exception {
        send("PUT", url + "/old", "");
        appendText("old", "a\nb\nc");
        assertThat(send("POST", url + "/old:truncate", "{\"before\":2}").body()).contains("\"head\":2,\"tail\":3");
        HttpResponse<String> gone = send("GET", url + "/old/records?from=0", "");
        assertThat(gone.statusCode()).isEqualTo(400);
        assertThat(gone.body()).contains("\"code\":\"OFFSET_TRUNCATED\"").contains("\"actual\":2");
    }

    @Test
    void forwardsRequestsToTheOwner() throws Exception {
        send("PUT", url + "/shared", "");
        new ProxyCalls().fetch(url.replace("/v1/streams", ""), "shared").join();
        appendText("shared", "here");
        HttpResponse<String> there = send("POST", other + "/shared/records", "there", "Content-Type", "text/plain");
        assertThat(there.body()).startsWith("{\"firstOffset\":1,");
        assertThat(send("GET", other + "/shared", "").body()).contains("\"owner\":\"" + url.replace("/v1/streams", ""));
        assertThat(send("POST", other + "/shared:seal", "").body()).contains("\"sealed\":true");
    }

    @Test
    void explainsWhyRequestIsInvalid() throws Exception {
        send("PUT", url + "/strict", "");
        String records = url + "/strict/records";
        assertThat(send("GET", url + "/strict/nothing", "").statusCode()).isEqualTo(404);
        assertThat(send("POST", url + "/strict", "").statusCode()).isEqualTo(405);
        assertThat(send("POST", records, "x").statusCode()).isEqualTo(415);
        assertThat(send("GET", records + "?from=yesterday", "").body())
                .contains("from is head, tail or a whole number");
        assertThat(send("GET", records + "?limit=0", "").body()).contains("limit is a whole number from 1 to 10000");
        for (String json : new String[] {
            "",
            "x",
            "[]",
            "{",
            "{\"records\":1}",
            "{\"records\":[]}",
            "{\"records\":[{}]}",
            "{\"records\":[{\"text\":1}]}",
            "{\"records\":[{\"value\":\"*\"}]}",
            "{\"records\":[{\"text\":\"x\"}],\"expectedOffset\":-1}",
            "{\"record\":1}",
            "{\"records\":[{\"text\":\"x\"}]} x",
            "{\"records\":[{\"text\":\"x\"}],\"producer\":{\"id\":\"p\"}}"
        }) {
            HttpResponse<String> refused = appendJson("strict", json);
            assertThat(refused.statusCode()).as(json).isEqualTo(400);
            assertThat(refused.body()).as(json).contains("\"code\":\"INVALID\"");
        }
        HttpResponse<String> large = appendText("strict", "x".repeat(9 << 20));
        assertThat(large.statusCode()).isEqualTo(413);
        assertThat(send("GET", records, "").body()).isEqualTo("{\"records\":[],\"next\":0,\"tail\":0}\n");
    }

    @Test
    void rejectsUnknownQueryParametersOnDestructiveRequests() throws Exception {
        send("PUT", url + "/misspelt", "");
        appendText("misspelt", "a");

        assertThat(List.of(
                        send("POST", url + "/misspelt:truncate?ID=123", "{\"before\":1}"),
                        send("POST", url + "/misspelt:seal?ID", ""),
                        send("DELETE", url + "/misspelt?ID=123", "")))
                .allMatch(response ->
                        response.statusCode() == 400 && response.body().contains("'ID'"));
        assertThat(send("GET", url + "/misspelt?_=123", "").body()).contains("\"head\":0,\"tail\":1,\"sealed\":false");
    }

    @Test
    void endsPageBeforeDeletedLedgerAndFailsNextPage() throws Exception {
        try (Cluster cluster =
                        Cluster.open(SharedCluster.uri(), ClientConfig.DEFAULT).join();
                LedgerClient ledgers = cluster.openLedgers().join();
                Namespace namespace =
                        Namespaces.open(proxies.namespace(), cluster, ledgers).join()) {
            namespace.create("holed").join();
            for (String value : List.of("a", "b", "c")) {
                StreamWriter writer = namespace.openWriter("holed").join();
                writer.append(LogRecord.of(value)).join();
                writer.close().join();
            }
            long ledger = namespace.describe("holed").join().segments().get(1).ledger();
            ledgers.delete(new LedgerId(ledger), OpenOptions.DEFAULT).join();
        }

        assertThat(send("GET", url + "/holed/records", "").body()).contains("\"next\":1,\"tail\":3");
        assertThat(send("GET", url + "/holed/records?from=1", "").body())
                .contains("DATA_LOSS", "continue reading at offset 2");
    }
}
