package io.daybook.ledger.metadata.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class AuditorElectionTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final Duration SETTLED = Duration.ofSeconds(30);

    private final SimWorld world = new SimWorld(1);
    private final SimNode looker = world.node("looker");
    private final Loop loop = looker.loop("main");
    private final Set<String> auditors = new TreeSet<>(); // who thinks to be one
    private final List<AuditorElection> candidates = new ArrayList<>();
    private ClusterLayout layout;

    @BeforeEach
    void openCluster() {
        layout = world.await(ClusterLayout.init(looker.metaStore(), URI, looker.entropy(), loop));
        world.await(new RepairMarks(looker.metaStore(), layout).prepare(loop));
        for (String name : List.of("b1", "b2", "b3")) {
            SimNode node = world.node(name);
            Loop its = node.loop("main");
            candidates.add(new AuditorElection(node.metaStore(), layout, new BookieId(name), its, yes -> {
                if (yes) {
                    auditors.add(name);
                } else {
                    auditors.remove(name);
                }
            }));
            world.runFor(Duration.ofSeconds(1));
        }
        world.runFor(SETTLED);
    }

    @Test
    void theFirstIsElectedAndTheNextFollowsWhenItGoes() {
        assertThat(auditors).containsExactly("b1");
        assertThat(auditor()).isEqualTo(new BookieId("b1"));

        world.node("b1").crash();
        auditors.remove("b1");
        world.runFor(SETTLED);

        assertThat(auditors).containsExactly("b2");
        assertThat(auditor()).isEqualTo(new BookieId("b2"));
    }

    @Test
    void whoLosesItsSessionGoesToTheEndOfTheQueue() {
        world.metadata().expireSession("b1");
        world.runFor(SETTLED);
        assertThat(auditors).containsExactly("b2");

        world.metadata().expireSession("b2");
        world.metadata().expireSession("b3");
        world.runFor(SETTLED);
        assertThat(auditors).containsExactly("b1");
    }

    @Test
    void whoLeavesTheQueueIsNotWaitedFor() {
        world.node("b2").loop("main").execute(() -> candidates.get(1).close());
        world.runFor(SETTLED);
        world.node("b1").loop("main").execute(() -> candidates.get(0).close());
        auditors.remove("b1");
        world.runFor(SETTLED);

        assertThat(auditors).containsExactly("b3");
        assertThat(world.metadata().children("/ledgers/underreplication/auditorelection"))
                .hasSize(1);
    }

    private BookieId auditor() {
        return world.await(AuditorElection.auditor(looker.metaStore(), layout, loop));
    }
}
