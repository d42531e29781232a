package io.daybook.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.client.grpc.GrpcClients;
import io.daybook.base.exec.Futures;
import io.daybook.base.seam.HostPort;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogWriter;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.peer.ProxyCalls;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.Record;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests the handover of streams between proxies while writers keep appending. */
class HandoverTest {
    private static final int STREAMS = 30;
    private static final ProxyCalls CALLS = new ProxyCalls();
    private static RunningProxies proxies;
    private static String first;
    private static String second;

    @BeforeAll
    static void start() {
        proxies = new RunningProxies();
        first = proxies.start(ProxyConfig.DEFAULT);
        second = proxies.start(ProxyConfig.DEFAULT);
    }

    @AfterAll
    static void stop() throws Exception {
        proxies.close();
    }

    private static int streams(String proxy) {
        return CALLS.state(proxy).join().streams();
    }

    @Test
    void drainsProxyWithoutInterruptingWriters() throws Exception {
        // The test counts streams, so it needs proxies that no other test uses.
        try (RunningProxies own = new RunningProxies()) {
            drainAndResume(own.start(ProxyConfig.DEFAULT), own.start(ProxyConfig.DEFAULT));
        }
    }

    private static void drainAndResume(String first, String second) {
        // Listing the states also makes the proxies discover each other.
        assertThat(CALLS.states(first).join()).extracting(ProxyState::address).containsExactly(first, second);
        CALLS.states(second).join();
        try (Daybook daybook = Daybook.connect(first.replace("http:", "daybook:"))) {
            daybook.createIfMissing("s0");
            // The owners of the other streams depend on the hashes of the stream names and the proxies' ports.
            CALLS.fetch(first, "s0").join();
            List<LogWriter> writers = new ArrayList<>();
            for (int i = 0; i < STREAMS; i++) {
                daybook.createIfMissing("s" + i);
                writers.add(daybook.openWriter("s" + i));
                writers.get(i).append("before");
            }
            assertThat(streams(first)).as("all were asked for here").isBetween(1, STREAMS - 1);
            assertThat(streams(first) + streams(second)).isEqualTo(STREAMS);

            assertThat(CALLS.drain(first, false).join()).matches(proxy -> proxy.draining() && proxy.streams() == 0);
            assertThat(streams(second)).isEqualTo(STREAMS);
            // The new owner opens a segment in advance, so the next append does not have to wait for one.
            awaitOpenSegment(daybook, "s0", 1);
            for (LogWriter writer : writers) {
                assertThat(writer.append("after").firstOffset()).isEqualTo(1);
            }
            assertThat(streams(first)).isZero();

            assertThat(CALLS.drain(first, true).join().draining()).isFalse();
            CALLS.fetch(first, "s3").join();
            assertThat(streams(first)).isEqualTo(1);
            assertThat(writers.get(3).append("back").firstOffset()).isEqualTo(2);
            writers.forEach(LogWriter::close);
        }
    }

    private static void awaitOpenSegment(Daybook daybook, String stream, long startOffset) {
        StreamInfo.Segment last;
        do {
            List<StreamInfo.Segment> all =
                    daybook.async().describe(stream).join().segments();
            last = all.getLast();
        } while (!last.state().equals("OPEN"));
        assertThat(last.startOffset()).isEqualTo(startOffset);
    }

    @Test
    void rejectsHandoverToProxyOutsideTheCluster() {
        assertThatThrownBy(() -> CALLS.give(first, "s", "http://127.0.0.1:1").join())
                .extracting(Futures::cause)
                .isInstanceOf(StreamException.Unavailable.class)
                .asString()
                .contains("no proxy of this cluster is at http://127.0.0.1:1");
    }

    @Test
    void forwardsUnaryAppendToTheOwner() {
        CALLS.states(first).join();
        CALLS.states(second).join();
        try (Daybook daybook = Daybook.connect(first.replace("http:", "daybook:"))) {
            daybook.createIfMissing("one-call");
        }
        CALLS.fetch(second, "one-call").join();
        AppendRequest request = AppendRequest.newBuilder()
                .setStream("one-call")
                .addRecords(Record.newBuilder().setValue(ByteString.copyFromUtf8("x")))
                .build();

        assertThat(GrpcClients.newClient(first, DataGrpc.DataBlockingStub.class)
                        .append(request)
                        .getFirstOffset())
                .isZero();
        assertThat(GrpcClients.newClient(second, DataGrpc.DataBlockingStub.class)
                        .append(request)
                        .getFirstOffset())
                .isEqualTo(1);
    }

    @Test
    void keepsAppendOrderUnderRateLimit() throws Exception {
        ProxyConfig slow = new ProxyConfig(
                new HostPort("127.0.0.1", 0), "127.0.0.1", new Limits(Duration.ofMinutes(1), 20_000, 0));
        try (RunningProxies alone = new RunningProxies();
                Daybook daybook = Daybook.connect(alone.start(slow).replace("http:", "daybook:"))) {
            daybook.createIfMissing("paced");
            StreamWriter writer = daybook.async().openWriter("paced").join();
            List<CompletableFuture<AppendResult>> results = new ArrayList<>();
            for (int i = 0; i < 40; i++) {
                String text = i % 3 == 0 ? "" : "x".repeat(1_500);
                // Send each record separately, so that it becomes its own request.
                results.add(writer.append(LogRecord.of(text)));
                if (i % 8 == 7) {
                    results.get(i).join();
                }
            }
            for (int i = 0; i < results.size(); i++) {
                assertThat(results.get(i).join().firstOffset()).isEqualTo(i);
            }
        }
    }

    @Test
    void continuesWatchAfterProxyStops() throws Exception {
        String ending = proxies.start(ProxyConfig.DEFAULT);
        try (Daybook daybook =
                Daybook.connect((ending + "," + first).replace("http://", "").replaceFirst("^", "daybook://"))) {
            BlockingQueue<String> news = new LinkedBlockingQueue<>();
            AutoCloseable watch = daybook.async().watch(() -> news.add("news"));
            assertThat(news.poll(30, TimeUnit.SECONDS)).as("at once").isNotNull();
            daybook.createIfMissing("new-1");
            assertThat(news.poll(30, TimeUnit.SECONDS)).isNotNull();
            proxies.stop(ending);
            assertThat(news.poll(30, TimeUnit.SECONDS))
                    .as("from the next proxy")
                    .isNotNull();
            watch.close();
            news.clear();
            daybook.createIfMissing("new-2");
            daybook.list("new");
            assertThat(news.poll(1, TimeUnit.SECONDS)).as("after the end").isNull();
        }
    }
}
