package io.daybook.proxy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.linecorp.armeria.common.QueryParams;
import io.daybook.admin.cluster.BookieLoad;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.Clock;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.proxy.console.ConsoleResponses.ClusterSample;
import io.daybook.proxy.console.ConsoleResponses.StreamList;
import io.daybook.proxy.console.ConsoleResponses.StreamRow;
import io.daybook.proxy.console.ConsoleResponses.StreamSample;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tracks a real namespace with a clock that only the test advances, so that rates are exact. */
class StreamTrackerTest {
    private volatile long nanos;
    private final Clock clock = new Clock() {
        @Override
        public long nanos() {
            return nanos;
        }

        @Override
        public long millis() {
            return nanos / 1_000_000;
        }
    };
    private final ThreadLoop loop = ThreadLoop.start("tracker", clock);
    private final Namespace namespace =
            Awaiting.real(Namespaces.connect(SharedCluster.uri().toString(), SharedCluster.newNamespace()));
    private final StreamTracker tracker = new StreamTracker(namespace, GroupSource.NONE, loop);

    @AfterEach
    void close() {
        loop.close();
        namespace.close();
    }

    @Test
    void samplesStreamsThatAnotherClientWrites() {
        Awaiting.real(namespace.create("orders"));
        Awaiting.real(namespace.openCursor("orders", "billing", CursorOptions.DEFAULT));
        scanAfter(Duration.ZERO);
        append("orders", 30);
        scanAfter(Duration.ofSeconds(10));
        ClusterSampler cluster = new ClusterSampler(
                tracker,
                () -> CompletableFuture.completedFuture(new BookieLoad(1.0, 2.0, 4.0)),
                namespace.metrics(),
                loop);
        onLoop(cluster::sample);
        scanAfter(Duration.ofSeconds(10));
        onLoop(cluster::sample);

        assertThat(history("orders"))
                .extracting(StreamSample::time, StreamSample::recordsPerSecond, StreamSample::lag)
                .containsExactly(tuple(0L, null, 0L), tuple(10_000L, 3.0, 30L), tuple(20_000L, 0.0, 30L));
        List<ClusterSample> samples =
                onLoop(() -> loop.completed(cluster.history().samples()));
        assertThat(samples)
                .extracting(ClusterSample::recordsPerSecond, ClusterSample::lag, ClusterSample::diskUsedPercent)
                .containsExactly(tuple(3.0, 30L, 4.0), tuple(0.0, 30L, 4.0));
        assertThat(samples.get(0).bytes()).isPositive();
        assertThat(samples.get(0).appendP99Millis()).isPositive();
        assertThat(samples.get(1).appendP99Millis()).isNull();
    }

    @Test
    void startsANewHistoryIfANameIsReusedAndCountsTheFirstRecords() {
        Awaiting.real(namespace.create("orders"));
        append("orders", 50);
        scanAfter(Duration.ZERO);

        Awaiting.real(namespace.delete("orders"));
        Awaiting.real(namespace.create("orders"));
        append("orders", 20);
        scanAfter(Duration.ofSeconds(10));

        assertThat(history("orders")).extracting(StreamSample::recordsPerSecond).containsExactly(2.0);
    }

    @Test
    void listsTheLastKnownStreamsIfTheNamespaceIsUnavailable() {
        Awaiting.real(namespace.create("orders"));
        scanAfter(Duration.ZERO);

        namespace.close();
        StreamList list = onLoop(() -> new StreamPages(namespace, tracker, loop).streams(QueryParams.of()));

        assertThat(list.current()).isFalse();
        assertThat(list.streams()).extracting(StreamRow::name).containsExactly("orders");
    }

    @Test
    void tracksALargeNamespaceOnlyWhileTheConsoleIsUsed() {
        StreamTracker small = new StreamTracker(namespace, GroupSource.NONE, 1, loop);
        Awaiting.real(namespace.create("a"));
        onLoop(small::scan);
        assertThat(small.streams()).hasSize(1);

        Awaiting.real(namespace.create("b"));
        onLoop(small::scan);
        assertThat(small.streams()).isEmpty();

        onLoop(() -> {
            small.onViewed();
            return small.scan();
        });
        assertThat(small.streams()).hasSize(2);

        nanos += Duration.ofHours(2).toNanos();
        onLoop(small::scan);
        assertThat(small.streams()).isEmpty();
    }

    @Test
    void scansLessOftenWithManyStreams() {
        assertThat(StreamTracker.scanInterval(250)).hasSeconds(10);
        assertThat(StreamTracker.scanInterval(10_000)).hasSeconds(400);
    }

    private void scanAfter(Duration pause) {
        nanos += pause.toNanos();
        onLoop(tracker::scan);
    }

    private List<StreamSample> history(String name) {
        return onLoop(() -> loop.completed(tracker.track(name).history()));
    }

    private <T> T onLoop(Supplier<? extends CompletionStage<T>> step) {
        return Awaiting.real(Async.on(loop, step));
    }

    private void append(String name, int count) {
        StreamWriter writer = Awaiting.real(namespace.openWriter(name));
        Awaiting.real(writer.append(Collections.nCopies(count, LogRecord.of(new byte[100])), AppendOptions.DEFAULT));
        Awaiting.real(writer.close());
    }
}
