package io.daybook.ledger.metadata;

import com.google.protobuf.TextFormat;
import com.google.protobuf.UninitializedMessageException;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.metadata.proto.IdentityRecord;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the parent of the nodes that only Daybook uses, such as bookie identities, tombstones and notes about ledgers.
 *
 * <p>The path is {@code <ledgers root>-daybook/<instance id>}. It is outside the ledgers root, because BookKeeper's
 * {@code nukeexistingcluster} rejects a root with unknown nodes. It includes the instance id, because ledger ids start
 * at 0 again when a cluster is initialized again at the same path, and old notes must not apply to new ledgers.
 *
 * <p>A cluster that already uses the legacy path {@code <ledgers root>/daybook} keeps it. That path is ignored if all
 * its bookies belong to another instance, as they do after BookKeeper's {@code metaformat}. The format is described in
 * docs/internals/formats/metadata.md.
 */
final class ExtensionRoot {
    private final MetaStore store;
    private final ConditionalWrites writes;
    private final String root;
    private final Loop loop;

    ExtensionRoot(MetaStore store, String root, Loop loop) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.root = root;
        this.loop = loop;
    }

    /** Returns the legacy path below the ledgers root. */
    static String legacyPath(String root) {
        return root + "/daybook";
    }

    /**
     * Returns the path for the cluster with the given instance id, and creates the node if necessary. A cluster without
     * an instance id uses the legacy path. The caller must have done a linearizable read before.
     */
    Promise<String> find(@Nullable String instance) {
        if (instance == null) {
            return loop.completed(legacyPath(root));
        }
        String path = root + "-daybook/" + instance;
        return store.get(path, loop).thenCompose(node -> {
            if (node != null) {
                return loop.completed(path);
            }
            return usesLegacyPath(instance)
                    .thenCompose(used -> used
                            ? loop.completed(legacyPath(root))
                            : writes.ensure(path, loop).thenApply(done -> path));
        });
    }

    private Promise<Boolean> usesLegacyPath(String instance) {
        return store.get(legacyPath(root), loop)
                .thenCompose(node -> node == null
                        ? loop.completed(false)
                        : store.children(legacyPath(root) + "/bookies", loop)
                                .thenCompose(bookies -> bookies == null || bookies.isEmpty()
                                        ? loop.completed(true)
                                        : hasBookieOf(instance, bookies)));
    }

    private Promise<Boolean> hasBookieOf(String instance, List<String> bookies) {
        boolean[] found = {false};
        Function<String, Promise<Void>> check = bookie -> store.get(legacyPath(root) + "/bookies/" + bookie, loop)
                .thenAccept(node -> found[0] = node != null && belongsTo(instance, node.data()));
        return Async.forEachWhile(loop, bookies, 1, () -> !found[0], check).thenApply(done -> found[0]);
    }

    /** An unreadable identity counts as a match: it may belong to this cluster, and identities must not be lost. */
    private static boolean belongsTo(String instance, byte[] identity) {
        String text = new String(identity, StandardCharsets.UTF_8);
        try {
            return !text.startsWith("1\n")
                    || instance.equals(TextFormat.parse(text.substring(2), IdentityRecord.class)
                            .getInstanceId());
        } catch (TextFormat.ParseException | UninitializedMessageException unreadable) {
            return true;
        }
    }
}
