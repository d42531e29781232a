package io.daybook.bookie.membership;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.BookieException.Refused;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.membership.DirectoryFiles.Contents;
import io.daybook.bookie.membership.IdentityNodes.Stored;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.identity.BookieAddresses;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Determines the id of a bookie that has no configured id. An existing bookie is recognized by its directories or its
 * address. A new bookie gets the first of {@code b1}, {@code b2} and so on that the cluster has never used.
 *
 * <p>A new id is first reserved in the journal directory, as an identity that is not formatted, and only then written
 * to the metadata store. A start after a crash therefore continues with the same id, and leaves no unused id in the
 * metadata.
 *
 * <p>Thread safety: confined to its loop.
 */
final class IdentityLookup {
    private static final String PREFIX = "b";
    // An attempt fails only if another new bookie has taken the chosen id. This limit is therefore also the number of
    // bookies that can be created concurrently.
    private static final int MAX_ATTEMPTS = 1000;

    private final Layout layout;
    private final boolean lossAccepted;
    private final Identity.Context context;
    private final ClusterLayout cluster;
    private final Loop loop;
    private final List<DirectoryFiles> directories;

    /** Signals that another new bookie has taken an id that was free when this bookie chose it. */
    static final class IdTakenException extends RuntimeException {
        private static final long serialVersionUID = 1;

        IdTakenException(BookieId name) {
            super("another new bookie has taken the id " + name);
        }
    }

    IdentityLookup(Layout layout, boolean lossAccepted, Identity.Context context) {
        this.layout = layout;
        this.lossAccepted = lossAccepted;
        this.context = context;
        this.cluster = context.cluster();
        this.loop = context.loop();
        this.directories = DirectoryFiles.of(layout, context);
    }

    /** Implements {@link Identity#establish} for a bookie without a configured id. */
    Promise<Identity> establish() {
        return Async.on(loop, () -> attempt(MAX_ATTEMPTS));
    }

    /** Implements {@link Identity#find}. */
    Promise<@Nullable BookieId> find() {
        return Async.on(
                loop, () -> DirectoryFiles.readContents(directories, loop).thenCompose(this::find));
    }

    private Promise<Identity> attempt(int attempts) {
        return DirectoryFiles.readContents(directories, loop)
                .thenCompose(found ->
                        find(found).thenCompose(known -> known == null ? reserve(found) : loop.completed(known)))
                .thenCompose(name -> new IdentityCheck(name, false, layout, lossAccepted, context).run())
                .recoverWith(
                        IdTakenException.class,
                        taken -> attempts > 1
                                ? attempt(attempts - 1)
                                : loop.failed(new Refused(
                                        "cannot choose a bookie id: other new bookies took the chosen id %d times; start the bookie again, or set bookie.id"
                                                .formatted(MAX_ATTEMPTS))));
    }

    /**
     * Returns the id that the directories contain. If they contain none, returns the bookie that last used this
     * address, which must have lost its directories (R79).
     */
    private Promise<@Nullable BookieId> find(List<Contents> found) {
        for (Contents contents : found) {
            BookieId owner = contents.owner();
            if (owner != null) {
                return loop.completed(owner);
            }
        }
        for (Contents contents : found) {
            BookieIdentity reserved = contents.reserved();
            if (reserved != null && Objects.equals(reserved.instanceId(), cluster.instanceId())) {
                return new IdentityNodes(reserved.bookie(), context)
                        .read()
                        .thenCompose(known -> isReservationValid(reserved, known)
                                ? loop.completed(reserved.bookie())
                                : lastBookieAtAddress());
            }
        }
        return lastBookieAtAddress();
    }

    /**
     * Returns whether a reservation still holds. It holds if the reserved id is still free, or if the metadata store
     * lists the reserving directory under that id.
     */
    static boolean isReservationValid(BookieIdentity reserved, Stored known) {
        return known.identity() == null
                ? known.cookie() == null
                : known.identity().value().directories().containsValue(reserved.directoryId());
    }

    private Promise<@Nullable BookieId> lastBookieAtAddress() {
        HostPort address = context.address();
        return address == null
                ? loop.completed(null)
                : new BookieAddresses(context.store(), cluster)
                        .at(address, loop)
                        .thenApply(bookies -> bookies.isEmpty() ? null : bookies.get(0));
    }

    /**
     * Reserves the first id that no bookie has or had. If a directory is not empty, nothing is written, and the
     * {@link IdentityCheck} refuses the start.
     */
    private Promise<BookieId> reserve(List<Contents> found) {
        return usedIds().thenCompose(taken -> {
            int number = 1;
            while (taken.contains(PREFIX + number)) {
                number++;
            }
            BookieId name = new BookieId(PREFIX + number);
            if (!found.stream().allMatch(Contents::isUnused)) {
                return loop.completed(name);
            }
            DirectoryFiles first = directories.get(0);
            String id = ClusterLayout.randomId(context.entropy());
            BookieIdentity reserved = new BookieIdentity(
                    name, cluster.instanceId(), 1, 0, new TreeMap<>(Map.of(first.name(), id)), false);
            return first.reserve(reserved.encode()).thenApply(written -> name);
        });
    }

    /** Returns the ids of all bookies, including decommissioned ones. */
    private Promise<Set<String>> usedIds() {
        return new BookieRegistry(context.store(), cluster)
                .all(loop)
                .thenCompose(known -> context.store()
                        .children(BookieIdentity.root(cluster), loop)
                        .thenApply(earlier -> {
                            Set<String> usedIds = new TreeSet<>(earlier == null ? List.of() : earlier);
                            known.forEach(bookie -> usedIds.add(bookie.value()));
                            return usedIds;
                        }));
    }
}
