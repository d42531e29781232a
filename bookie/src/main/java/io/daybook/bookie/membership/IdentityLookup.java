package io.daybook.bookie.membership;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.BookieException.Refused;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.membership.DirectoryFiles.Found;
import io.daybook.bookie.membership.IdentityNodes.Known;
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
 * Tells which bookie some directories are, where the configuration does not say, and gives new bookies their names: {@code b1}, {@code b2} and so on, each once in the
 * life of a cluster.
 *
 * <p>A new name is first written to the directory of the journal, as an identity that is not formatted, and only then to the metadata store. So a start after a crash
 * goes on with the same name, and leaves no other behind. Belongs to its loop.
 */
final class IdentityLookup {
    private static final String PREFIX = "b";
    private static final int ATTEMPTS_MAX = 1000; // each failure is another new bookie's name

    private final Layout layout;
    private final boolean lossAccepted;
    private final Identity.Places places;
    private final ClusterLayout cluster;
    private final Loop loop;
    private final List<DirectoryFiles> directories;

    /** A name was free a moment ago, and is another bookie's now. */
    static final class NameTaken extends RuntimeException {
        private static final long serialVersionUID = 1;

        NameTaken(BookieId name) {
            super("another new bookie has taken the name " + name);
        }
    }

    IdentityLookup(Layout layout, boolean lossAccepted, Identity.Places places) {
        this.layout = layout;
        this.lossAccepted = lossAccepted;
        this.places = places;
        this.cluster = places.cluster();
        this.loop = places.loop();
        this.directories = DirectoryFiles.of(layout, places);
    }

    /** As {@link Identity#establish}. */
    Promise<Identity> establish() {
        return Async.on(loop, () -> attempt(ATTEMPTS_MAX));
    }

    /** As {@link Identity#find}. */
    Promise<@Nullable BookieId> find() {
        return Async.on(loop, () -> DirectoryFiles.look(directories, loop).thenCompose(this::find));
    }

    private Promise<Identity> attempt(int attempts) {
        return DirectoryFiles.look(directories, loop)
                .thenCompose(found ->
                        find(found).thenCompose(known -> known == null ? reserve(found) : loop.completed(known)))
                .thenCompose(name -> new IdentityCheck(name, false, layout, lossAccepted, places).run())
                .recoverWith(
                        NameTaken.class,
                        taken -> attempts > 1
                                ? attempt(attempts - 1)
                                : loop.failed(new Refused(
                                        "cannot choose a bookie id: other new bookies took the chosen id %d times; start the bookie again, or set bookie.id"
                                                .formatted(ATTEMPTS_MAX))));
    }

    // ---- who they are

    /** What stands in the directories decides; if nothing does, the bookie that was here last has lost them (R79). */
    private Promise<@Nullable BookieId> find(List<Found> found) {
        for (Found seen : found) {
            BookieId owner = seen.owner();
            if (owner != null) {
                return loop.completed(owner);
            }
        }
        for (Found seen : found) {
            BookieIdentity reserved = seen.reserved();
            if (reserved != null && Objects.equals(reserved.instanceId(), cluster.instanceId())) {
                return new IdentityNodes(reserved.bookie(), places)
                        .read()
                        .thenCompose(known -> isOurs(reserved, known) ? loop.completed(reserved.bookie()) : lastHere());
            }
        }
        return lastHere();
    }

    /** Whether a reserved name is still free, or in the metadata store for the directory that it was reserved in. */
    static boolean isOurs(BookieIdentity reserved, Known known) {
        return known.identity() == null
                ? known.cookie() == null
                : known.identity().value().directories().containsValue(reserved.directoryId());
    }

    private Promise<@Nullable BookieId> lastHere() {
        HostPort address = places.address();
        return address == null
                ? loop.completed(null)
                : new BookieAddresses(places.store(), cluster)
                        .at(address, loop)
                        .thenApply(bookies -> bookies.isEmpty() ? null : bookies.get(0));
    }

    // ---- a new name

    /** Takes the first name that no bookie has or had. Nothing is written where a directory is in use: that is refused later. */
    private Promise<BookieId> reserve(List<Found> found) {
        return names().thenCompose(taken -> {
            int number = 1;
            while (taken.contains(PREFIX + number)) {
                number++;
            }
            BookieId name = new BookieId(PREFIX + number);
            if (!found.stream().allMatch(Found::untouched)) {
                return loop.completed(name);
            }
            DirectoryFiles first = directories.get(0);
            String id = ClusterLayout.randomId(places.entropy());
            BookieIdentity reserved = new BookieIdentity(
                    name, cluster.instanceId(), 1, 0, new TreeMap<>(Map.of(first.name(), id)), false);
            return first.reserve(reserved.encode()).thenApply(written -> name);
        });
    }

    /** Of all bookies, also decommissioned ones. */
    private Promise<Set<String>> names() {
        return new BookieRegistry(places.store(), cluster)
                .all(loop)
                .thenCompose(known -> places.store()
                        .children(BookieIdentity.root(cluster), loop)
                        .thenApply(earlier -> {
                            Set<String> names = new TreeSet<>(earlier == null ? List.of() : earlier);
                            known.forEach(bookie -> names.add(bookie.value()));
                            return names;
                        }));
    }
}
