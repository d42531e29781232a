package io.daybook.proxy.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.linecorp.armeria.common.QueryParams;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.SharedCluster;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.namespace.summary.GroupTopic;
import io.daybook.proxy.console.ConsoleResponses.ConsumerRow;
import io.daybook.proxy.console.ConsoleResponses.PartitionCounts;
import io.daybook.proxy.console.ConsoleResponses.PartitionRow;
import io.daybook.proxy.console.ConsoleResponses.StreamList;
import io.daybook.proxy.console.ConsoleResponses.StreamRow;
import io.daybook.proxy.console.ConsoleResponses.TopicDetails;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lists the topics of a real namespace. No scan runs unless a test starts one. */
class StreamPagesTest {
    private volatile ConsumerGroups groups = ConsumerGroups.EMPTY;
    private final ThreadLoop loop = ThreadLoop.start("pages", SystemClock.INSTANCE);
    private final Namespace namespace =
            Awaiting.real(Namespaces.connect(SharedCluster.uri().toString(), SharedCluster.newNamespace()));
    private final StreamTracker tracker =
            new StreamTracker(namespace, () -> CompletableFuture.completedFuture(groups), loop);
    private final StreamPages pages = new StreamPages(namespace, tracker, loop);

    @AfterEach
    void close() {
        loop.close();
        namespace.close();
    }

    @Test
    void groupsOnlyRealPartitionsAcrossPagesAndSearches() {
        TopicInfo orders = create("orders", 3);
        List.of("orders-eu", "orders/3", "orders/01", "plain", "plain/1")
                .forEach(name -> Awaiting.real(namespace.create(name)));

        awaitNames("by=topic&skip=2", "orders/01", "orders/3", "plain", "plain/1");
        awaitNames("by=topic&limit=2", "orders", "orders-eu");
        awaitNames("by=topic&filter=1", "orders/01", "plain/1");
        awaitNames("by=topic&filter=orders/2", "orders");
        awaitNames("by=topic&ids=" + orders.partitions().get(2).id(), "orders");
        assertThat(list("by=topic&limit=1").matching()).isEqualTo(6);
        assertThat(list("").streams()).hasSize(8).allMatch(row -> row.partitions() == null);
    }

    @Test
    void followsATopicThatGrowsOrIsReplacedOnAnotherPage() {
        TopicInfo orders = create("orders", 2);
        awaitNames("by=topic", "orders");

        Awaiting.real(namespace.topics().grow("orders", orders.id(), 4));
        awaitNames("by=topic&skip=1");

        Awaiting.real(namespace.topics().delete("orders", orders.id()));
        Awaiting.real(namespace.create("orders"));
        Awaiting.real(namespace.create("orders/1"));
        awaitNames("by=topic&skip=1", "orders/1");
    }

    @Test
    void addsUpRecordsAndTheLagOfEachGroup() {
        TopicInfo orders = create("orders", 12);
        append("orders/2", 5);
        append("orders/10", 7);
        Awaiting.real(namespace.openCursor("orders/2", "billing", CursorOptions.DEFAULT));
        ConsumerGroups.Group billing = new ConsumerGroups.Group("billing", "classic", 1);
        List<StreamId> ids =
                orders.partitions().stream().map(TopicInfo.Partition::id).toList();
        Map<Integer, GroupOffset> offsets = Map.of(
                2, new GroupOffset(billing, "orders", 2, ids.get(2), 1, 0),
                10, new GroupOffset(billing, "orders", 10, ids.get(10), 1, 0));
        groups = new ConsumerGroups(List.of(billing), List.of(new GroupTopic(billing, "orders", ids, offsets)));
        onLoop(tracker::scan);

        StreamList list = list("by=topic");
        TopicDetails details = onLoop(() -> pages.topic("orders", "billing"));

        assertThat(list.streams())
                .extracting(
                        row -> row.status().records(),
                        row -> row.status().lag(),
                        row -> row.status().bytes())
                .containsExactly(tuple(12L, 10L, list.totals().bytes()));
        assertThat(list.totals().consumers()).isEqualTo(2);
        assertThat(details.partitions())
                .extracting(PartitionRow::tail)
                .containsExactly("0", "0", "5", "0", "0", "0", "0", "0", "0", "0", "7", "0");
        assertThat(details.partitions().get(2).group().lag()).isEqualTo(4);
        assertThat(onLoop(() -> pages.consumers(QueryParams.of("by", "topic"))).consumers())
                .isEqualTo(details.consumers())
                .extracting(ConsumerRow::stream, ConsumerRow::lag, ConsumerRow::partitions)
                .containsExactly(tuple("orders/2", 5L, null), tuple("orders", 10L, new PartitionCounts(12, 12)));
    }

    @Test
    @Tag("kafka")
    void measuresThousandsOfPartitionsInTurns() {
        List.of("a", "b", "c", "d", "e").forEach(name -> create(name, 500));
        append("d/499", 3);

        assertThat(list("by=topic").totals().measured()).isLessThan(1_000);
        Awaiting.until(
                "all partitions are measured", () -> list("by=topic").totals().measured() == 2_500);

        awaitNames("by=topic&sort=-records", "d", "a", "b", "c", "e");
    }

    private TopicInfo create(String name, int partitions) {
        TopicConfig config = new TopicConfig(StreamConfig.DEFAULT, TopicConfig.Cleanup.DELETE);
        return Awaiting.real(namespace.topics().create(name, partitions, config));
    }

    private void append(String name, int count) {
        StreamWriter writer = Awaiting.real(namespace.openWriter(name));
        Awaiting.real(writer.append(Collections.nCopies(count, LogRecord.of(new byte[10])), AppendOptions.DEFAULT));
        Awaiting.real(writer.close());
    }

    private void awaitNames(String query, String... names) {
        Awaiting.until(
                query + " lists " + List.of(names),
                () -> list(query).streams().stream()
                        .map(StreamRow::name)
                        .toList()
                        .equals(List.of(names)));
    }

    private StreamList list(String query) {
        return onLoop(() -> pages.streams(QueryParams.fromQueryString(query)));
    }

    private <T> T onLoop(Supplier<? extends CompletionStage<T>> step) {
        return Awaiting.real(Async.on(loop, step));
    }
}
