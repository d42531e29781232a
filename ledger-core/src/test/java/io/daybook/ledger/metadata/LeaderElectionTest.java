package io.daybook.ledger.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

final class LeaderElectionTest {
    private static final Duration SETTLE_TIME = Duration.ofSeconds(30);

    enum Layout {
        QUEUED,
        SINGLE_NODE
    }

    private final SimWorld world = new SimWorld(1);
    private final MetaStore operator = world.node("operator").metaStore();
    private final Loop loop = world.node("operator").loop("main");
    private final Set<String> leaders = new TreeSet<>();

    @BeforeEach
    void createDirectory() {
        world.await(operator.ensure("/election", loop));
    }

    @ParameterizedTest
    @EnumSource
    void electsStandbyWhenLeaderCloses(Layout layout) {
        LeaderElection first = started(layout, "a");
        LeaderElection second = started(layout, "b");
        assertThat(leaders).containsExactly("a");

        world.await(first.close());
        world.runFor(Duration.ofSeconds(1));

        assertThat(first.isLeader()).isFalse();
        assertThat(world.await(first.check())).isFalse();
        assertThat(second.isLeader()).isTrue();
        assertThat(world.metadata().children("/election")).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void hasOneLeaderAfterLeaderSessionExpires(Layout layout) {
        started(layout, "a");
        started(layout, "b");

        world.metadata().expireSession("a");
        world.runFor(SETTLE_TIME);

        assertThat(leaders).containsExactly(ownerOfOldestNode());
    }

    @ParameterizedTest
    @EnumSource
    void hasOneLeaderAfterLeaderNodeIsDeleted(Layout layout) {
        started(layout, "a");
        started(layout, "b");

        world.await(operator.delete(
                "/election/" + world.metadata().children("/election").get(0), 0, loop));
        world.runFor(SETTLE_TIME);

        assertThat(leaders).containsExactly(ownerOfOldestNode());
    }

    @ParameterizedTest
    @EnumSource
    void recognizesOwnNodeAfterLostResponse(Layout layout) {
        world.metadata().loseNextReply(true);

        started(layout, "a");

        assertThat(leaders).containsExactly("a");
        assertThat(world.metadata().children("/election")).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void waitsUntilDirectoryExists(Layout layout) {
        world.await(operator.delete("/election", 0, loop));
        assertThat(world.await(started(layout, "a").check())).isFalse();

        world.await(operator.ensure("/election", loop));
        world.runFor(Duration.ofSeconds(1));

        assertThat(leaders).containsExactly("a");
    }

    @ParameterizedTest
    @EnumSource
    void stepsDownWhileChecksFail(Layout layout) {
        LeaderElection election = started(layout, "a");

        world.metadata().outage(true);
        assertThatThrownBy(() -> world.await(election.check())).isInstanceOf(MetaException.class);
        assertThat(leaders).isEmpty();

        world.metadata().outage(false);
        world.runFor(SETTLE_TIME);
        assertThat(leaders).containsExactly("a");
    }

    @ParameterizedTest
    @EnumSource
    void leavesNoNodeWhenClosedDuringCheck(Layout layout) {
        for (int micros = 0; micros < 30_000; micros += 250) {
            LeaderElection election = candidate(layout, "a");
            election.start();
            world.runFor(Duration.ofNanos(micros * 1_000L));

            world.await(election.close());
            world.runFor(Duration.ofSeconds(1));

            assertThat(world.metadata().children("/election")).isEmpty();
        }
    }

    /** Processes of earlier releases create the leader node directly, without using {@link LeaderElection}. */
    @Test
    void respectsLeaderNodeCreatedByAnotherProcess() {
        world.await(operator.create("/election/leader", new byte[0], Mode.EPHEMERAL, loop));
        LeaderElection closed = started(Layout.SINGLE_NODE, "a");
        started(Layout.SINGLE_NODE, "b");
        world.await(closed.close());
        assertThat(leaders).isEmpty();

        world.await(operator.delete("/election/leader", 0, loop));
        world.runFor(Duration.ofSeconds(1));

        assertThat(leaders).containsExactly("b");
        assertThat(world.metadata().children("/election")).containsExactly("leader");
    }

    private String ownerOfOldestNode() {
        String oldest = world.metadata().children("/election").get(0);
        return new String(world.metadata().node("/election/" + oldest).data(), StandardCharsets.UTF_8);
    }

    private LeaderElection started(Layout layout, String name) {
        LeaderElection election = candidate(layout, name);
        election.start();
        world.runFor(SETTLE_TIME);
        return election;
    }

    private LeaderElection candidate(Layout layout, String name) {
        SimNode node = world.node(name);
        byte[] data = name.getBytes(StandardCharsets.UTF_8);
        Consumer<Boolean> onChange = elected -> {
            if (elected) {
                leaders.add(name);
            } else {
                leaders.remove(name);
            }
        };
        return layout == Layout.QUEUED
                ? LeaderElection.queued(node.metaStore(), "/election", "n-", data, node.loop("main"), onChange)
                : LeaderElection.singleNode(node.metaStore(), "/election/leader", data, node.loop("main"), onChange);
    }
}
