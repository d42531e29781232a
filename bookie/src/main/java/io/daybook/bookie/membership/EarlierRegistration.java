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
 * Removes what a bookie's earlier sessions left on the lists, which would stand there until they expire.
 *
 * <p>A node with this process's boot number is its own. Of any other, only a living process can tell: it puts back at once what is changed in its node ({@link
 * Registration}). So the node is changed, and removed if nobody has touched it 1.2 seconds later. A living process may pause to collect garbage, or have a slow
 * way to the metadata store; a restarted bookie, whose store opens meanwhile, should serve within two seconds. Belongs to its loop.
 */
final class EarlierRegistration {
    private static final String ASKED = "daybook.asked"; // property: boot number of who wants to know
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

    /** Completes with true once no other session's node is on the lists, false if the process of one lives. */
    Promise<Boolean> remove() {
        return remove(false).thenCompose(removed -> removed ? remove(true) : loop.completed(false));
    }

    private Promise<Boolean> remove(boolean readOnly) {
        String path = registry.path(bookie, readOnly);
        return store.getLinearizable(path, loop).thenCompose(node -> {
            if (node == null || node.ephemeralOwner() == store.sessionId()) {
                return loop.completed(true);
            }
            BookieServiceInfo found = read(node);
            if (found == null) {
                return loop.completed(false); // not one of ours
            }
            return !boot.isEmpty() && boot.equals(found.properties().get(BookieServiceInfo.BOOT))
                    ? delete(path, node.version())
                    : ask(path, found, node.version());
        });
    }

    private Promise<Boolean> ask(String path, BookieServiceInfo found, int version) {
        TreeMap<String, String> properties = new TreeMap<>(found.properties());
        properties.put(ASKED, boot);
        byte[] question = new BookieServiceInfo(found.endpoints(), properties).encode();
        return writes.cas(path, question, version, loop).thenCompose(outcome -> {
            if (!(outcome instanceof WriteOutcome.Applied asked)) {
                return loop.completed(outcome instanceof WriteOutcome.Gone);
            }
            return Async.delay(loop, PROBE_TIMEOUT).thenCompose(waited -> delete(path, asked.version()));
        });
    }

    private Promise<Boolean> delete(String path, int version) {
        return writes.delete(path, version, loop).thenApply(outcome -> !(outcome instanceof WriteOutcome.Conflict));
    }

    private @Nullable BookieServiceInfo read(Node node) {
        try {
            return BookieServiceInfo.decode(bookie, node.data());
        } catch (MalformedMetadataException foreign) {
            return null;
        }
    }
}
