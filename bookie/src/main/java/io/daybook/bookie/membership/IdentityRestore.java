package io.daybook.bookie.membership;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.membership.DirectoryFiles.Contents;
import io.daybook.bookie.membership.HeartbeatFiles.Saved;
import io.daybook.bookie.membership.IdentityNodes.Stored;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.Heartbeats;
import io.daybook.ledger.metadata.Heartbeats.Heartbeat;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.Cookie;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a bookie's cookie and identity back to metadata that was restored from a backup. This is needed if the bookie
 * joined, rejoined or got another directory after the backup was taken.
 *
 * <p>Before the {@link IdentityCheck}, nothing is written unless the heartbeat proves a restore. The identity is
 * rebuilt only from the directories with the newest generation, so the check still detects an empty directory or an old
 * copy.
 *
 * <p>Thread safety: confined to its loop.
 */
final class IdentityRestore {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityRestore.class);

    private final BookieId bookie;
    private final Layout layout;
    private final Identity.Context context;
    private final IdentityNodes nodes;
    private final Loop loop;

    private record Directory(String name, Cookie cookie, BookieIdentity identity) {}

    IdentityRestore(BookieId bookie, Layout layout, Identity.Context context) {
        this.bookie = bookie;
        this.layout = layout;
        this.context = context;
        this.nodes = new IdentityNodes(bookie, context);
        this.loop = context.loop();
    }

    Promise<Void> run() {
        return new HeartbeatFiles(layout, context.disk(), loop).read().thenCompose(saved -> {
            if (saved == null) {
                return loop.completed(null);
            }
            return new Heartbeats(context.store(), context.cluster())
                    .read(bookie, loop)
                    .thenCompose(
                            stored -> wasRestored(saved, stored) ? restore(saved.incarnation()) : loop.completed(null));
        });
    }

    /**
     * Returns whether the metadata has lost the saved heartbeat. A heartbeat of another lineage does not count: it
     * belongs to a new bookie that was given this id after the restore.
     */
    private static boolean wasRestored(Saved saved, @Nullable Versioned<Heartbeat> stored) {
        return stored == null
                || (stored.value().lineage() == saved.heartbeat().lineage()
                        && stored.value().sequence() < saved.heartbeat().sequence());
    }

    /**
     * Writes the identity of a bookie that has not yet checked its directories, if it is missing or outdated.
     *
     * @param incarnation the incarnation that the metadata store had before the restore. The incarnation in the
     *     directories cannot be used, because it is higher while a loss of data is being handled.
     */
    private Promise<Void> restore(long incarnation) {
        return readOwnDirectories()
                .thenCompose(own -> own.isEmpty()
                        ? loop.completed(null)
                        : nodes.read()
                                .thenCompose(known -> write(known, own.get(0).cookie(), rebuild(own, incarnation))));
    }

    /**
     * Writes the identity of a running bookie, if the metadata store lacks its incarnation or one of its directories.
     * The directories have passed the {@link IdentityCheck}, so one with a lower generation has only missed renewals.
     */
    Promise<Void> restoreRunning(long incarnation) {
        return readOwnDirectories()
                .thenCompose(own -> nodes.read().thenCompose(known -> {
                    if (own.isEmpty() || isCurrent(known, own, incarnation)) {
                        return loop.completed(null);
                    }
                    SortedMap<String, String> ids = new TreeMap<>();
                    own.forEach(directory ->
                            ids.put(directory.name(), directory.identity().directoryId()));
                    layout.all().forEach(path -> markIfMissing(DirectoryFiles.name(path), ids));
                    long generation = own.getLast().identity().generation();
                    return write(
                            known,
                            IdentityCheck.cookie(bookie, layout, context.cluster()),
                            new BookieIdentity(
                                    bookie, context.cluster().instanceId(), incarnation, generation, ids, true));
                }));
    }

    private boolean isCurrent(Stored known, List<Directory> own, long incarnation) {
        if (known.identity() == null) {
            return false;
        }
        BookieIdentity stored = known.identity().value();
        return stored.formatted()
                && stored.incarnation() >= incarnation
                && stored.directories().size() >= layout.all().size()
                && own.stream()
                        .allMatch(each -> stored.directories()
                                .containsValue(each.identity().directoryId()));
    }

    private Promise<List<Directory>> readOwnDirectories() {
        return DirectoryFiles.readContents(DirectoryFiles.of(layout, context), loop)
                .thenApply(this::ownDirectories);
    }

    /** Gives a missing directory an id that no directory has, so that it counts as lost. */
    private void markIfMissing(String path, SortedMap<String, String> ids) {
        ids.computeIfAbsent(path, missing -> ClusterLayout.randomId(context.entropy()));
    }

    private Promise<Void> write(Stored known, Cookie cookie, BookieIdentity rebuilt) {
        Promise<?> write;
        if (known.cookie() == null && known.identity() == null) {
            write = nodes.create(cookie, rebuilt);
        } else if (known.cookie() != null
                && known.identity() != null
                && isOutdated(known.identity().value(), rebuilt)) {
            write = nodes.replace(known, cookie, rebuilt);
        } else {
            return loop.completed(null);
        }
        return write.thenRun(() -> LOG.warn(
                "the restored metadata lacked the current identity of bookie {}; it was rebuilt from the directories",
                bookie));
    }

    private static boolean isOutdated(BookieIdentity stored, BookieIdentity rebuilt) {
        return stored.generation() <= rebuilt.generation()
                && stored.incarnation() <= rebuilt.incarnation()
                && (!stored.formatted()
                        || stored.incarnation() < rebuilt.incarnation()
                        || !stored.directories().equals(rebuilt.directories()));
    }

    /** Returns the directories that belong to this bookie and cluster, the newest first. */
    private List<Directory> ownDirectories(List<Contents> found) {
        List<Directory> ownDirectories = new ArrayList<>();
        for (Contents contents : found) {
            byte[] cookie = contents.cookie();
            byte[] identity = contents.identity();
            try {
                if (cookie != null && identity != null) {
                    ownDirectories.add(new Directory(
                            DirectoryFiles.name(contents.directory()),
                            Cookie.decode(cookie),
                            BookieIdentity.decode(identity)));
                }
            } catch (MalformedMetadataException unreadable) {
                LOG.warn("cannot read the identity of directory {}: {}", contents.directory(), unreadable.getMessage());
            }
        }
        String instance = context.cluster().instanceId();
        return ownDirectories.stream()
                .filter(directory -> directory.identity().bookie().equals(bookie)
                        && instance != null
                        && instance.equals(directory.identity().instanceId()))
                .sorted(Comparator.comparingLong(
                        directory -> -directory.identity().generation()))
                .toList();
    }

    private BookieIdentity rebuild(List<Directory> ownDirectories, long incarnation) {
        Cookie cookie = ownDirectories.get(0).cookie();
        long newest = ownDirectories.get(0).identity().generation();
        long generation = newest;
        SortedMap<String, String> ids = new TreeMap<>();
        for (Directory directory : ownDirectories) {
            // An interrupted update leaves some directories one generation behind. Directories that are further behind
            // are old copies.
            if (directory.identity().generation() >= newest - 1) {
                generation = directory.identity().generation();
                ids.putAll(directory.identity().directories());
            }
        }
        List<String> paths = new ArrayList<>(cookie.ledgerDirs());
        if (!ids.containsKey(String.join(",", cookie.journalDirs()))) {
            paths.addAll(cookie.journalDirs());
        }
        paths.forEach(path -> markIfMissing(path, ids));
        return new BookieIdentity(bookie, context.cluster().instanceId(), incarnation, generation, ids, true);
    }
}
