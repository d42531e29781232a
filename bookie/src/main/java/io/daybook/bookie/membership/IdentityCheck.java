package io.daybook.bookie.membership;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.bookie.BookieException.Refused;
import io.daybook.bookie.IdentityClaim;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.membership.DirectoryFiles.Found;
import io.daybook.bookie.membership.IdentityNodes.Known;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.metadata.identity.BookieIdentity;
import io.daybook.ledger.metadata.identity.Cookie;
import io.daybook.ledger.metadata.identity.OperatorCommandStore;
import io.daybook.ledger.metadata.identity.OperatorCommands;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One run of {@link Identity#establish}, in the order of its methods. Belongs to its loop. */
final class IdentityCheck {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityCheck.class);
    private static final long FIRST_INCARNATION = 1;

    private final BookieId bookie;
    private final boolean configured;
    private final Layout layout;
    private final ClusterLayout cluster;
    private final IdentityNodes nodes;
    private final Entropy entropy;
    private final OperatorCommandStore orders;
    private final Loop loop;
    private final Identity.Places places;
    private final Cookie cookie; // what the configuration says
    private final List<DirectoryFiles> directories;
    private boolean lossAccepted;
    private List<Found> found = List.of(); // in the directories
    private Known stored = new Known(null, null); // in the metadata store

    /** @param configured whether the operator has given the bookie its name */
    IdentityCheck(BookieId bookie, boolean configured, Layout layout, boolean lossAccepted, Identity.Places places) {
        this.bookie = bookie;
        this.configured = configured;
        this.layout = layout;
        this.lossAccepted = lossAccepted;
        this.cluster = places.cluster();
        this.nodes = new IdentityNodes(bookie, places);
        this.orders = new OperatorCommandStore(places.store(), cluster);
        this.entropy = places.entropy();
        this.loop = places.loop();
        this.places = places;
        this.cookie = cookie(bookie, layout, cluster);
        this.directories = DirectoryFiles.of(layout, places);
    }

    /** What the configuration says. */
    static Cookie cookie(BookieId bookie, Layout layout, ClusterLayout cluster) {
        return new Cookie(
                bookie,
                layout.allJournals().stream().map(DirectoryFiles::name).toList(),
                layout.allData().stream().map(DirectoryFiles::name).toList(),
                cluster.instanceId(),
                null);
    }

    Promise<Identity> run() {
        return Async.on(loop, this::look)
                .thenCompose(looked -> new IdentityRestore(bookie, layout, places).run())
                .thenCompose(restored -> nodes.read())
                .thenCompose(known -> {
                    stored = known;
                    return readOrders(known).thenCompose(read -> judge(known));
                });
    }

    /** An operator may have said that the bookie shall come back without what it has lost since it was last in use. */
    private Promise<Void> readOrders(Known known) {
        if (lossAccepted || known.identity() == null) {
            return loop.completed(null);
        }
        String revision = known.identity().value().revision();
        return orders.read(bookie, loop)
                .recover(MalformedMetadataException.class, failure -> {
                    LOG.warn("orders to bookie {} are disregarded: {}", bookie, failure.getMessage());
                    return OperatorCommands.NONE;
                })
                .thenAccept(ordered -> lossAccepted = ordered.rejoinRevision().equals(revision));
    }

    private Promise<List<Found>> look() {
        return DirectoryFiles.look(directories, loop).thenApply(seen -> found = seen);
    }

    private Promise<Identity> judge(Known known) {
        if (!configured && found.stream().anyMatch(seen -> lostName(seen.reserved(), known))) {
            throw new IdentityLookup.NameTaken(bookie);
        }
        if (known.cookie() == null && known.identity() == null) {
            for (Found seen : found) {
                checkUnowned(seen);
            }
            return nodes.create(cookie, fresh()).thenCompose(entered -> {
                if (entered == null) {
                    throw configured ? nodes.taken() : new IdentityLookup.NameTaken(bookie);
                }
                return format(entered);
            });
        }
        if (known.cookie() == null) {
            throw refused(
                    "the cookie of bookie %s was removed from the metadata store, so the cluster takes it for decommissioned; to use this machine again, move its directories away and start a new bookie"
                            .formatted(bookie),
                    unnamed());
        }
        List<String> differences = cookie.differences(known.cookie().value());
        if (!differences.isEmpty()) {
            throw refused(
                    "bookie %s is not the one the cluster knows under that id: %s; correct the configuration, or start it under another id"
                            .formatted(bookie, String.join(", and ", differences)));
        }
        if (known.identity() == null) {
            throw refused(
                    "bookie %s is known to the cluster as a bookie of BookKeeper itself, whose files cannot be read; run 'daybook bookie replace %s' first, or start this one under another id"
                            .formatted(bookie, bookie));
        }
        BookieIdentity identity = known.identity().value();
        if (!identity
                .formatted()) { // an earlier start ended in the middle; new ids exclude whoever else might be at it
            found.forEach(this::checkUnused);
            return nodes.replace(known, cookie, fresh()).thenCompose(this::format);
        }
        boolean loss = false;
        boolean more = false;
        boolean whole = found.stream()
                .filter(seen -> seen.identity() != null)
                .map(seen -> identity(seen).directoryId())
                .toList()
                .containsAll(identity.directories().values());
        for (Found seen : found) {
            boolean further = whole && isNew(seen, identity);
            more |= further;
            loss |= !further && lost(seen, identity);
        }
        Cookie last = known.cookie().value();
        Layout now = places(last, identity);
        loss |= now.allData().size() < last.ledgerDirs().size()
                || now.allJournals().size() < journals(last, identity).size();
        Identity established = new Identity(bookie, identity.incarnation(), loss, now);
        return more && !loss ? new IdentityRaise(established, places).adopt() : loop.completed(established);
    }

    /** Whether another new bookie was faster in taking the name that was reserved here. */
    private boolean lostName(@Nullable BookieIdentity reserved, Known known) {
        return reserved != null && reserved.bookie().equals(bookie) && !IdentityLookup.isOurs(reserved, known);
    }

    // ---- a new bookie: metadata first, then directories, then the mark that all is done

    /** Writes the directories of a bookie that stands in the metadata store. */
    private Promise<Identity> format(Known entered) {
        BookieIdentity identity = Objects.requireNonNull(entered.identity()).value();
        return Async.forEach(
                        loop,
                        directories,
                        1,
                        files -> files.write(
                                cookie.encode(), identity.of(files.name()).encode()))
                .thenCompose(written -> look())
                .thenCompose(looked -> {
                    for (Found seen : found) {
                        checkWritten(seen, identity);
                    }
                    return nodes.replace(entered, cookie, identity.asFormatted());
                })
                .thenApply(formatted -> new Identity(bookie, identity.incarnation(), false, layout));
    }

    /** A directory that is another one under a second name has that one's id now. */
    private void checkWritten(Found seen, BookieIdentity identity) {
        String id = identity.directories().get(DirectoryFiles.name(seen.directory()));
        if (!identity(seen).directoryId().equals(id)) {
            throw refused(
                    "directory %s of bookie %s is the same as another one under a second name; use one name for both, or another directory"
                            .formatted(seen.directory(), bookie));
        }
    }

    /** With new ids, but for the directory in which the name was reserved: by that a start after a crash knows that the name is its own. */
    private BookieIdentity fresh() {
        TreeMap<String, String> ids = new TreeMap<>();
        for (Found seen : found) {
            BookieIdentity reserved = seen.reserved();
            ids.put(
                    DirectoryFiles.name(seen.directory()),
                    reserved == null ? ClusterLayout.randomId(entropy) : reserved.directoryId());
        }
        return new BookieIdentity(bookie, cluster.instanceId(), FIRST_INCARNATION, 0, ids, false);
    }

    // ---- what a directory must hold

    /** Of a bookie that nobody knows. */
    private void checkUnowned(Found seen) {
        if (seen.cookie() != null || seen.identity() != null && seen.reserved() == null) {
            String owner = seen.owner() == null ? "some bookie" : "bookie " + seen.owner();
            throw refused(
                    "directory %s belongs to %s, but this cluster knows no bookie %s: it is another cluster's, or bookie.id is wrong; name the right metadata URI, or empty the directory, or start the bookie that it belongs to"
                            .formatted(seen.directory(), owner, bookie),
                    configured ? unnamed() : List.of());
        }
        if (!seen.untouched()) {
            throw refused(
                    "directory %s is not empty, it holds '%s', so no new bookie can be made of it; name another one or empty it"
                            .formatted(seen.directory(), seen.data()));
        }
    }

    /** Of a bookie whose first start did not end: perhaps our files, but nothing else. */
    private void checkUnused(Found seen) {
        if (seen.data() != null) {
            throw refused("directory %s holds '%s' though bookie %s was never used; name another directory or empty it"
                    .formatted(seen.directory(), seen.data(), bookie));
        }
        checkCookie(seen);
    }

    /** Of a bookie that has been at work, wherever it lies now: whether data is missing, which must have been allowed. */
    private boolean lost(Found seen, BookieIdentity identity) {
        checkCookie(seen);
        if (seen.cookie() == null || seen.identity() == null || seen.reserved() != null) {
            if (lossAccepted && seen.data() == null) {
                return true;
            }
            throw refused(
                    "directory %s has no cookie though bookie %s keeps data there: its disk is not mounted, or was replaced; mount the disk that belongs there, or, if its data is lost, empty the directory and have the bookie rejoin without it"
                            .formatted(seen.directory(), bookie),
                    List.of("rejoin", bookie.value()));
        }
        BookieIdentity own = identity(seen);
        boolean known = identity.directories().containsValue(own.directoryId());
        if (known && own.incarnation() > identity.incarnation()) {
            return true; // the start that found a loss ended before it could say so
        }
        if (isLatest(own, identity)) {
            return false;
        }
        if (lossAccepted) {
            return true;
        }
        throw refused(
                "directory %s is not the one that bookie %s was using last, but perhaps an old copy: it has incarnation %d, generation %d and id %s, the cluster knows incarnation %d, generation %d and ids %s; mount the right disk, or, if what is missing is lost, have the bookie rejoin without it"
                        .formatted(
                                seen.directory(),
                                bookie,
                                own.incarnation(),
                                own.generation(),
                                own.directoryId(),
                                identity.incarnation(),
                                identity.generation(),
                                identity.directories().values()),
                List.of("rejoin", bookie.value()));
    }

    /** Whether a directory was added to those that the bookie had; after a crash it may have its files before the metadata store knows of it. */
    private boolean isNew(Found seen, BookieIdentity identity) {
        if (seen.untouched() || seen.data() != null || seen.identity() == null) {
            return seen.untouched();
        }
        BookieIdentity own = identity(seen);
        return !identity.directories().containsValue(own.directoryId())
                && own.incarnation() == identity.incarnation()
                && own.generation() > identity.generation();
    }

    /** Whether a directory with {@code own} is the one last in use; it is ahead if the last change did not reach the metadata, or these are a backup. */
    static boolean isLatest(BookieIdentity own, BookieIdentity identity) {
        return identity.directories().containsValue(own.directoryId())
                && own.incarnation() == identity.incarnation()
                && own.generation() >= identity.generation();
    }

    private void checkCookie(Found seen) {
        if (seen.cookie() == null) {
            return;
        }
        Cookie own = read(seen, () -> Cookie.decode(Objects.requireNonNull(seen.cookie())));
        List<String> differences = cookie.differences(own);
        if (!differences.isEmpty()) {
            boolean misnamed =
                    configured && found.stream().allMatch(each -> own.bookie().equals(each.owner()));
            throw refused(
                    "directory %s belongs to another bookie: %s; %s"
                            .formatted(
                                    seen.directory(),
                                    String.join(", and ", differences),
                                    misnamed
                                            ? "mount the right disk, or start the bookie that it belongs to"
                                            : "mount the right disk, or correct the configuration"),
                    misnamed ? unnamed() : List.of());
        }
    }

    /**
     * The configured directories in the places that they had: the journal's must be the journal's, and where an entry log lies depends on the order of the
     * others. An empty one stands for one that is missing, or is a further one. Where a loss is accepted there may also be fewer than there were.
     */
    private Layout places(Cookie known, BookieIdentity identity) {
        Map<String, Path> byId = new LinkedHashMap<>();
        Deque<Path> empty = new ArrayDeque<>();
        for (Found seen : found) {
            String id = seen.identity() == null ? "" : identity(seen).directoryId();
            if (!identity.directories().containsValue(id)) {
                empty.add(seen.directory());
            } else if (byId.put(id, seen.directory()) != null) {
                throw misplaced(seen.directory(), "is named twice, under two names", known);
            }
        }
        List<Path> journals = inOrder(journals(known, identity), layout.allJournals(), true, byId, empty, known);
        List<Path> data = inOrder(
                known.ledgerDirs().stream().map(identity.directories()::get).toList(),
                layout.allData(),
                false,
                byId,
                empty,
                known);
        if (journals.size() != layout.allJournals().size()
                || data.size() != layout.allData().size()) {
            throw misplaced(layout.all().get(layout.all().size() - 1), "is one too many", known);
        }
        return Layout.of(journals, data);
    }

    /** Ids of the directories of journals. The cookie has their paths separated by commas, which one path may have, too. */
    private static List<@Nullable String> journals(Cookie known, BookieIdentity identity) {
        String single = identity.directories().get(String.join(",", known.journalDirs()));
        return single != null
                ? List.of(single)
                : known.journalDirs().stream().map(identity.directories()::get).toList();
    }

    /** The directories of one kind: those with {@code ids} first, then further ones. */
    private List<Path> inOrder(
            List<@Nullable String> ids,
            List<Path> configured,
            boolean ofJournals,
            Map<String, Path> byId,
            Deque<Path> empty,
            Cookie known) {
        List<Path> found = new ArrayList<>();
        for (String id : ids) {
            Path directory = id == null ? null : byId.get(id);
            if (directory == null) {
                directory =
                        empty.stream().filter(configured::contains).findFirst().orElse(null);
                if (directory == null && lossAccepted) {
                    continue;
                } else if (directory == null) {
                    throw refused(
                            misplacement(layout.data(), "is not all there was", known)
                                    + "; or, if one is lost, have the bookie rejoin without it",
                            List.of("rejoin", bookie.value()));
                }
                empty.remove(directory);
                byId.put(String.valueOf(id), directory);
            }
            if (!configured.contains(directory)) {
                throw ofJournals
                        ? misplaced(configured.get(0), "does not hold its journal", known)
                        : misplaced(directory, "does not hold its journal, but entries", known);
            }
            found.add(directory);
        }
        empty.stream().filter(configured::contains).forEach(found::add);
        return found;
    }

    private Refused misplaced(Path directory, String how, Cookie known) {
        return refused(misplacement(directory, how, known));
    }

    private String misplacement(Path directory, String how, Cookie known) {
        return "directory %s of bookie %s %s; it had its journal in %s and entries in %s, which may have moved, but must be named as what they are, each once"
                .formatted(directory, bookie, how, known.journalDirs(), known.ledgerDirs());
    }

    private BookieIdentity identity(Found seen) {
        return read(seen, () -> BookieIdentity.decode(Objects.requireNonNull(seen.identity())));
    }

    private <T> T read(Found seen, Supplier<T> content) {
        try {
            return content.get();
        } catch (MalformedMetadataException unreadable) {
            throw refused(
                    "directory %s cannot be told from another bookie's: %s; mount the right disk, or start under another id with empty directories"
                            .formatted(seen.directory(), unreadable.getMessage()));
        }
    }

    // ---- what people are told

    private Refused refused(String message) {
        return refused(message, List.of());
    }

    /** With what was compared, and the command that does what {@code message} says last. */
    private Refused refused(String message, List<String> command) {
        List<IdentityClaim> claims = new ArrayList<>();
        claims.add(IdentityClaim.ofConfiguration(configured ? bookie : null));
        found.forEach(seen -> claims.add(IdentityClaim.ofDirectory(seen.directory(), seen.cookie(), seen.identity())));
        Versioned<Cookie> inMetadata = stored.cookie();
        Versioned<BookieIdentity> known = stored.identity();
        claims.add(IdentityClaim.ofMetadata(
                inMetadata == null ? null : inMetadata.value(),
                known == null ? null : known.value(),
                cluster.instanceId()));
        return new Refused(message, null, command, claims);
    }

    /** Starts whatever bookie the directories belong to, a new one if they are empty. */
    private List<String> unnamed() {
        return configured ? List.of("start", "--set", "bookie.id=") : List.of("start");
    }
}
