package io.daybook.ledger.metadata.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.SystemClock;
import io.daybook.ledger.metadata.MetadataUri;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client with two addresses of one server. Its session is so long that ZooKeeper's own timeout never applies. */
@Tag("process")
final class SilentServerWatchTest {
    private final ThreadLoop loop = ThreadLoop.start("db-test", SystemClock.INSTANCE);
    private LoopbackServer server;
    private SilentRelay current;
    private SilentRelay other;
    private ZooKeeperMetaStore client;

    @BeforeEach
    void connect(@TempDir Path directory) throws Exception {
        server = LoopbackServer.start(directory, 0);
        SilentRelay first = SilentRelay.to(server.address());
        SilentRelay second = SilentRelay.to(server.address());
        MetadataUri uri = new MetadataUri(List.of(first.address(), second.address()), null, "/ledgers");
        client = ZooKeeperMetaStore.open(uri, Duration.ofSeconds(60), loop).get();
        boolean onFirst = isConnectedTo(first);
        current = onFirst ? first : second;
        other = onFirst ? second : first;
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        current.close();
        other.close();
        server.close();
        loop.close();
    }

    @Test
    void movesAnIdleSessionAwayFromASilentServer() {
        long session = client.sessionId();

        current.beSilent();

        await().atMost(Duration.ofSeconds(30)).until(() -> isConnectedTo(other));
        assertThat(client.sessionId()).isEqualTo(session);
    }

    @Test
    void staysWithAServerThatRunsButHasNotResponded() {
        current.dropResponses(true);

        assertStays();
    }

    @Test
    void staysIfNoOtherServerResponds() {
        other.beSilent();
        current.beSilent();

        assertStays();
    }

    private void assertStays() {
        long connection = client.connectionId();
        await().during(Duration.ofSeconds(5))
                .atMost(Duration.ofSeconds(30))
                .until(() -> client.connectionId() == connection);
    }

    private boolean isConnectedTo(SilentRelay relay) {
        return client.connection() instanceof ZxidClient handle
                && handle.server() != null
                && handle.server().getPort() == relay.address().port();
    }
}
