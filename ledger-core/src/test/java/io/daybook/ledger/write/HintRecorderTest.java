package io.daybook.ledger.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.RepairHintStore;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class HintRecorderTest {
    private static final LedgerId LEDGER = new LedgerId(7);
    private static final RepairHint HINT = new RepairHint(0, 1, new BookieId("b1:3181"), 3, 5);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void completesWhenTheHintsBecomeEmpty(boolean duringWrite) {
        SimWorld world = new SimWorld(1);
        SimNode node = world.node("n");
        SimLoop loop = node.loop("main");
        MetadataUri uri = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
        ClusterLayout layout = world.await(ClusterLayout.init(node.metaStore(), uri, node.entropy(), loop));
        RepairHintStore store = new RepairHintStore(node.metaStore(), layout);
        HintRecorder recorder = loop.call(() -> new HintRecorder(LEDGER, store, loop, () -> false));
        loop.enter(() -> recorder.record(List.of(HINT)));
        if (!duringWrite) {
            world.runUntilIdle();
        }

        assertThat(world.await(loop.call(() -> recorder.record(List.of())))).isTrue();

        assertThat(world.await(store.read(LEDGER, loop))).containsExactly(HINT);
    }
}
