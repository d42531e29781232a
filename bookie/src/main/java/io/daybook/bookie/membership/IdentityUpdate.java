package io.daybook.bookie.membership;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.bookie.BookieException.Refused;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.membership.IdentityNodes.Stored;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.Cookie;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Increments the incarnation or the generation of a bookie, first in its directories and then in the metadata store.
 *
 * <p>Thread safety: an instance is used once, and is confined to its loop.
 */
final class IdentityUpdate {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityUpdate.class);

    private final BookieId bookie;
    private final Layout layout;
    private final Cookie cookie;
    private final IdentityNodes nodes;
    private final Entropy entropy;
    private final Loop loop;
    private final List<DirectoryFiles> directories;
    // The identity in each directory, by path. Directories without a readable identity are absent.
    private final TreeMap<String, BookieIdentity> identities = new TreeMap<>();
    private final TreeMap<String, String> ids = new TreeMap<>();
    // The highest generation in any directory.
    private long generation;

    IdentityUpdate(Identity identity, Identity.Context context) {
        this.bookie = identity.bookie();
        this.layout = identity.directories();
        this.cookie = IdentityCheck.cookie(bookie, layout, context.cluster());
        this.nodes = new IdentityNodes(bookie, context);
        this.entropy = context.entropy();
        this.loop = context.loop();
        this.directories = DirectoryFiles.of(layout, context);
    }

    /**
     * Writes the next incarnation to the directories only. Every later start then detects a loss, until {@link #increment}
     * has completed.
     */
    Promise<Void> begin() {
        return readAll().thenCompose(known -> {
            BookieIdentity next = next(known, 1);
            logLostDirectories(Objects.requireNonNull(known.identity()).value());
            return write(next, false);
        });
    }

    private void logLostDirectories(BookieIdentity last) {
        for (DirectoryFiles files : directories) {
            BookieIdentity onDisk = identities.get(files.name());
            if (onDisk == null) {
                LOG.error("directory {} of bookie {} is empty: its data is lost", files.name(), bookie);
            } else if (!IdentityCheck.isLatest(onDisk, last) && onDisk.incarnation() <= last.incarnation()) {
                LOG.error(
                        "directory {} of bookie {} is an old copy from incarnation {}: all newer data is lost",
                        files.name(),
                        bookie,
                        onDisk.incarnation());
            }
        }
    }

    /**
     * Writes the next incarnation to the directories and the metadata store.
     *
     * @param renewal whether to increment only the generation. In that case nothing is changed unless all directories
     *     are still those that the bookie used last.
     */
    Promise<Identity> increment(boolean renewal) {
        return readAll().thenCompose(known -> {
            BookieIdentity next = next(known, renewal ? 0 : 1);
            if (renewal) {
                checkInUse(Objects.requireNonNull(known.identity()).value());
            }
            return commit(known, next, renewal);
        });
    }

    /**
     * Writes the identity files of added directories, and records them in the metadata store. No data was lost, so the
     * incarnation stays the same.
     */
    Promise<Identity> addDirectories() {
        return readAll().thenCompose(known -> commit(known, next(known, 0), false));
    }

    private Promise<Identity> commit(Stored known, BookieIdentity next, boolean renewal) {
        return write(next, renewal)
                .thenCompose(written -> nodes.replace(known, cookie, next))
                .thenApply(replaced -> new Identity(bookie, next.incarnation(), false, layout));
    }

    /** Reads the identity of each directory, and then the bookie's nodes in the metadata store. */
    private Promise<Stored> readAll() {
        return DirectoryFiles.readContents(directories, loop).thenCompose(contents -> {
            for (DirectoryFiles.Contents content : contents) {
                String name = DirectoryFiles.name(content.directory());
                BookieIdentity onDisk = decodeOrNull(content.identity());
                if (onDisk != null) {
                    identities.put(name, onDisk);
                    generation = Math.max(generation, onDisk.generation());
                }
                ids.put(name, onDisk == null ? ClusterLayout.randomId(entropy) : onDisk.directoryId());
            }
            return nodes.read();
        });
    }

    /**
     * Checks that each path still leads to the bookie's directory. Open files keep working after their disk is
     * unmounted, so the bookie would not notice otherwise.
     */
    private void checkInUse(BookieIdentity last) {
        for (DirectoryFiles files : directories) {
            BookieIdentity onDisk = identities.get(files.name());
            if (onDisk == null || !IdentityCheck.isLatest(onDisk, last)) {
                throw new Refused(
                        "directory %s is not the one that bookie %s was using last: its disk may have been unmounted; mount the right disk, and restart the bookie"
                                .formatted(files.name(), bookie));
            }
        }
    }

    /** Returns null if the identity is absent or unreadable. Such a directory gets a new id; all others keep theirs. */
    private static @Nullable BookieIdentity decodeOrNull(byte @Nullable [] identity) {
        try {
            return identity == null ? null : BookieIdentity.decode(identity);
        } catch (MalformedMetadataException unreadable) {
            return null;
        }
    }

    private BookieIdentity next(Stored known, int incarnationIncrement) {
        if (known.cookie() == null || known.identity() == null) {
            throw new Refused(
                    "cannot update the identity of bookie %s: it has just been decommissioned".formatted(bookie));
        }
        BookieIdentity last = known.identity().value();
        return new BookieIdentity(
                bookie,
                last.instanceId(),
                last.incarnation() + incarnationIncrement,
                Math.max(generation, last.generation()) + 1,
                ids,
                true);
    }

    private Promise<Void> write(BookieIdentity next, boolean renewal) {
        return Async.forEach(loop, directories, 1, files -> {
            byte[] identity = next.of(files.name()).encode();
            return renewal ? files.rewrite(cookie.encode(), identity) : files.write(cookie.encode(), identity);
        });
    }
}
