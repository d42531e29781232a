package io.daybook.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.stream.PositionToken;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests that late duplicates of requests are harmless. The Java client connects through a relay that records its
 * requests, and the tests replay them later, as a paused proxy would.
 */
class LateDuplicatesTest {
    private static final List<AggregatedHttpRequest> RECORDED = new CopyOnWriteArrayList<>();
    private static RunningProxies proxies;
    private static WebClient proxy;
    private static Server relay;
    private static Daybook relayed;
    private static Daybook daybook;

    @BeforeAll
    static void start() {
        proxies = new RunningProxies();
        String url = proxies.start(ProxyConfig.DEFAULT);
        proxy = WebClient.of(url.replace("http:", "h2c:"));
        relay = Server.builder()
                .http(new InetSocketAddress("127.0.0.1", 0))
                .serviceUnder(
                        "/",
                        (context, request) ->
                                HttpResponse.of(request.aggregate().thenApply(complete -> {
                                    RECORDED.add(complete);
                                    return proxy.execute(complete);
                                })))
                .build();
        relay.start().join();
        relayed = Daybook.connect("daybook://127.0.0.1:" + relay.activeLocalPort());
        daybook = Daybook.connect(url.replace("http:", "daybook:"));
    }

    @AfterAll
    static void stop() throws Exception {
        relayed.close();
        daybook.close();
        relay.stop().join();
        proxies.close();
    }

    @BeforeEach
    void clearRecordedRequests() {
        RECORDED.clear();
    }

    private static void deliverDuplicates() {
        assertThat(RECORDED).isNotEmpty();
        RECORDED.forEach(request -> proxy.execute(request).aggregate().join());
    }

    private static void append(String stream) {
        try (LogWriter writer = daybook.openWriter(stream)) {
            writer.append("x");
        }
    }

    @Test
    void ignoresLateChangesAfterStreamNameIsReused() {
        daybook.createIfMissing("reused");
        append("reused");
        relayed.truncate("reused", StartPosition.offset(1));
        relayed.seal("reused");
        relayed.async().forceClose("reused", 1).join();
        relayed.delete("reused");
        daybook.createIfMissing("reused");
        append("reused");

        deliverDuplicates();

        StreamInfo info = daybook.describe("reused");
        assertThat(info.head()).isZero();
        assertThat(info.tail()).isEqualTo(1);
        assertThat(info.sealed()).isFalse();
    }

    @Test
    void keepsNewerRecordsAfterLateTruncationAtTail() {
        daybook.createIfMissing("truncated");
        append("truncated");
        assertThat(relayed.truncate("truncated", StartPosition.tail()).head()).isEqualTo(1);
        append("truncated");

        deliverDuplicates();

        assertThat(daybook.describe("truncated").head()).isEqualTo(1);
    }

    @Test
    void doesNotReapplyChangesThatWereUndone() {
        relayed.createIfMissing("undone/deleted");
        daybook.delete("undone/deleted");
        daybook.createIfMissing("undone/a");
        relayed.rename("undone/a", "undone/b");
        daybook.rename("undone/b", "undone/a");
        relayed.configure("undone/a", config -> config.withRetention(Retention.of(Duration.ofDays(1))));
        daybook.configure("undone/a", config -> StreamConfig.DEFAULT);
        daybook.openReader("undone/a", "cursor").close();
        relayed.async().deleteCursor("undone/a", "cursor").join();
        daybook.openReader("undone/a", "cursor").close();

        deliverDuplicates();

        assertThat(daybook.list("undone/")).containsExactly("undone/a");
        assertThat(daybook.describe("undone/a").config()).isEqualTo(StreamConfig.DEFAULT);
        assertThat(daybook.async().cursors("undone/a").join()).hasSize(1);
    }

    @Test
    void rejectsTruncationAtPositionOfAnotherStream() {
        daybook.createIfMissing("positions");
        append("positions");
        StartPosition foreign = StartPosition.token(new PositionToken(new StreamId(1), 1, 0, 0));

        assertThatThrownBy(() -> daybook.truncate("positions", foreign)).isInstanceOf(StreamException.Invalid.class);
    }

    @Test
    void rejectsNamespaceInUriOrSettings() {
        String uri = "daybook://127.0.0.1:" + relay.activeLocalPort();

        assertThatThrownBy(() -> Daybook.connect(uri + "/staging")).hasMessageContaining("namespace");
        assertThatThrownBy(() -> Daybook.connect(uri, Map.of("client.namespace", "staging")))
                .hasMessageContaining("client.namespace");
    }
}
