package io.daybook.testkit;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.Cluster;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;

/**
 * Reads and waits for the registrations of bookies in ZooKeeper, so that a test continues only when clients can see a
 * change of a bookie's state. Used by the test's thread only.
 */
final class Registrations implements AutoCloseable {
    private static final int TIMEOUT_SECONDS = 30;

    private final Cluster cluster;
    private final BookieRegistry registry;

    private Registrations(Cluster cluster, BookieRegistry registry) {
        this.cluster = cluster;
        this.registry = registry;
    }

    static Registrations open(MetadataUri uri) {
        Cluster cluster = Cluster.open(uri, ClientConfig.DEFAULT).join();
        ClusterLayout layout =
                ClusterLayout.open(cluster.store(), uri, cluster.loops().of(0)).join();
        return new Registrations(cluster, new BookieRegistry(cluster.store(), layout));
    }

    /**
     * The registration of a bookie as writable or read-only, with the ZooKeeper session that owns its ephemeral node.
     */
    record Entry(BookieId bookie, boolean readOnly, long session) {}

    /** Returns the current registration of a running bookie. */
    Entry find(BookieId bookie) {
        for (boolean readOnly : new boolean[] {false, true}) {
            MetaStore.Node node =
                    cluster.store().get(registry.path(bookie, readOnly), loop()).join();
            if (node != null) {
                return new Entry(bookie, readOnly, node.ephemeralOwner());
            }
        }
        throw new IllegalStateException("bookie %s is running but not registered; its log says why".formatted(bookie));
    }

    /** Waits until {@code bookie} is registered as read-only or as writable. */
    void awaitRegistered(BookieId bookie, boolean readOnly) {
        await(bookie, readOnly, session -> true);
    }

    /** Waits until the bookie has registered again in a new session. */
    void awaitNewSession(Entry before) {
        await(before.bookie(), before.readOnly(), session -> session != before.session());
    }

    private void await(BookieId bookie, boolean readOnly, Predicate<Long> session) {
        String path = registry.path(bookie, readOnly);
        Promise<Void> registered = loop().promise();
        Runnable check = () -> Futures.whenDone(cluster.store().get(path, loop()), loop(), (node, failure) -> {
            if (node != null && session.test(node.ephemeralOwner())) {
                // A failed read needs no handling, because the watch triggers another check.
                registered.complete(null);
            }
        });
        MetaStore.Watch watch = cluster.store().watch(path, check, loop());
        try {
            loop().execute(check);
            registered.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (TimeoutException timeout) {
            throw new IllegalStateException(
                    "bookie %s did not become %s within %s s; its log says why"
                            .formatted(bookie, readOnly ? "read-only" : "writable", TIMEOUT_SECONDS),
                    timeout);
        } catch (ExecutionException | InterruptedException failed) {
            throw new IllegalStateException("the wait for bookie %s failed: %s".formatted(bookie, failed), failed);
        } finally {
            watch.close();
        }
    }

    private Loop loop() {
        return cluster.loops().of(0);
    }

    @Override
    public void close() {
        registry.close();
        cluster.close();
    }
}
