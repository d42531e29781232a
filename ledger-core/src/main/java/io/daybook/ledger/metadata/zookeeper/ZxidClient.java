package io.daybook.ledger.metadata.zookeeper;

import java.io.IOException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.ZKClientConfig;

/** A ZooKeeper client that exposes the last transaction id it has seen. It never uses a read-only server. */
@SuppressWarnings("try") // ZooKeeper.close throws InterruptedException
final class ZxidClient extends ZooKeeper {
    ZxidClient(String servers, int sessionTimeoutMillis, Watcher watcher, HostProvider hosts, ZKClientConfig config)
            throws IOException {
        super(servers, sessionTimeoutMillis, watcher, false, hosts, config);
    }

    long lastZxid() {
        return cnxn.getLastZxid();
    }
}
