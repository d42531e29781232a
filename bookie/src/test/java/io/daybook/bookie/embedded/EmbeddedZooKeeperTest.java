package io.daybook.bookie.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.BookieException;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import io.daybook.suite.TestPorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.net.Socket;
import java.nio.channels.ServerSocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
final class EmbeddedZooKeeperTest {

    @TempDir
    Path directory;

    @Test
    void keepsItsDataAcrossARestartOnTheSamePort() throws Exception {
        int port = TestPorts.reserve();
        try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory, port);
                ThreadLoop loop = ThreadLoop.start("db-test", SystemClock.INSTANCE);
                MetaStore store = open(server, loop)) {
            store.create("/kept", "x".getBytes(StandardCharsets.UTF_8), MetaStore.Mode.PERSISTENT, loop)
                    .get(10, TimeUnit.SECONDS);
        }

        try (EmbeddedZooKeeper again = EmbeddedZooKeeper.start(directory, port);
                ThreadLoop loop = ThreadLoop.start("db-test", SystemClock.INSTANCE);
                MetaStore store = open(again, loop)) {
            assertThat(again.address().port()).isEqualTo(port);
            assertThat(store.get("/kept", loop).get(10, TimeUnit.SECONDS).data())
                    .containsExactly('x');
        }
    }

    @Test
    void keepsTheLatestSnapshotsAndPrintsNothing() throws Exception {
        ByteArrayOutputStream printed = new ByteArrayOutputStream();
        PrintStream before = System.out;
        System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
        try {
            for (int i = 0; i < 8; i++) {
                // Each start takes a snapshot.
                try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory, 0);
                        ThreadLoop loop = ThreadLoop.start("db-test", SystemClock.INSTANCE);
                        MetaStore store = open(server, loop)) {
                    for (int k = 0; k < i; k++) {
                        store.get("/kept-" + k, loop).get(10, TimeUnit.SECONDS);
                    }
                    store.create("/kept-" + i, new byte[1], MetaStore.Mode.PERSISTENT, loop)
                            .get(10, TimeUnit.SECONDS);
                }
            }
        } finally {
            System.setOut(before);
        }

        try (Stream<Path> files = Files.list(directory.resolve("data/version-2"))) {
            assertThat(files.filter(file -> file.getFileName().toString().startsWith("snapshot")))
                    .hasSizeBetween(3, 4);
        }
        assertThat(printed.toString(StandardCharsets.UTF_8)).isEmpty();
    }

    @Test
    void reportsThatItsPortIsInUse(@TempDir Path other) {
        try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory, 0)) {
            int port = server.address().port();

            assertThatThrownBy(() -> EmbeddedZooKeeper.start(other, port))
                    .isInstanceOf(BookieException.Refused.class)
                    .hasMessageContaining("127.0.0.1:" + port)
                    .hasMessageContaining("in use");
        }
    }

    @Test
    void reportsThatItStoppedWhenItsDiskFails(@TempDir Path elsewhere) throws Exception {
        EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory, TestPorts.reserve());
        int port = server.address().port();
        Files.move(directory.resolve("data/version-2"), elsewhere.resolve("lost"));
        Files.createFile(directory.resolve("data/version-2"));

        try (ThreadLoop loop = ThreadLoop.start("db-test", SystemClock.INSTANCE)) {
            // Creating the session is the server's first write.
            ZooKeeperMetaStore.open(server.uri(), Duration.ofSeconds(1), loop);

            assertThatThrownBy(() -> Awaiting.real(server.ended()))
                    .isInstanceOf(BookieException.Stopped.class)
                    .hasMessageContaining("127.0.0.1:" + port)
                    .hasMessageContaining(directory.toString());
        }
        Files.delete(directory.resolve("data/version-2"));
        EmbeddedZooKeeper.start(directory, port).close();
        server.close();
    }

    @Test
    void reportsThatItStoppedWhenItsAcceptorDies() throws Exception {
        try (EmbeddedZooKeeper server = EmbeddedZooKeeper.start(directory, 0)) {
            endAcceptor(server.address());

            assertThatThrownBy(() -> Awaiting.real(server.ended())).isInstanceOf(BookieException.Stopped.class);
        }
    }

    /** Kills the server's acceptor thread with an error, which it throws when it picks a selector for a connection. */
    static void endAcceptor(HostPort address) throws IOException, ReflectiveOperationException {
        Iterator<Object> failing = Stream.generate(() -> {
                    throw new OutOfMemoryError("injected by the test");
                })
                .iterator();
        // Load the class by name, because it is private.
        Class<?> acceptor = Class.forName("org.apache.zookeeper.server.NIOServerCnxnFactory$AcceptThread");
        for (Thread thread : Thread.getAllStackTraces().keySet()) {
            if (acceptor.isInstance(thread)
                    && field(acceptor, "acceptSocket").get(thread) instanceof ServerSocketChannel channel
                    && channel.socket().getLocalPort() == address.port()) {
                field(acceptor, "selectorIterator").set(thread, failing);
            }
        }
        new Socket(address.host(), address.port()).close();
    }

    private static Field field(Class<?> owner, String name) throws NoSuchFieldException {
        Field field = owner.getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    private static ZooKeeperMetaStore open(EmbeddedZooKeeper server, ThreadLoop loop) throws Exception {
        return ZooKeeperMetaStore.open(server.uri(), Duration.ofSeconds(10), loop)
                .get(20, TimeUnit.SECONDS);
    }
}
