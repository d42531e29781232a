package io.daybook.cli.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.MetaStore.Mode;
import io.daybook.base.seam.MetaStore.Node;
import io.daybook.base.seam.MetaStore.Op;
import io.daybook.cli.backup.BackupItem.Kind;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerIdGenerator;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.stream.metadata.RestoreMutations;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Loads a verified backup into an empty ZooKeeper.
 *
 * <p>The ledgers root is created first, with a marker that names the backup. The last transaction removes the marker
 * and creates the instance id. Until then, a process that starts rejects the marker, and a running process waits for the
 * instance id. An interrupted load is resumed by loading the same backup again, which skips the nodes that exist.
 */
final class BackupLoader {
    private static final int BATCH_NODES_MAX = 200;
    private static final int BATCH_BYTES_MAX = 256 << 10;
    private static final int PARALLELISM = 32;

    /** What a ZooKeeper holds, compared with a backup. */
    enum Target {
        EMPTY,
        PARTLY_LOADED,
        LOADED
    }

    private final MetaStore store;
    private final MetadataUri uri;
    private final BackupSummary backup;
    private final Loop loop;
    private final String root;
    private final byte[] marker;
    private final List<Op.Create> batch = new ArrayList<>();
    private final Set<String> batchPaths = new HashSet<>();
    private final Set<String> missingParents = new HashSet<>();
    private int batchBytes;

    BackupLoader(MetaStore store, MetadataUri uri, BackupSummary backup, Loop loop) {
        this.store = store;
        this.uri = uri;
        this.backup = backup;
        this.loop = loop;
        this.root = backup.header().root();
        this.marker = (ClusterLayout.LOADING_MARKER + backup.checksum()).getBytes(US_ASCII);
    }

