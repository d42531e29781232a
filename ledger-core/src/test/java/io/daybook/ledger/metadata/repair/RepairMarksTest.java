package io.daybook.ledger.metadata.repair;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.Vectors;
import io.daybook.ledger.metadata.proto.MarkLayoutRecord;
import io.daybook.ledger.metadata.proto.MarkRecord;
import io.daybook.ledger.metadata.proto.RepairerRecord;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class RepairMarksTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final LedgerId LEDGER = new LedgerId(12345678);
    private static final String NODE = "/ledgers/underreplication/ledgers/0000/0000/00bc/614e/urL0012345678";
    private static final BookieId B1 = new BookieId("10.0.0.1:3181");
    private static final BookieId B2 = new BookieId("10.0.0.2:3181");

    private final SimWorld world = new SimWorld(1);
    private final SimNode node = world.node("n");
    private final Loop loop = node.loop("main");
    private RepairMarks marks;

    @BeforeEach
    void openCluster() {
        ClusterLayout layout = world.await(ClusterLayout.init(node.metaStore(), URI, node.entropy(), loop));
        marks = new RepairMarks(node.metaStore(), layout);
        world.await(marks.prepare(loop));
    }

    @Test
    void storesRepairFailureWithMark() {
        world.await(marks.add(LEDGER, List.of(B1), RepairReason.GONE, 1, loop));
        RepairMark mark = world.await(marks.read(LEDGER, loop));

        world.await(marks.recordFailure(mark, "entry 5 cannot be read:\n\tb2 is away", loop));
        world.await(marks.add(LEDGER, List.of(B2), RepairReason.INCOMPLETE, 2, loop));

        RepairMark now = world.await(marks.read(LEDGER, loop));
        assertThat(now.obstacle()).isEqualTo("entry 5 cannot be read: b2 is away");
        assertThat(now.missing()).isEqualTo(Map.of(B1, Set.of(RepairReason.GONE), B2, Set.of(RepairReason.INCOMPLETE)));

        world.await(marks.remove(now, loop));
        world.await(marks.recordFailure(now, "another reason", loop));
        world.await(marks.add(LEDGER, List.of(B1), RepairReason.GONE, 3, loop));
        assertThat(world.await(marks.read(LEDGER, loop)).obstacle()).isEmpty();
    }

    @Test
    void nodeContentsMatchBookKeeper() {
        Map<String, String> stock = Vectors.of("replication-znodes", "vectors").stream()
                .filter(vector -> vector.containsKey("data"))
                .collect(Collectors.toMap(v -> (String) v.get("name"), v -> (String) v.get("data")));
        MarkRecord mark = MarkRecord.newBuilder()
                .addReplica(B1.value())
                .addReplica(B2.value())
                .setCtime(1700000000123L)
                .build();

        assertThat(text(RepairPaths.encode(mark))).isEqualTo(stock.get("urL-node"));
        assertThat(RepairPaths.decode("", bytes(stock.get("urL-node")), MarkRecord.newBuilder())
                        .build())
                .isEqualTo(mark);
        assertThat(RepairPaths.decode("", bytes(stock.get("urL-node-no-replica")), MarkRecord.newBuilder())
                        .getReplicaList())
                .isEmpty();
        assertThat(text(RepairPaths.encode(RepairerRecord.newBuilder()
                        .setBookieId("bookie-1.example.com")
                        .build())))
                .isEqualTo(stock.get("lock-node"));
        assertThat(text(RepairPaths.encode(
                        RepairerRecord.newBuilder().setBookieId(B1.value()).build())))
                .isEqualTo(stock.get("auditor-vote"));
        assertThat(text(world.metadata()
                        .node("/ledgers/underreplication/LAYOUT")
                        .data()))
                .isEqualTo(stock.get("underreplication-LAYOUT"));
    }

    @Test
    void pathsMatchBookKeeper() {
        RepairPaths tree = new RepairPaths(new ClusterLayout("/ledgers", LedgerTree.HIERARCHICAL, null));

        assertThat(Vectors.of("ledger-paths", "vectors")).isNotEmpty().allSatisfy(vector -> {
            long id = (Long) vector.get("ledgerId");
            String path = (String) vector.get("underreplicated");
            assertThat(tree.mark(new LedgerId(id))).isEqualTo(path);
            assertThat(tree.lock(new LedgerId(id))).isEqualTo(vector.get("underreplicatedLock"));
        });
    }

    @Test
    void listsMarksForIdsOfAnySize() {
        List<LedgerId> ledgers = LongStream.of(0, 1, 65_535, 65_536, 1L << 40, Long.MAX_VALUE)
                .mapToObj(LedgerId::new)
                .toList();
        ledgers.forEach(ledger -> world.await(marks.add(ledger, List.of(B1), RepairReason.GONE, 1, loop)));

        assertThat(world.await(marks.list(loop))).isEqualTo(ledgers);
    }

    @Test
    void findsNoMarkInEmptyDirectoryAndRemovesIt() {
        world.await(node.metaStore().ensure(NODE.substring(0, NODE.lastIndexOf('/')), loop));
        assertThat(world.await(marks.read(LEDGER, loop))).isNull();

        world.await(marks.removeEmptyDirectories(LEDGER, loop));

        assertThat(world.await(marks.list(loop))).isEmpty();
    }

    @Test
    void mergesMarksOfOneLedgerAndKeepsReasons() {
        var one = marks.add(LEDGER, List.of(B1), RepairReason.GONE, 1000, loop);
        var other = marks.add(LEDGER, List.of(B2), RepairReason.INCOMPLETE, 2000, loop);
        world.await(one);
        world.await(other);
        world.await(marks.add(LEDGER, List.of(B1), RepairReason.INCOMPLETE, 3000, loop));

        RepairMark mark = world.await(marks.read(LEDGER, loop));
        assertThat(mark.missing())
                .containsExactly(
                        Map.entry(B1, Set.of(RepairReason.GONE, RepairReason.INCOMPLETE)),
                        Map.entry(B2, Set.of(RepairReason.INCOMPLETE)));
        assertThat(mark.sinceMillis()).isBetween(1000L, 2000L);
        assertThat(world.await(marks.list(loop))).containsExactly(LEDGER);
    }

    @Test
    void readsAndPreservesBookKeeperMark() {
        world.await(node.metaStore().ensure(NODE.substring(0, NODE.lastIndexOf('/')), loop));
        world.await(node.metaStore().create(NODE, bytes("replica: \"" + B1 + "\"\n"), Mode.PERSISTENT, loop));

        world.await(marks.add(LEDGER, List.of(B2), RepairReason.GONE, 1000, loop));

        assertThat(world.await(marks.read(LEDGER, loop)).missing())
                .containsExactly(Map.entry(B1, Set.of()), Map.entry(B2, Set.of(RepairReason.GONE)));
    }

    @Test
    void doesNotRemoveChangedMark() {
        world.await(marks.add(LEDGER, List.of(B1), RepairReason.GONE, 1000, loop));
        RepairMark read = world.await(marks.read(LEDGER, loop));
        world.await(marks.add(LEDGER, List.of(B2), RepairReason.GONE, 1000, loop));

        assertThat(world.await(marks.remove(read, loop))).isFalse();
        assertThat(world.await(marks.remove(world.await(marks.read(LEDGER, loop)), loop)))
                .isTrue();
        assertThat(world.await(marks.read(LEDGER, loop))).isNull();
        assertThat(world.metadata().children("/ledgers/underreplication/ledgers"))
                .isEmpty();
        assertThat(world.await(marks.remove(read, loop))).isTrue();
    }

    @Test
    void withdrawsReturningBookieUnlessItLacksEntries() {
        world.await(marks.add(LEDGER, List.of(B1, B2), RepairReason.GONE, 1000, loop));
        world.await(marks.add(LEDGER, List.of(B2), RepairReason.INCOMPLETE, 1000, loop));

        world.await(marks.withdraw(LEDGER, B1, loop));
        world.await(marks.withdraw(LEDGER, B2, loop));

        assertThat(world.await(marks.read(LEDGER, loop)).missing()).containsOnlyKeys(B2);
    }

    @Test
    void withdrawingTheLastBookieRemovesTheMark() {
        world.await(marks.add(LEDGER, List.of(B1), RepairReason.GONE, 1000, loop));

        world.await(marks.withdraw(LEDGER, B1, loop));

        assertThat(world.await(marks.list(loop))).isEmpty();
    }

    @Test
    void rejectsUnknownLayout() {
        byte[] other = RepairPaths.encode(
                MarkLayoutRecord.newBuilder().setType("OTHER").setVersion(1).build());
        world.await(node.metaStore().cas("/ledgers/underreplication/LAYOUT", other, 0, loop));

        assertThatThrownBy(() -> world.await(marks.prepare(loop)))
                .isInstanceOf(MetaException.class)
                .hasMessageContaining("have an unknown layout");
    }

    @Test
    void disablesAndEnablesRepairForWholeCluster() {
        RepairSettings settings =
                new RepairSettings(node.metaStore(), new ClusterLayout("/ledgers", LedgerTree.HIERARCHICAL, null));

        world.await(settings.setEnabled(false, loop));
        world.await(settings.setEnabled(false, loop));
        assertThat(world.await(settings.isEnabled(loop))).isFalse();
        world.await(settings.setEnabled(true, loop));
        world.await(settings.setEnabled(true, loop));

        assertThat(world.await(settings.isEnabled(loop))).isTrue();
    }

    @Test
    void overwritesMalformedDelay() {
        RepairSettings settings =
                new RepairSettings(node.metaStore(), new ClusterLayout("/ledgers", LedgerTree.HIERARCHICAL, null));
        world.await(settings.setDelay(Duration.ofMinutes(5), loop));
        String path = new RepairPaths(new ClusterLayout("/ledgers", LedgerTree.HIERARCHICAL, null)).delay();
        world.await(node.metaStore().cas(path, bytes("3153600000"), 0, loop));
        assertThatThrownBy(() -> world.await(settings.delay(Duration.ZERO, loop)))
                .isInstanceOf(MalformedMetadataException.class);

        world.await(settings.setDelay(Duration.ofMinutes(7), loop));

        assertThat(world.await(settings.delay(Duration.ZERO, loop)).value()).isEqualTo(Duration.ofMinutes(7));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
