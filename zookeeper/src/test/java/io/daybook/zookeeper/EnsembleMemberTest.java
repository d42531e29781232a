package io.daybook.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Starting, growing and repairing an ensemble. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
final class EnsembleMemberTest {
    private TestEnsemble ensemble;

    @BeforeEach
    void prepare(@TempDir Path directory) {
        ensemble = new TestEnsemble(directory);
    }

    @AfterEach
    void stop() {
        ensemble.close();
    }

    private void startThree() {
        for (int id : List.of(2, 3, 1)) {
            ensemble.start(id, 3);
        }
        ensemble.awaitServing();
    }

    @Test
    @Tag("process")
    void survivesTheLossOfItsLeader() {
        startThree();
        int leader = ensemble.leader();
        ensemble.create(leader, "/kept");

        ensemble.stop(leader);

        ensemble.awaitServing();
        ensemble.awaitNode(ensemble.leader(), "/kept");
    }

    @Test
    void keepsTheDataOfAStandaloneServerWhenTwoEmptyMembersStartFirst() {
        ensemble.start(1, 1);
        ensemble.create(1, "/old");
        ensemble.stop(1);

        ensemble.start(2, 3);
        ensemble.start(3, 3);
        ensemble.assertNoQuorum();
        assertThat(ensemble.member(3).problem()).contains("no data yet", "not connected to 1 (localhost:");
        ensemble.start(1, 3);

        ensemble.awaitServing();
        ensemble.stop(1);
        ensemble.awaitNode(2, "/old");
        ensemble.awaitNode(3, "/old");
    }

    @Test
    @Tag("process")
    void doesNotElectALaggingMemberWithTheVoteOfAnEmptyOne() throws IOException {
        startThree();
        ensemble.stop(3);
        ensemble.create(1, "/only-on-1-and-2");
        ensemble.stop(1);
        ensemble.loseDisk(2);

        ensemble.start(2, 3);
        ensemble.start(3, 3);
        ensemble.assertNoQuorum();
        ensemble.start(1, 3);

        ensemble.awaitServing();
        ensemble.awaitNode(2, "/only-on-1-and-2");
        ensemble.awaitNode(3, "/only-on-1-and-2");
    }

    @Test
    @Tag("process")
    void growsFromThreeToFiveAndReplacesAMemberWhileAnotherIsDown() throws IOException {
        startThree();
        ensemble.create(1, "/old");

        for (int size = 4; size <= 5; size++) {
            ensemble.start(size, size);
            ensemble.awaitServing();
            for (int id = 1; id < size; id++) {
                ensemble.start(id, size);
                ensemble.awaitServing();
            }
        }
        ensemble.stop(1);
        ensemble.loseDisk(2);
        ensemble.start(2, 5);

        ensemble.awaitServing();
        ensemble.awaitNode(2, "/old");
        ensemble.create(5, "/new");
    }

    @Test
    @Tag("process")
    void stopsInsteadOfReplacingStandaloneDataWithThatOfARunningEnsemble() throws IOException {
        startThree();
        ensemble.loseDisk(1);
        ensemble.start(1, 1);
        ensemble.create(1, "/standalone");

        ZooKeeperNode member = ensemble.start(1, 3);

        assertThatThrownBy(() -> Awaiting.real(member.ended()))
                .isInstanceOf(MetadataServerException.Refused.class)
                .hasMessageContaining("holds the data of a standalone server");
        Files.delete(ensemble.data(1).resolve("data/myid"));
        ensemble.start(1, 1);
        ensemble.awaitNode(1, "/standalone");
    }

    @Test
    @Tag("process")
    void keepsWhatAFormerMemberStoredAloneWhenTheOtherMembersReturn() throws IOException {
        startThree();
        ensemble.create(1, "/before");
        List.of(1, 2, 3).forEach(ensemble::stop);
        Files.delete(ensemble.data(1).resolve("data/myid"));
        ensemble.start(1, 1);
        ensemble.create(1, "/alone");
        ensemble.stop(1);
        ensemble.start(2, 3);
        ensemble.start(3, 3);
        ensemble.awaitServing();

        ZooKeeperNode member = ensemble.start(1, 3);

        assertThatThrownBy(() -> Awaiting.real(member.ended()))
                .hasMessageContaining("holds the data of a standalone server");
        Files.delete(ensemble.data(1).resolve("data/myid"));
        ensemble.start(1, 1);
        ensemble.awaitNode(1, "/alone");
    }

    @Test
    @Tag("process")
    void rebuildsAnEnsembleFromItsLastMember() throws IOException {
        startThree();
        ensemble.create(1, "/old");
        ensemble.stop(1);
        ensemble.loseDisk(2);
        ensemble.loseDisk(3);

        startThree();

        ensemble.awaitNode(3, "/old");
    }

    @Test
    @Tag("process")
    void stopsWhenItsDiskFails(@TempDir Path elsewhere) throws IOException {
        startThree();
        int leader = ensemble.leader();
        int follower = leader == 1 ? 2 : 1;
        Path files = ensemble.data(follower).resolve("data/version-2");
        Files.move(files, elsewhere.resolve("lost"));
        Files.createFile(files);

        ensemble.create(leader, "/first-write");

        assertThatThrownBy(() -> Awaiting.real(ensemble.member(follower).ended()))
                .isInstanceOf(MetadataServerException.Stopped.class)
                .hasMessageContaining(ensemble.data(follower).toString());
    }

    @Test
    void refusesADirectoryThatDoesNotMatchItsSettings() throws IOException {
        ensemble.start(1, 3);
        ensemble.stop(1);
        Files.writeString(ensemble.data(1).resolve("data/members"), "1,2,3\n");

        assertThatThrownBy(() ->
                        ensemble.start(2, 3, Map.of("data", ensemble.data(1).toString())))
                .hasMessageContaining("belongs to member 1 of the ZooKeeper ensemble, but zookeeper.id is 2");
        assertThatThrownBy(() -> ensemble.start(1, 1)).hasMessageContaining("belongs to member 1 of a ZooKeeper");
        assertThatThrownBy(() -> ensemble.start(1, 5)).hasMessageContaining("one member at a time");
    }
}
