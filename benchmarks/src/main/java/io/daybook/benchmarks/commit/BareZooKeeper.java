package io.daybook.benchmarks.commit;

import io.daybook.base.time.SystemClock;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperConnector;
import java.io.IOException;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/**
 * The baseline for the cursor commit benchmark: sequential writes to one ephemeral node with ZooKeeper's blocking
 * client.
 */
public final class BareZooKeeper implements AutoCloseable {
    private static final int SESSION_TIMEOUT_MILLIS = 30_000;

    /** About the size of a cursor's node. */
    private static final int DATA_BYTES = 80;

    private final ZooKeeperConnector connector;
    private final ZooKeeper client;
    private final String servers;

    /** @param uri the servers, with their TLS and SASL settings */
    public BareZooKeeper(MetadataUri uri) throws IOException {
        this.servers = uri.connectString();
        this.connector = ZooKeeperConnector.open(uri.security());
        this.client = new ZooKeeper(servers, SESSION_TIMEOUT_MILLIS, event -> {}, connector.clientConfig());
    }

    /** Writes {@code count} times, waiting for each response, and returns the writes per second. */
    public double writesPerSecond(int count) throws IOException, InterruptedException {
        byte[] data = new byte[DATA_BYTES];
        try {
            String path = client.create(
                    "/daybook-bench-", data, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.EPHEMERAL_SEQUENTIAL);
            long started = SystemClock.INSTANCE.nanos();
            for (int version = 0; version < count; version++) {
                client.setData(path, data, version);
            }
            return count * 1e9 / (SystemClock.INSTANCE.nanos() - started);
        } catch (KeeperException failure) {
            throw new IOException(
                    "cannot write to ZooKeeper at %s without credentials: %s".formatted(servers, failure.getMessage()),
                    failure);
        }
    }

    @Override
    public void close() throws IOException {
        try {
            client.close();
        } catch (InterruptedException interrupted) {
            throw new IOException("interrupted while closing the connection to ZooKeeper", interrupted);
        } finally {
            connector.close();
        }
    }
}
