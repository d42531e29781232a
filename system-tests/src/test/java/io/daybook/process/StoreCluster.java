package io.daybook.process;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.tutorials.snapshot.ReplicatedStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Bookies and proxies, each a process with default settings, for the key-value store of tutorial 8. */
final class StoreCluster implements AutoCloseable {
    final List<DaybookProcess> bookies = new ArrayList<>();
    final List<KafkaProxyProcess> proxies = new ArrayList<>();
    private final EmbeddedBookies zooKeeper = EmbeddedBookies.start(0);
    private final Path directory;

    StoreCluster(Path directory) {
        this.directory = directory;
    }

    void start(int bookieCount, int proxyCount) throws IOException {
        for (int i = 0; i < bookieCount; i++) {
            bookies.add(DaybookProcess.bookie(directory.resolve("bookie" + i), uri(false)));
        }
        for (DaybookProcess bookie : bookies) {
            bookie.awaitReady();
        }
        for (int i = 0; i < proxyCount; i++) {
            proxies.add(new KafkaProxyProcess(directory.resolve("proxy" + i + ".log"), uri(false)));
        }
    }

    void restartBookie(int index) throws IOException {
        bookies.set(index, DaybookProcess.bookie(directory.resolve("bookie" + index), uri(false)));
        bookies.get(index).awaitReady();
    }

    String uri(boolean proxied) {
        return proxied
                ? proxies.stream()
                        .map(KafkaProxyProcess::httpAddress)
                        .collect(Collectors.joining(",", "daybook://", ""))
                : zooKeeper.uri().toString();
    }

    DaybookProcess startStore(String name, boolean proxied) throws IOException {
        return DaybookProcess.startProgram(ReplicatedStore.class, directory.resolve(name + ".log"), uri(proxied));
    }

    /** Sends a command to a process of the store, and returns its response. */
    static String send(DaybookProcess store, String command) throws IOException {
        store.type(command);
        String response = store.line();
        if (response == null) {
            throw new IOException("the store has exited");
        }
        return response;
    }

    @Override
    public void close() throws InterruptedException {
        for (KafkaProxyProcess proxy : proxies) {
            proxy.close();
        }
        for (DaybookProcess bookie : bookies) {
            bookie.kill();
        }
        zooKeeper.close();
    }
}
