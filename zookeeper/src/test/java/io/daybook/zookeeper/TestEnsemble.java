package io.daybook.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.base.config.ConfigTree;
import io.daybook.base.net.PortReservations;
import io.daybook.suite.TestPorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** The members of an ensemble in this process, which a test starts and stops one by one. */
final class TestEnsemble implements AutoCloseable {
    private static final int MEMBERS_MAX = 5;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private final Path directory;
    private final List<String> entries = new ArrayList<>();
    private final Map<Integer, ZooKeeperNode> running = new TreeMap<>();

    TestEnsemble(Path directory) {
        this.directory = directory;
        for (int id = 1; id <= MEMBERS_MAX; id++) {
            entries.add("%d=localhost:%d:%d".formatted(id, TestPorts.reserve(), TestPorts.reserve()));
        }
    }

    /** Returns the entry of a member in {@code zookeeper.servers}. */
    MemberAddress address(int id) {
        return MemberAddress.parse(entries.get(id - 1));
    }

    Path data(int id) {
        return directory.resolve("member-" + id);
    }

    ZooKeeperNode start(int id, int size) {
        return start(id, size, Map.of());
    }

    /** Starts or restarts member {@code id} of an ensemble with the members 1 to {@code size}. */
    ZooKeeperNode start(int id, int size, Map<String, String> more) {
        stop(id);
        Map<String, String> settings = new HashMap<>();
        settings.put("data", data(id).toString());
        settings.put("port", "0");
        settings.put("id", Integer.toString(id));
        settings.put("servers", String.join(",", entries.subList(0, size)));
        settings.putAll(more);
        ConfigTree tree = ConfigTree.of("test", settings);
        ZooKeeperConfig config = ZooKeeperConfig.from(tree);
        tree.check();
        running.put(id, ZooKeeperNode.start(config));
        return member(id);
    }

    ZooKeeperNode member(int id) {
        return running.get(id);
    }

    int leader() {
        return running.keySet().stream()
                .filter(id -> member(id).role().equals("leader"))
                .findFirst()
                .orElseThrow();
    }

    void stop(int id) {
        ZooKeeperNode member = running.remove(id);
        if (member != null) {
            member.close();
            // ZooKeeper does not wait for the thread that accepts followers, which holds the port until it wakes up.
            await().atMost(TIMEOUT)
                    .pollDelay(Duration.ZERO)
                    .until(() -> PortReservations.isFree(address(id).quorumPort()));
        }
    }

    /** Stops a member and replaces its disk with an empty one. */
    void loseDisk(int id) throws IOException {
        stop(id);
        Files.move(data(id), Files.createTempDirectory(directory, "lost").resolve("disk"));
    }

    /** Waits until all running members serve clients, and one of them is the leader. */
    void awaitServing() {
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(running.values()).extracting(ZooKeeperNode::problem).containsOnlyNulls();
            assertThat(running.values()).extracting(ZooKeeperNode::role).containsAnyOf("leader", "standalone");
        });
    }

    /** Asserts that no member serves clients for several times as long as an election takes. */
    void assertNoQuorum() {
        await().atMost(TIMEOUT)
                .during(Duration.ofSeconds(2))
                .until(() -> running.values().stream().allMatch(member -> member.problem() != null));
    }

    /** Creates a node through a member, in plaintext. */
    void create(int id, String path) {
        eventually(
                id,
                client -> client.exists(path, false) != null
                        || client.create(path, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT)
                                != null);
    }

    /** Waits until a member has a node. */
    void awaitNode(int id, String path) {
        eventually(id, client -> client.exists(path, false) != null);
    }

    private interface Condition {
        boolean test(ZooKeeper client) throws KeeperException, InterruptedException;
    }

    private void eventually(int id, Condition condition) {
        await().atMost(TIMEOUT)
                .ignoreExceptionsInstanceOf(KeeperException.class)
                .until(() -> {
                    try (ZooKeeper client =
                            new ZooKeeper("127.0.0.1:" + member(id).address().port(), 10_000, event -> {})) {
                        return condition.test(client);
                    }
                });
    }

    @Override
    public void close() {
        running.values().parallelStream().forEach(ZooKeeperNode::close);
    }
}
