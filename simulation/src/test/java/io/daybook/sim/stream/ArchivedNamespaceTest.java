package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.ConsumerLag;
import io.daybook.namespace.summary.GroupOffset;
import io.daybook.namespace.summary.GroupTopic;
import io.daybook.namespace.summary.StreamSummary;
import io.daybook.sim.SimObjectStore;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.AccessRule;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** The namespace object, and the operations that must not need the store. */
class ArchivedNamespaceTest extends ArchiveFixture {
    private String groupName = "g";
    private long committed = 1;

    @Test
    void writesTheNamespaceOnlyAfterAChangeAndWithoutTheProxyKey() {
        create(StreamConfig.DEFAULT);
        AccessRule rule = AccessRule.newBuilder()
                .setPrincipal("app")
                .addPermissions("read")
                .build();
        byte[] access = AccessRecord.newBuilder()
                .setFormat(1)
                .addRules(rule)
                .setProxyKey(ByteString.copyFromUtf8("secret"))
                .build()
                .toByteArray();
        world.await(new ConditionalWrites(operator.metaStore())
                .update(world.layout().access(), node -> access, loop));
        janitor.archiveNamespace(() -> CompletableFuture.completedFuture(groups()));
        run(2);
        assertThat(stored().getRulesList()).containsExactly(rule);
        assertThat(store.read(ArchiveFormat.NAMESPACE))
                .asString(StandardCharsets.ISO_8859_1)
                .doesNotContain("secret");

        committed = 2;
        run(12);
        assertThat(stored().getOffsets(0).getOffset()).isEqualTo(1);
        run(4);
        assertThat(stored().getOffsets(0).getOffset()).isEqualTo(2);
        long puts = store.requests(SimObjectStore.Operation.PUT);
        long requests = store.requests();
        run(17);
        assertThat(store.requests(SimObjectStore.Operation.PUT)).isEqualTo(puts);
        assertThat(store.requests() - requests)
                .as("one read and one listing, with the checks of the store")
                .isEqualTo(5);

        store.write(ArchiveFormat.GENERATIONS + "2-ab", new byte[1]);
        committed = 3;
        run(2);
        assertThat(stored().getOffsets(0).getOffset()).isEqualTo(2);
    }

    @Test
    void writesTheFirstOffsetOfAGroupInTheNextRound() {
        create(StreamConfig.DEFAULT);
        janitor.archiveNamespace(() -> CompletableFuture.completedFuture(groups()));
        run(2);
        assertThat(stored().getOffsets(0).getGroup()).isEqualTo("g");

        groupName = "new";
        run(1);
        assertThat(stored().getOffsets(0).getGroup()).isEqualTo("new");
    }

    @Test
    void findsLagsAndRecentTxidsWithoutTheStore() {
        createWithoutFullEviction(CONFIG);
        segments(2);
        run(3);
        assertThat(status().localOffset()).isEqualTo(3);
        store.unavailable(true);

        ConsumerLag lag = world.await(StreamSummary.of(stream, groups(), loop.clock()))
                .consumers()
                .get(0);
        SegmentInfo evicted = metadata().segments().get(0);
        assertThat(world.await(StreamSummary.oldestUnreadMillis(stream, lag)).orElseThrow())
                .isBetween(evicted.startTimestamp(), evicted.maxTimestamp());
        assertThat(offsets(world.await(stream.openReader(StartPosition.exactTxid(40), HOLES))))
                .containsExactly(4L, 5L);
    }

    private ConsumerGroups groups() {
        ConsumerGroups.Group group = new ConsumerGroups.Group(groupName, "classic", 0);
        GroupOffset offset = new GroupOffset(group, "s", 0, stream.id(), committed, 0);
        return new ConsumerGroups(
                List.of(group), List.of(new GroupTopic(group, "s", List.of(stream.id()), Map.of(0, offset))));
    }

    private ArchiveNamespace stored() {
        return ArchiveFormat.decode(
                ArchiveFormat.NAMESPACE, store.read(ArchiveFormat.NAMESPACE), ArchiveNamespace.parser());
    }
}
