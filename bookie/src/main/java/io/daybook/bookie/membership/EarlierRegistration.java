package io.daybook.bookie.membership;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ConditionalWrites;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.WriteOutcome;
import java.time.Duration;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Removes the registrations that a bookie's earlier metadata sessions have left in the bookie registry. Otherwise the
 * bookie could not register until those sessions expire.
 *
 * <p>A node with this process's boot number is deleted immediately. Any other node may belong to a process that is
 * still alive, so it is probed. A live process reverts every change to its node (see {@link Registration}). This class
 * therefore modifies the node, and deletes it only if it has not changed again after 1.2 seconds.
 *
 * <p>That timeout is a compromise. It must allow for a JVM pause or a slow metadata connection of a live process. But a
 * restarted bookie, which opens its store during the probe, should serve requests within two seconds.
 *
 * <p>Thread safety: confined to its loop.
 */
final class EarlierRegistration {
    // The property that a probe adds to the node. Its value is the boot number of the probing process.
    private static final String PROBE_PROPERTY = "daybook.asked";
    private static final Duration PROBE_TIMEOUT = Duration.ofMillis(1200);

    private final BookieId bookie;
    private final String boot;
    private final BookieRegistry registry;
    private final MetaStore store;
    private final ConditionalWrites writes;
    private final Loop loop;

    EarlierRegistration(BookieId bookie, BookieServiceInfo info, BookieRegistry registry, MetaStore store, Loop loop) {
        this.bookie = bookie;
        this.boot = info.properties().getOrDefault(BookieServiceInfo.BOOT, "");
        this.registry = registry;
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.loop = loop;
    }

    /**
     * Completes with true once no other session holds a registration of this bookie. Completes with false if a live
     * process holds one.
     */
    Promise<Boolean> remove() {
        return remove(false).thenCompose(removed -> removed ? remove(true) : loop.completed(false));
    }

    private Promise<Boolean> remove(boolean readOnly) {
        String path = registry.path(bookie, readOnly);
        return store.getLinearizable(path, loop).thenCompose(node -> {
            if (node == null || node.ephemeralOwner() == store.sessionId()) {
                return loop.completed(true);
            }
            BookieServiceInfo found = decode(node);
            if (found == null) {
                // The node was not written by Daybook, so its owner would not respond to a probe.
                return loop.completed(false);
            }
            return !boot.isEmpty() && boot.equals(found.properties().get(BookieServiceInfo.BOOT))
                    ? delete(path, node.version())
                    : probe(path, found, node.version());
        });
    }

    private Promise<Boolean> probe(String path, BookieServiceInfo found, int version) {
        TreeMap<String, String> properties = new TreeMap<>(found.properties());
        properties.put(PROBE_PROPERTY, boot);
        byte[] probeData = new BookieServiceInfo(found.endpoints(), properties).encode();
        return writes.cas(path, probeData, version, loop).thenCompose(outcome -> {
            if (!(outcome instanceof WriteOutcome.Applied applied)) {
                return loop.completed(outcome instanceof WriteOutcome.Gone);
            }
            return Async.delay(loop, PROBE_TIMEOUT).thenCompose(waited -> delete(path, applied.version()));
        });
    }

    private Promise<Boolean> delete(String path, int version) {
        return writes.delete(path, version, loop).thenApply(outcome -> !(outcome instanceof WriteOutcome.Conflict));
    }

    private @Nullable BookieServiceInfo decode(Node node) {
        try {
            return BookieServiceInfo.decode(bookie, node.data());
        } catch (MalformedMetadataException foreign) {
            return null;
        }
    }
}
