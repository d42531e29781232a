package io.daybook.zookeeper;

import java.io.File;
import java.io.IOException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.persistence.FileTxnSnapLog;

/**
 * ZooKeeper's snapshots and transaction log, with a callback for failed writes. After such a failure, ZooKeeper would
 * only start another election, so a member with a full disk would disturb the ensemble again and again.
 */
final class MonitoredStorage extends FileTxnSnapLog {
    private final Consumer<Exception> onFailure;

    MonitoredStorage(File directory, Consumer<Exception> onFailure) throws IOException {
        super(directory, directory);
        this.onFailure = onFailure;
    }

    @Override
    public boolean append(Request request) throws IOException {
        try {
            return super.append(request);
        } catch (IOException failure) {
            throw reported(failure);
        }
    }

    @Override
    public void commit() throws IOException {
        try {
            super.commit();
        } catch (IOException failure) {
            throw reported(failure);
        }
    }

    @Override
    public void rollLog() throws IOException {
        try {
            super.rollLog();
        } catch (IOException failure) {
            throw reported(failure);
        }
    }

    @Override
    public File save(DataTree tree, ConcurrentHashMap<Long, Integer> sessions, boolean sync) throws IOException {
        try {
            return super.save(tree, sessions, sync);
        } catch (IOException failure) {
            throw reported(failure);
        }
    }

    private IOException reported(IOException failure) {
        onFailure.accept(failure);
        return failure;
    }
}
