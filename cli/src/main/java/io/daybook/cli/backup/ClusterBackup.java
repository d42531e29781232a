package io.daybook.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.base.seam.MetaStore.Node;
import io.daybook.cli.backup.BackupItem.Kind;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.writer.SegmentLedgers;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Saves the metadata of a running cluster. Nodes are read before the nodes that they refer to: streams, then the
 * remaining ledgers, then tombstones and repair state, and last the bookies. Whatever a saved node refers to therefore
 * existed when the walk reached it, unless it was deleted, which {@link NamespaceBackup} handles.
 */
final class ClusterBackup {
    private static final Pattern LEDGER_DIRECTORY = Pattern.compile("(/[0-9]{2,4})+");

    private final TreeReader tree;
    private final ClusterLayout cluster;
    private final Consumer<BackupItem> out;
    private final Set<String> seenNamespaces = new HashSet<>();
    private final LedgerSet savedLedgers = new LedgerSet();

    /** Creates a backup. The reads of {@code tree} must not return older data than the caller has promised to save. */
    ClusterBackup(TreeReader tree, ClusterLayout cluster, Consumer<BackupItem> out) {
        this.tree = tree;
        this.cluster = cluster;
        this.out = out;
    }

    /** Saves the cluster, with its namespaces below {@code streamRoots} and all others that a ledger names. */
    void save(List<String> streamRoots) {
        for (String streamRoot : streamRoots) {
            saveNamespacesBelow(streamRoot);
            saveNamespacesBelow(streamRoot + "/.clusters/" + cluster.instanceId());
        }

        // A restore writes the instance id last, and advances the id generator itself.
        String root = cluster.root();
        String own = cluster.ownRoot();
        Set<String> skipped =
                Set.of(root + "/INSTANCEID", root + "/idgen", root + "/idgen-long", root + "/cookies", own);
        tree.walk(root, path -> !skipped.contains(path) && !isSavedLedger(path), this::saveBelowRoot);

        // Without its heartbeat, a bookie detects the restore however recent the backup is.
        Set<String> skippedOwn =
                Set.of(own + "/heartbeats", own + "/restored", RestoreState.path(cluster), own + "/bookies");
        out.accept(new BackupItem(Kind.NODE, own, new byte[0]));
        tree.walk(own, path -> !skippedOwn.contains(path), out);
        saveBookies();
    }

    private void saveNamespacesBelow(String parent) {
        for (String name : tree.children(parent)) {
            if (!name.startsWith(".")) {
                saveNamespace(NamespaceLayout.of(parent, name));
            }
        }
    }

    private void saveNamespace(NamespaceLayout layout) {
        if (seenNamespaces.add(layout.root()) && belongsToCluster(layout)) {
            new NamespaceBackup(tree, cluster, layout, this::saveOnce).save();
        }
    }

    /** A namespace of an earlier release is not bound to a cluster. It is saved, because it may belong to this one. */
    private boolean belongsToCluster(NamespaceLayout layout) {
        Node binding = tree.get(layout.cluster());
        return binding == null
                ? tree.get(layout.streams()) != null
                        || tree.get(layout.access()) != null
                        || tree.get(layout.config()) != null
                : new String(binding.data(), UTF_8).equals(cluster.instanceId());
    }

    private void saveBelowRoot(BackupItem node) {
        if (ledgerAt(node.path()) < 0) {
            // The walk takes a directory of ledgers for empty if all its ledgers were saved with their streams.
            if (!LEDGER_DIRECTORY
                    .matcher(node.path().substring(cluster.root().length()))
                    .matches()) {
                out.accept(node);
            }
            return;
        }

        // The cluster does not store its stream roots, but each segment's ledger names its namespace.
        String namespace = namespaceOf(node);
        if (namespace != null && namespace.startsWith("/")) {
            saveNamespace(new NamespaceLayout(namespace));
        }
        saveOnce(new BackupItem(Kind.LEDGER, node.path(), node.data()));
    }

    private static @Nullable String namespaceOf(BackupItem ledger) {
        try {
            return SegmentLedgers.namespace(LedgerMetadataFormat.decode(ledger.data(), 0));
        } catch (MalformedMetadataException malformed) {
            System.err.printf(
                    "warning: %s cannot be parsed, and is saved as it is: %s%n", ledger.path(), malformed.getMessage());
            return null;
        }
    }

    private void saveOnce(BackupItem item) {
        if (item.kind() == Kind.LEDGER) {
            if (isSavedLedger(item.path())) {
                return;
            }
            savedLedgers.add(ledgerAt(item.path()));
        }
        out.accept(item);
    }

    private boolean isSavedLedger(String path) {
        long ledger = ledgerAt(path);
        return ledger >= 0 && savedLedgers.contains(ledger);
    }

    private long ledgerAt(String path) {
        return cluster.tree().ledgerAt(path.substring(cluster.root().length()));
    }

    /**
     * Saves each bookie's cookie and identity as a pair. One transaction creates both, and a bookie does not start if
     * the metadata has only one of them.
     */
    private void saveBookies() {
        String cookies = cluster.root() + "/cookies";
        String identities = cluster.ownRoot() + "/bookies";
        Set<String> bookies = new TreeSet<>(tree.children(cookies));
        bookies.addAll(tree.children(identities));
        for (String bookie : bookies) {
            Node identity = tree.get(identities + "/" + bookie);
            Node before;
            Node cookie;
            do {
                before = identity;
                cookie = tree.get(cookies + "/" + bookie);
                identity = tree.get(identities + "/" + bookie);
            } while (version(identity) != version(before));
            saveIfPresent(cookies + "/" + bookie, cookie);
            saveIfPresent(identities + "/" + bookie, identity);
        }
    }

    private static int version(@Nullable Node node) {
        return node == null ? -1 : node.version();
    }

    private void saveIfPresent(String path, @Nullable Node node) {
        if (node != null) {
            out.accept(new BackupItem(Kind.NODE, path, node.data()));
        }
    }
}
