package io.daybook.ledger.metadata.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class AuditorElectionTest {
    private static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://metadata:2181/ledgers");
    private static final Duration SETTLE_TIME = Duration.ofSeconds(30);

    private final SimWorld world = new SimWorld(1);
    private final SimNode observer = world.node("looker");
    private final Loop loop = observer.loop("main");
    // The bookies that consider themselves the auditor.
    private final Set<String> auditors = new TreeSet<>();
    private final List<AuditorElection> candidates = new ArrayList<>();
    private ClusterLayout layout;

    @BeforeEach
    void openCluster() {
        layout = world.await(ClusterLayout.init(observer.metaStore(), URI, observer.entropy(), loop));
        world.await(new RepairMarks(observer.metaStore(), layout).prepare(loop));
        for (String name : List.of("b1", "b2", "b3")) {
            SimNode node = world.node(name);
            Loop nodeLoop = node.loop("main");
            candidates.add(new AuditorElection(node.metaStore(), layout, new BookieId(name), nodeLoop, yes -> {
                if (yes) {
                    auditors.add(name);
                } else {
                    auditors.remove(name);
                }
            }));
            world.runFor(Duration.ofSeconds(1));
        }
        world.runFor(SETTLE_TIME);
    }

    @Test
    void electsSecondCandidateWhenFirstCrashes() {
        assertThat(auditors).containsExactly("b1");
        assertThat(auditor()).isEqualTo(new BookieId("b1"));

        world.node("b1").crash();
        auditors.remove("b1");
        world.runFor(SETTLE_TIME);

        assertThat(auditors).containsExactly("b2");
        assertThat(auditor()).isEqualTo(new BookieId("b2"));
    }

    @Test
    void movesCandidateToEndOfQueueAfterSessionExpiry() {
        world.metadata().expireSession("b1");
        world.runFor(SETTLE_TIME);
        assertThat(auditors).containsExactly("b2");

        world.metadata().expireSession("b2");
        world.metadata().expireSession("b3");
        world.runFor(SETTLE_TIME);
        assertThat(auditors).containsExactly("b1");
    }

    @Test
    void skipsClosedCandidate() {
        world.node("b2").loop("main").execute(() -> candidates.get(1).close());
        world.runFor(SETTLE_TIME);
        world.node("b1").loop("main").execute(() -> candidates.get(0).close());
        auditors.remove("b1");
        world.runFor(SETTLE_TIME);

        assertThat(auditors).containsExactly("b3");
        assertThat(world.metadata().children("/ledgers/underreplication/auditorelection"))
                .hasSize(1);
    }

    @Test
    void reportsPulsarsAuditorIfThereIsNoCandidate() {
        List.of("b1", "b2", "b3").forEach(name -> world.node(name).crash());
        world.runFor(SETTLE_TIME);
        assertThat(auditor()).isNull();

        byte[] leader = "\"10.0.0.1:3181\"".getBytes(StandardCharsets.UTF_8);
        world.await(observer.metaStore()
                .create("/ledgers/underreplication/leader", leader, MetaStore.Mode.EPHEMERAL, loop));

        assertThat(auditor()).isEqualTo(new BookieId("10.0.0.1:3181"));
    }

    private BookieId auditor() {
        return world.await(AuditorElection.auditor(observer.metaStore(), layout, loop));
    }
}
