package io.daybook.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.backup.BackupItem.Kind;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerIdGenerator;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.RestoreState;
import io.daybook.ledger.metadata.repair.LedgerSet;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.writer.SegmentLedgers;
import java.io.OutputStream;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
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
public final class ClusterBackup {
    private static final Pattern LEDGER_DIRECTORY = Pattern.compile("(/[0-9]{2,4})+");

    private final TreeReader tree;
    private final ClusterLayout cluster;
    private final Consumer<BackupItem> out;
    private final Reporter reporter;
    private final Loop loop;
    private final Set<String> seenNamespaces = new HashSet<>();
    private final LedgerSet savedLedgers = new LedgerSet();

    private ClusterBackup(TreeReader tree, ClusterLayout cluster, Consumer<BackupItem> out, Reporter reporter) {
        this.tree = tree;
        this.cluster = cluster;
        this.out = out;
        this.reporter = reporter;
        this.loop = tree.loop();
    }

    /**
     * Writes a backup with every change that was acknowledged before this call, and flushes {@code file}. May be called from any thread.
     *
     * @param streamRoots the paths below which namespaces are saved, in addition to all that a ledger names
     * @return a promise that fails with UncheckedIOException if the file cannot be written
     */
    public static Promise<BackupSummary> write(
            MetaStore connected,
            MetadataUri uri,
            List<String> streamRoots,
            OutputStream file,
            Reporter reporter,
            Loop loop) {
        Instant started = Instant.ofEpochMilli(loop.clock().millis());
        // Opening the layout is a linearizable read, and later reads of the same session never return older data.
        MetaStore store = new RetryingMetaStore(connected).inSession(connected.sessionId());
        return Async.on(loop, () -> ClusterLayout.open(store, uri, loop)).thenCompose(cluster -> {
            String instanceId = cluster.instanceId();
            if (instanceId == null) {
                throw new BackupException(
                        BackupException.Kind.REFUSED,
                        "the cluster at %s has no instance id, which a restore needs; back up ZooKeeper's files instead"
                                .formatted(cluster.root()));
            }
            return new LedgerIdGenerator(store, cluster).next(loop).thenCompose(highest -> {
                BackupHeader header = new BackupHeader(
                        instanceId, cluster.root(), started, store.protectsNewNodes(), highest.value());
                BackupFormat.Writer writer = BackupFormat.unchecked(() -> new BackupFormat.Writer(file, header));
                Reporter.Task task = reporter.begin("saving", "nodes", 0);
                Consumer<BackupItem> out = item -> BackupFormat.unchecked(() -> {
                    writer.add(item);
                    task.step().run();
                    return item;
                });
                return new ClusterBackup(new TreeReader(store, loop), cluster, out, reporter)
                        .save(streamRoots)
                        .whenComplete((done, failure) -> task.end().run())
                        .thenApply(done -> BackupFormat.unchecked(writer::finish));
            });
        });
    }

    private Promise<Void> save(List<String> streamRoots) {
        String root = cluster.root();
        String own = cluster.ownRoot();
        // A restore writes the instance id last, and advances the id generator itself.
        Set<String> skipped =
                Set.of(root + "/INSTANCEID", root + "/idgen", root + "/idgen-long", root + "/cookies", own);
        // Without its heartbeat, a bookie detects the restore however recent the backup is.
        Set<String> skippedOwn =
                Set.of(own + "/heartbeats", own + "/restored", RestoreState.path(cluster), own + "/bookies");
        return Async.forEach(
                        loop,
                        streamRoots,
                        1,
                        streamRoot -> saveNamespacesBelow(streamRoot)
                                .thenCompose(
                                        done -> saveNamespacesBelow(streamRoot + "/.clusters/" + cluster.instanceId())))
                .thenCompose(done -> tree.walkAsync(
                        root, path -> !skipped.contains(path) && !isSavedLedger(path), this::saveBelowRoot))
                .thenRun(() -> out.accept(new BackupItem(Kind.NODE, own, new byte[0])))
                .thenCompose(done -> tree.walk(own, path -> !skippedOwn.contains(path), out))
                .thenCompose(any -> saveBookies());
    }

    private Promise<Void> saveNamespacesBelow(String parent) {
        return tree.children(parent)
                .thenCompose(names -> Async.forEach(
                        loop,
                        names,
                        1,
                        name -> name.startsWith(".")
                                ? loop.completed(null)
                                : saveNamespace(NamespaceLayout.of(parent, name))));
    }

    private Promise<Void> saveNamespace(NamespaceLayout layout) {
        return (seenNamespaces.add(layout.root()) ? belongsToCluster(layout) : loop.completed(false))
                .thenCompose(wanted -> wanted
                        ? new NamespaceBackup(tree, cluster, layout, this::saveOnce, reporter).save()
                        : loop.completed(null));
    }

    /** A namespace of an earlier release is not bound to a cluster. It is saved, because it may belong to this one. */
    private Promise<Boolean> belongsToCluster(NamespaceLayout layout) {
        return tree.get(layout.cluster())
                .thenCompose(binding -> binding == null
                        ? tree.getAll(List.of(layout.streams(), layout.access(), layout.config()))
                                .thenApply(nodes -> nodes.stream().anyMatch(Objects::nonNull))
                        : loop.completed(new String(binding.data(), UTF_8).equals(cluster.instanceId())));
    }

    private Promise<Void> saveBelowRoot(BackupItem node) {
        if (ledgerAt(node.path()) < 0) {
            // The walk takes a directory of ledgers for empty if all its ledgers were saved with their streams.
            if (!LEDGER_DIRECTORY
                    .matcher(node.path().substring(cluster.root().length()))
                    .matches()) {
                out.accept(node);
            }
            return loop.completed(null);
        }

        // The cluster does not store its stream roots, but each segment's ledger names its namespace.
        String namespace = namespaceOf(node);
        return (namespace != null && namespace.startsWith("/")
                        ? saveNamespace(new NamespaceLayout(namespace))
                        : loop.<Void>completed(null))
                .thenRun(() -> saveOnce(new BackupItem(Kind.LEDGER, node.path(), node.data())));
    }

    private @Nullable String namespaceOf(BackupItem ledger) {
        try {
            return SegmentLedgers.namespace(LedgerMetadataFormat.decode(ledger.data(), 0));
        } catch (MalformedMetadataException malformed) {
            reporter.message("warning: %s cannot be parsed, and is saved as it is: %s"
                    .formatted(ledger.path(), malformed.getMessage()));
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
    private Promise<Void> saveBookies() {
        String cookies = cluster.root() + "/cookies";
        String identities = cluster.ownRoot() + "/bookies";
        Set<String> bookies = new TreeSet<>();
        return Async.forEach(
                        loop,
                        List.of(cookies, identities),
                        1,
                        parent -> tree.children(parent).thenAccept(bookies::addAll))
                .thenCompose(done -> Async.forEach(
                        loop, bookies, 1, bookie -> saveBookie(cookies + "/" + bookie, identities + "/" + bookie)));
    }

    private Promise<Void> saveBookie(String cookiePath, String identityPath) {
        return tree.get(identityPath)
                .thenCompose(before -> tree.get(cookiePath)
                        .thenCompose(cookie -> tree.get(identityPath).thenCompose(identity -> {
                            if (version(identity) != version(before)) {
                                return saveBookie(cookiePath, identityPath);
                            }
                            saveIfPresent(cookiePath, cookie);
                            saveIfPresent(identityPath, identity);
                            return loop.completed(null);
                        })));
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