    /** Returns the state of the ZooKeeper, and changes nothing. Fails if the backup cannot be loaded there. */
    Target inspect() {
        if (!uri.root().equals(root)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "the backup is of a cluster at %s, not %s; use that path in the metadata URI"
                            .formatted(root, uri.root()));
        }
        if (backup.header().acl()
                && uri.credentials() == null
                && !uri.security().sasl().on()) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "the cluster's metadata was protected with ACLs; add its credentials to the metadata URI, as in %s?credentials=FILE, or set metadata.sasl.*"
                            .formatted(uri));
        }
        Node node = store.getLinearizable(root, loop).join();
        if (node == null) {
            for (String namespace : backup.namespaces()) {
                if (store.get(namespace, loop).join() != null) {
                    throw notEmpty("the namespace " + namespace);
                }
            }
            return Target.EMPTY;
        }
        if (Arrays.equals(node.data(), marker)) {
            return Target.PARTLY_LOADED;
        }
        if (new String(node.data(), US_ASCII).startsWith(ClusterLayout.LOADING_MARKER)) {
            throw notEmpty("a part of another backup at " + root);
        }
        RestoreState state = store.get(root + "/INSTANCEID", loop).join() == null
                ? null
                : RestoreState.read(store, ClusterLayout.open(store, uri, loop).join(), loop);
        if (state == null || !state.checksum().equals(backup.checksum())) {
            throw notEmpty("a cluster at " + root);
        }
        return Target.LOADED;
    }

    private CommandFailure notEmpty(String content) {
        return new CommandFailure(
                ExitCode.CONFLICT,
                "the ZooKeeper at %s already has %s; restore into a ZooKeeper with empty data directories, and do not run 'daybook cluster init' before"
                        .formatted(uri.connectString(), content));
    }

    /** Loads the backup from {@code file}, and then opens the cluster to other processes. */
    void load(Target target, InputStream file) throws IOException {
        if (target == Target.EMPTY) {
            if (!parent(root).isEmpty()) {
                store.ensure(parent(root), loop).join();
            }
            store.create(root, marker, Mode.PERSISTENT, loop).join();
        }
        if (backup.header().acl()) {
            // Nodes that are created from now on get the ACL of the root.
            store.protect(root, loop).join();
        }
        try (Progress progress = new Progress("loading", "nodes", backup.nodes(), loop.clock())) {
            BackupSummary loaded = BackupFormat.read(file, item -> {
                add(item);
                progress.step(1);
            });
            if (!loaded.equals(backup)) {
                throw new IOException("it has changed since it was verified");
            }
        }
        flush();

        ClusterLayout cluster = ClusterLayout.ofLoading(
                        store, uri, backup.header().instanceId(), loop)
                .join();
        skipUsedLedgerIds(cluster);

        // The node 'restored' stops garbage collection before any bookie can read the metadata.
        store.multi(
                        List.of(
                                new Op.Set(root, new byte[0], 0),
                                persistent(cluster.ownRoot() + "/restored", new byte[0]),
                                persistent(
                                        RestoreState.path(cluster),
                                        new RestoreState(backup.checksum(), false).encode()),
                                persistent(
                                        root + "/INSTANCEID",
                                        backup.header().instanceId().getBytes(US_ASCII))),
                        loop)
                .join();
    }

    /** ZooKeeper's sequence counters start at 0 again. In a layout without long ids, one step may not be enough. */
    private void skipUsedLedgerIds(ClusterLayout cluster) {
        LedgerIdGenerator generator = new LedgerIdGenerator(store, cluster);
        long used = backup.header().highestLedger();
        long firstFree;
        do {
            firstFree = generator.advancePast(used, loop).join();
        } while (firstFree <= used && firstFree < Integer.MAX_VALUE);
    }

    private void add(BackupItem item) {
        byte[] data = item.kind() == Kind.STREAM ? RestoreMutations.hold(item.data()) : item.data();
        int bytes = item.path().length() + data.length;
        String parent = parent(item.path());

        // The parents that the backup leaves out are created before the batch, together with their ancestors. An
        // ancestor in the same batch would then lose its data.
        if (batch.size() == BATCH_NODES_MAX
                || batchBytes + bytes > BATCH_BYTES_MAX
                || (!batchPaths.contains(parent) && hasAncestorInBatch(parent))) {
            flush();
        }
        if (!parent.isEmpty() && !batchPaths.contains(parent)) {
            missingParents.add(parent);
        }
        batchPaths.add(item.path());
        batch.add(persistent(item.path(), data));
        batchBytes += bytes;
    }

    private boolean hasAncestorInBatch(String path) {
        return !path.isEmpty() && (batchPaths.contains(parent(path)) || hasAncestorInBatch(parent(path)));
    }

    private void flush() {
        List<Op.Create> nodes = List.copyOf(batch);
        List<String> parents = List.copyOf(missingParents);
        batch.clear();
        batchPaths.clear();
        missingParents.clear();
        batchBytes = 0;
        Async.on(loop, () -> Async.forEach(loop, parents, PARALLELISM, parent -> store.ensure(parent, loop)))
                .join();
        if (!createAll(nodes)) {
            // An interrupted run has created some of the nodes.
            List<@Nullable Node> found = new TreeReader(store, loop)
                    .getAll(nodes.stream().map(Op::path).toList());
            List<Op.Create> missing = IntStream.range(0, nodes.size())
                    .filter(i -> found.get(i) == null)
                    .mapToObj(nodes::get)
                    .toList();
            if (!createAll(missing)) {
                throw new CommandFailure(
                        ExitCode.CONFLICT, "another process is loading the same backup; wait until it has finished");
            }
        }
    }

    /** Creates all nodes in one transaction. Returns false, and creates none, if one of them exists. */
    private boolean createAll(List<Op.Create> nodes) {
        // The check keeps a second run from changing the cluster after the first run has opened it.
        List<Op> operations = new ArrayList<>(List.of(new Op.CheckVersion(root, 0)));
        operations.addAll(nodes);
        try {
            store.multi(operations, loop).join();
            return true;
        } catch (CompletionException failure) {
            if (Futures.cause(failure) instanceof MetaException meta) {
                if (meta.kind() == MetaException.Kind.NODE_EXISTS) {
                    return false;
                }

                // The message of a failed transaction lists all its paths.
                throw new CommandFailure(
                        FailureCodes.exitCode(meta),
                        "cannot load the backup into the ZooKeeper at %s (%s); run the command again to resume"
                                .formatted(uri.connectString(), meta.kind()));
            }
            throw failure;
        }
    }

    private static Op.Create persistent(String path, byte[] data) {
        return new Op.Create(path, data, Mode.PERSISTENT);
    }

    private static String parent(String path) {
        return path.substring(0, path.lastIndexOf('/'));
    }
}
