package io.daybook.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.server.ProxyConfig;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Leaders that use the HTTP API, through any of two proxies. */
@SuppressWarnings("NullAway.Init") // assigned before the tests
class LeaderHandlersTest {
    private static final HttpClient CLIENT =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private static RunningProxies proxies;
    private static List<String> urls;
    private static int requests;

    @BeforeAll
    static void start() {
        proxies = new RunningProxies();
        urls = List.of(proxies.start(ProxyConfig.DEFAULT), proxies.start(ProxyConfig.DEFAULT));
    }

    @AfterAll
    static void stop() throws Exception {
        proxies.close();
    }

    /** Returns the status and the body. Consecutive requests go to different proxies. */
    private static String send(String method, String path, String body) throws Exception {
        HttpRequest.Builder request = HttpRequest.newBuilder(
                        URI.create(urls.get(requests++ % 2) + "/v1/streams/" + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body));
        if (!body.isEmpty()) {
            request.header("Content-Type", body.startsWith("{") ? MediaTypes.JSON : MediaTypes.TEXT);
        }
        HttpResponse<String> response = CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    private static String post(String path) throws Exception {
        return send("POST", path, "");
    }

    /** Returns the query that identifies the new leader. */
    private static String lead(String path) throws Exception {
        String response = post(path);
        assertThat(response).startsWith("200 ");
        return "?leader=" + response.replaceAll("(?s).*\"leader\":\"([^\"]+).*", "$1");
    }

    @Test
    void refusesOtherAppendsUntilTheLeaderResigns() throws Exception {
        send("PUT", "wal", "");
        String leader = lead("wal:lead?lease=1h");

        assertThat(send("POST", "wal/records", "stranger")).contains("FENCE_REJECTED", "excludes other writers");
        assertThat(send("POST", "wal/records?fence=9", "stranger")).contains("FENCE_REJECTED");
        assertThat(send("POST", "wal:truncate?fence=9", "{\"before\":0}")).contains("FENCE_REJECTED");
        assertThat(post("wal:lead?wait=0")).startsWith("409 ").contains("NOT_ELECTED");
        assertThat(post("wal:renew" + leader)).startsWith("204");
        assertThat(send("POST", "wal:append" + leader, "a")).contains("\"firstOffset\":0");
        assertThat(send("GET", "wal:tail", "")).contains("{\"tail\":1}");

        assertThat(post("wal:resign" + leader)).startsWith("204");
        assertThat(send("POST", "wal/records", "b")).contains("\"firstOffset\":1");
        assertThat(post("wal:lead?wait=0")).contains("\"tail\":2", "\"leaseMs\":4000");
    }

    @Test
    void electsStandbyWhenTheLeaseExpiresAndFencesEveryRequestOfTheFormerLeader() throws Exception {
        send("PUT", "expiring", "");
        String former = lead("expiring:lead?lease=1s");
        send("POST", "expiring:append" + former, "a");

        String next = lead("expiring:lead?lease=1h");

        assertThat(List.of(
                        post("expiring:renew" + former),
                        send("POST", "expiring:append" + former, "stale"),
                        send("POST", "expiring:property" + former, "{\"key\":\"k\",\"value\":\"stale\"}"),
                        send("POST", "expiring:truncate" + former, "{\"before\":1}"),
                        post("expiring:seal" + former),
                        post("expiring:resign" + former)))
                .allSatisfy(response -> assertThat(response).startsWith("400 ").contains("FENCE_REJECTED"));
        assertThat(post("expiring:renew" + next)).startsWith("204");
        assertThat(send("POST", "expiring:truncate" + next, "{\"before\":1}")).contains("\"head\":1");
    }

    @Test
    void refusesLeaderOfAnEarlierStreamWithTheSameName() throws Exception {
        send("PUT", "reused", "");
        String former = lead("reused:lead?term=1");
        send("DELETE", "reused", "");
        send("PUT", "reused", "");
        String next = lead("reused:lead?term=1");

        assertThat(send("POST", "reused:append" + former, "stale")).startsWith("404");
        assertThat(post("reused:resign" + former)).startsWith("404");
        assertThat(send("POST", "reused:append" + next, "a")).contains("\"firstOffset\":0");
    }

    @Test
    void refusesLowerTermWithoutDisturbingTheLeader() throws Exception {
        send("PUT", "terms", "");
        String leader = lead("terms:lead?term=2");

        assertThat(post("terms:lead?term=1")).contains("FENCE_REJECTED", "\"actual\":2");
        assertThat(post("terms:lead?wait=0")).contains("NOT_ELECTED", "own term");

        assertThat(send("POST", "terms:append" + leader, "a")).startsWith("200");
    }

    @Test
    void keepsPropertyWhenAnEarlierChangeArrivesLate() throws Exception {
        send("PUT", "pointer", "");
        String set = "pointer:property" + lead("pointer:lead?term=1") + "&sequence=";

        assertThat(send("POST", set + 2, "{\"key\":\"latest\",\"value\":\"20\"}"))
                .startsWith("204");
        assertThat(send("POST", set + 2, "{\"key\":\"latest\",\"value\":\"20\"}"))
                .startsWith("204");
        assertThat(send("POST", set + 1, "{\"key\":\"latest\",\"value\":\"10\"}"))
                .contains("CONDITION_FAILED");

        assertThat(send("GET", "pointer", "")).contains("\"latest\":\"20\"");
    }

    @Test
    void rejectsRequestsWhoseParametersDoNotFit() throws Exception {
        send("PUT", "bad", "");

        assertThat(List.of(
                        post("bad:lead?term=1&lease=5s"),
                        post("bad:lead?term=1&wait=5s"),
                        post("bad:lead?term=-1"),
                        post("bad:lead?lease=10ms"),
                        post("bad:renew"),
                        post("bad:resign?leader=0"),
                        send("POST", "bad:append", "a"),
                        send("POST", "bad/records?leader=1", "a"),
                        send("POST", "bad:property?leader=1-0000000000000001", "{\"key\":\"k\"}")))
                .allSatisfy(response -> assertThat(response).startsWith("400 ").contains("INVALID"));
        assertThat(post("missing:lead")).startsWith("404");
    }
}
