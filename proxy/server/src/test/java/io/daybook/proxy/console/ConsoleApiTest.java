package io.daybook.proxy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.console.ConsoleResponses.ConsumerList;
import io.daybook.proxy.console.ConsoleResponses.ConsumerRow;
import io.daybook.proxy.console.ConsoleResponses.StreamDetails;
import io.daybook.proxy.console.ConsoleResponses.StreamList;
import io.daybook.proxy.console.ConsoleResponses.StreamRow;
import io.daybook.proxy.server.ProxyConfig;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConsoleApiTest {
    private static final RunningProxies PROXIES = new RunningProxies();
    private static final ObjectMapper JSON = new ObjectMapper();

    private static BlockingWebClient streams;
    private static BlockingWebClient admin;

    @BeforeAll
    static void start() throws Exception {
        String url = PROXIES.start(ProxyConfig.DEFAULT);
        streams = BlockingWebClient.of(url + "/v1/streams");
        admin = BlockingWebClient.of(PROXIES.admin(url));
        change(HttpMethod.PUT, "/audit", "{}");
        change(HttpMethod.PUT, "/eu%2Forders", "{\"retentionAge\":\"7d\",\"initialOffset\":9007199254740993}");
        change(HttpMethod.PUT, "/us%2FOrders", "{}");
        change(HttpMethod.POST, "/eu%2Forders/records", "{\"records\":[{\"text\":\"a\"},{\"text\":\"b\"}]}");
        change(HttpMethod.PUT, "/eu%2Forders/cursors/billing", "{\"offset\":9007199254740993}");
        change(HttpMethod.PUT, "/audit/cursors/archive", "{\"offset\":0}");
        Awaiting.until("the lag is measured", () -> list("").totals().lag() == 2);
    }

    @AfterAll
    static void stop() throws Exception {
        PROXIES.close();
    }

    @Test
    void filtersSortsAndPagesStreams() throws IOException {
        assertThat(names("")).containsExactly("audit", "eu/orders", "us/Orders");
        assertThat(names("?filter=ORDER&sort=-name")).containsExactly("us/Orders", "eu/orders");
        assertThat(names("?sort=-lag&limit=2")).containsExactly("eu/orders", "audit");
        assertThat(names("?skip=2")).containsExactly("us/Orders");
        assertThat(names("?skip=3")).isEmpty();
        assertThat(list("?filter=order&limit=1").matching()).isEqualTo(2);
    }

    @Test
    void describesTheStreamOfALedgerWithExactOffsets() throws IOException {
        Map<?, ?> stream = JSON.readValue(streams.get("/eu%2Forders").content().array(), Map.class);
        Object ledger = ((Map<?, ?>) ((List<?>) stream.get("ledgers")).get(0)).get("ledger");
        Object id = get("/api/v2/ledgers/" + ledger, Map.class).get("streamId");

        StreamDetails details = get("/api/v2/streams/" + id, StreamDetails.class);

        assertThat(names("?ids=" + id)).containsExactly("eu/orders");
        assertThat(details.stream().name()).isEqualTo("eu/orders");
        assertThat(details.stream().status().bytes()).isPositive();
        assertThat(details.stream().status().retentionMillis()).isEqualTo(7 * 86_400_000L);
        assertThat(details.consumers()).singleElement().satisfies(consumer -> {
            assertThat(consumer.offset()).isEqualTo("9007199254740993");
            assertThat(consumer.oldestUnread()).isNotNull();
        });
    }

    @Test
    void listsTheConsumersOfAllStreams() throws IOException {
        assertThat(get("/api/v2/consumers?sort=-lag", ConsumerList.class).consumers())
                .extracting(ConsumerRow::stream, ConsumerRow::name, ConsumerRow::lag)
                .containsExactly(tuple("eu/orders", "billing", 2L), tuple("audit", "archive", 0L));
        assertThat(get("/api/v2/consumers?filter=AUD", ConsumerList.class).matching())
                .isEqualTo(1);
    }

    @Test
    void listsANewStreamImmediatelyAndForgetsADeletedOne() throws IOException {
        change(HttpMethod.PUT, "/temporary", "{}");
        assertThat(names("?filter=temp")).containsExactly("temporary");

        assertThat(streams.delete("/temporary").status().code()).isEqualTo(204);
        assertThat(names("?filter=temp")).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "/api/v2/streams?sort=size, 400, must be one of",
        "/api/v2/streams?limit=201, 400, from 1 to 200",
        "/api/v2/streams?skip=-1, 400, skip is '-1'",
        "/api/v2/streams?prefix=a, 400, unknown parameter 'prefix'",
        "/api/v2/streams?filter=a&filter=b, 400, is repeated",
        "/api/v2/streams?ids=1, 400, is not a stream id",
        "/api/v2/streams/audit, 400, is not a stream id",
        "/api/v2/streams/0123456789abcdef, 404, 0123456789abcdef",
        "/api/v2/streams?by=group, 400, must be stream or topic",
        "/api/v2/topics/missing, 404, missing",
        "/api/v2/topics/eu/orders, 400, is not a topic name",
        "/api/v2/topics/audit?limit=1, 400, unknown parameter 'limit'",
        "/api/v2/topics/audit/configs, 501, set proxy.kafka.port",
        "/api/v2/history?from=1, 400, unknown parameter 'from'",
        "/api/v2/history/1, 404, unknown path"
    })
    void rejectsInvalidRequests(String path, int status, String message) {
        AggregatedHttpResponse response = admin.get(path);

        assertThat(response.status().code()).isEqualTo(status);
        assertThat(response.contentUtf8()).contains(message);
    }

    @Test
    void servesTheChartLibrary() {
        AggregatedHttpResponse library = admin.get("/console/uplot/uPlot.esm.js");

        assertThat(library.status().code()).isEqualTo(200);
        assertThat(library.contentType().subtype()).isEqualTo("javascript");
    }

    private static void change(HttpMethod method, String path, String json) {
        RequestHeaders headers =
                RequestHeaders.builder(method, path).contentType(MediaType.JSON).build();
        AggregatedHttpResponse response = streams.execute(headers, json);
        assertThat(response.status().isSuccess()).as(response.contentUtf8()).isTrue();
    }

    private static List<String> names(String query) throws IOException {
        return list(query).streams().stream().map(StreamRow::name).toList();
    }

    private static StreamList list(String query) throws IOException {
        return get("/api/v2/streams" + query, StreamList.class);
    }

    private static <T> T get(String path, Class<T> type) throws IOException {
        AggregatedHttpResponse response = admin.get(path);
        assertThat(response.status().code()).as(response.contentUtf8()).isEqualTo(200);
        return JSON.readValue(response.content().array(), type);
    }
}
