package io.daybook.proxy.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.RunningProxies;
import io.daybook.proxy.owned.Appends;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.service.Forwarder.Route;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordParts;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class ProxyCallsTest {
    private static final List<LogRecord> RECORDS = List.of(LogRecord.of("record"));

    private final ProxyCalls calls = new ProxyCalls();
    private final List<ServiceRequestContext> received = new CopyOnWriteArrayList<>();

    @Test
    void cancelsOnlyTheCallsInFlightToOneProxy() throws Exception {
        try (Server failed = startHungProxy();
                Server other = startHungProxy()) {
            Route route = new Route(url(failed), "s", new StreamId(1), 1, "");
            List<CompletableFuture<?>> cancelled =
                    List.of(appendInSession(failed), calls.append(route, RECORDS, AppendOptions.DEFAULT));
            Awaiting.until("both calls arrive", () -> received.size() == 2);
            CompletableFuture<?> unrelated = appendInSession(other);
            Awaiting.until("the unrelated call arrives", () -> received.size() == 3);

            calls.cancelCalls(url(failed));

            for (CompletableFuture<?> call : cancelled) {
                Awaiting.until("the call ends", call::isDone);
                assertUnavailable(call, Outcome.UNKNOWN);
            }
            Awaiting.until(
                    "both requests are reset",
                    () -> received.stream()
                            .limit(2)
                            .allMatch(request -> request.log().isComplete()));
            CompletableFuture<?> later = appendInSession(failed);
            Awaiting.until("a later call arrives", () -> received.size() == 4);
            assertThat(later).isNotDone();
            assertThat(unrelated).isNotDone();
            calls.cancelCalls(url(failed));
            calls.cancelCalls(url(other));
        }
    }

    @Test
    void reportsAnAppendAfterTheEndOfItsSessionAsNotApplied() throws Exception {
        try (Server failed = startHungProxy();
                Appends session = calls.appends(url(failed), new Target("s", 1, ""), 1)) {
            CompletableFuture<?> sent = session.append(RECORDS, AppendOptions.DEFAULT);
            Awaiting.until("the call arrives", () -> received.size() == 1);
            calls.cancelCalls(url(failed));
            Awaiting.until("the call ends", sent::isDone);

            assertUnavailable(session.append(RECORDS, AppendOptions.DEFAULT), Outcome.NOT_APPLIED);
        }
    }

    @Test
    void endsASessionAtAnAppendThatCannotBeEncoded() throws Exception {
        EncodedRecords part = EncodedRecords.encode(RECORDS, Codec.NONE);
        RecordParts twoParts = new RecordParts(List.of(part, part), RecordParts.Standing.NEVER_RETRIED);
        try (Server owner = startHungProxy();
                Appends session = calls.appends(url(owner), new Target("s", 1, ""), 1)) {
            CompletableFuture<?> earlier = session.append(RECORDS, AppendOptions.DEFAULT);
            Awaiting.until("the call arrives", () -> received.size() == 1);

            CompletableFuture<?> broken = session.append(twoParts, AppendOptions.DEFAULT);
            CompletableFuture<?> later = session.append(RECORDS, AppendOptions.DEFAULT);

            Awaiting.until("the appends end", () -> earlier.isDone() && broken.isDone() && later.isDone());
            assertThatThrownBy(broken::join).hasMessageContaining("cannot forward 2 parts");
            assertUnavailable(earlier, Outcome.UNKNOWN);
            assertUnavailable(later, Outcome.NOT_APPLIED);
            Awaiting.until(
                    "the request is reset", () -> received.getFirst().log().isComplete());
        }
    }

    @Test
    void reportsThatAProxyCanStoreUntilItIsDrained() throws Exception {
        try (RunningProxies proxies = new RunningProxies()) {
            String url = proxies.start(ProxyConfig.DEFAULT);
            ProxyCalls patient = ProxyCalls.forCommand(ProxyLinks.PLAIN);
            Awaiting.until("the bookies respond", () -> patient.canStore(url).join());

            patient.drain(url, false).join();

            assertThat(patient.canStore(url).join()).isFalse();
        }
    }

    private static void assertUnavailable(CompletableFuture<?> call, Outcome outcome) {
        assertThatThrownBy(call::join)
                .cause()
                .isInstanceOfSatisfying(
                        StreamException.Unavailable.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(outcome));
    }

    /** A session has no deadline, so only a cancellation ends it. */
    private CompletableFuture<?> appendInSession(Server proxy) {
        return calls.appends(url(proxy), new Target("s", 1, ""), 1).append(RECORDS, AppendOptions.DEFAULT);
    }

    private Server startHungProxy() {
        Server server = Server.builder()
                .http(new InetSocketAddress("127.0.0.1", 0))
                .requestTimeoutMillis(0)
                .serviceUnder("/", (context, request) -> {
                    received.add(context);
                    return HttpResponse.streaming();
                })
                .build();
        server.start().join();
        return server;
    }

    private static String url(Server server) {
        return "http://127.0.0.1:" + server.activeLocalPort();
    }
}
