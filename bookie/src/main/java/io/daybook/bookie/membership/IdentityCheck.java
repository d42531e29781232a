package io.daybook.bookie.membership;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Entropy;
import io.daybook.bookie.BookieException.Refused;
import io.daybook.bookie.IdentityClaim;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.membership.DirectoryFiles.Contents;
import io.daybook.bookie.membership.IdentityNodes.Stored;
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

/**
 * Checks the directories of a bookie with a given id against the metadata store, or creates the bookie if it is new. It
 * implements {@link Identity#establish}.
 *
 * <p>Thread safety: an instance is used once, and is confined to its loop.
 */
final class IdentityCheck {
    private static final Logger LOG = LoggerFactory.getLogger(IdentityCheck.class);
    private static final long FIRST_INCARNATION = 1;

    private final BookieId bookie;
    private final boolean configured;
    private final Layout layout;
    private final ClusterLayout cluster;
    private final IdentityNodes nodes;
    private final Entropy entropy;
    private final OperatorCommandStore commandStore;
    private final Loop loop;
    private final Identity.Context context;
    // The cookie that results from the configuration.
    private final Cookie cookie;
    private final List<DirectoryFiles> directories;
    private boolean lossAccepted;
    // The contents of the directories, as last read.
    private List<Contents> found = List.of();
    // The bookie's nodes in the metadata store.
    private Stored stored = new Stored(null, null);

    /**
     * Creates a check for one start of a bookie.
     *
     * @param configured whether the id was configured, as opposed to found or generated
     */
    IdentityCheck(BookieId bookie, boolean configured, Layout layout, boolean lossAccepted, Identity.Context context) {
        this.bookie = bookie;
        this.configured = configured;
        this.layout = layout;
        this.lossAccepted = lossAccepted;
        this.cluster = context.cluster();
        this.nodes = new IdentityNodes(bookie, context);
        this.commandStore = new OperatorCommandStore(context.store(), cluster);
        this.entropy = context.entropy();
        this.loop = context.loop();
        this.context = context;
        this.cookie = cookie(bookie, layout, cluster);
        this.directories = DirectoryFiles.of(layout, context);
    }

    /** Returns the cookie that results from the configuration. */
    static Cookie cookie(BookieId bookie, Layout layout, ClusterLayout cluster) {
        return new Cookie(
                bookie,
                layout.allJournals().stream().map(DirectoryFiles::name).toList(),
                layout.allData().stream().map(DirectoryFiles::name).toList(),
                cluster.instanceId(),
                null);
    }

    Promise<Identity> run() {
        return Async.on(loop, this::readDirectories)
                .thenCompose(contents -> new IdentityRestore(bookie, layout, context).run())
                .thenCompose(restored -> nodes.read())
                .thenCompose(known -> {
                    stored = known;
                    return readRejoinRequest(known).thenCompose(read -> verifyOrCreate(known));
                });
    }

    /**
     * Accepts a loss of data if an operator has run {@code daybook bookie rejoin} after the last change of the bookie's
     * identity.
     */
    private Promise<Void> readRejoinRequest(Stored known) {
        if (lossAccepted || known.identity() == null) {
            return loop.completed(null);
        }
        String revision = known.identity().value().revision();
        return commandStore
                .read(bookie, loop)
                .recover(MalformedMetadataException.class, failure -> {
                    LOG.warn(
                            "ignoring the unreadable operator commands for bookie {}: {}",
                            bookie,
                            failure.getMessage());
                    return OperatorCommands.NONE;
                })
                .thenAccept(commands -> lossAccepted = commands.rejoinRevision().equals(revision));
    }

    private Promise<List<Contents>> readDirectories() {
        return DirectoryFiles.readContents(directories, loop).thenApply(directoryContents -> found = directoryContents);
    }

    private Promise<Identity> verifyOrCreate(Stored known) {
        if (!configured
                && found.stream()
                        .anyMatch(directoryContents -> isReservationLost(directoryContents.reserved(), known))) {
            throw new IdentityLookup.IdTakenException(bookie);
        }
        if (known.cookie() == null && known.identity() == null) {
            for (Contents directoryContents : found) {
                checkUnowned(directoryContents);
            }
            return nodes.create(cookie, newIdentity()).thenCompose(created -> {
                if (created == null) {
                    throw configured ? nodes.concurrentChange() : new IdentityLookup.IdTakenException(bookie);
                }
                return format(created);
            });
        }
        if (known.cookie() == null) {
            String remedy = found.stream().allMatch(Contents::isUnused)
                    ? "start a new bookie"
                    : "move its directories away and start a new bookie";
            throw refused(
                    "the cookie of bookie %s was removed from the metadata store, which means that the bookie was decommissioned, and its id cannot be used again; to use this machine again, %s"
                            .formatted(bookie, remedy),
                    startWithoutIdCommand(),
                    successorId());
        }
        List<String> differences = cookie.differences(known.cookie().value());
        if (!differences.isEmpty()) {
            throw refused(
                    "bookie %s does not match the cookie that the cluster has for this id: %s; correct the configuration, or start it with another id"
                            .formatted(bookie, String.join(", and ", differences)),
                    List.of(),
                    successorId());
        }
        if (known.identity() == null) {
            throw refused(
                    "bookie %s is an Apache BookKeeper bookie, whose files Daybook cannot read; run 'daybook bookie replace %s' first, or start this bookie with another id"
                            .formatted(bookie, bookie),
                    List.of(),
                    successorId());
        }
        BookieIdentity identity = known.identity().value();
        if (!identity.formatted()) {
            // An earlier start was interrupted while it created the bookie. New directory ids invalidate the
            // work of any other process that is still creating a bookie with this id.
            found.forEach(this::checkUnused);
            return nodes.replace(known, cookie, newIdentity()).thenCompose(this::format);
        }
        boolean loss = false;
        boolean anyAdded = false;
        boolean allPresent = found.stream()
                .filter(directoryContents -> directoryContents.identity() != null)
                .map(directoryContents -> identity(directoryContents).directoryId())
                .toList()
                .containsAll(identity.directories().values());
        for (Contents directoryContents : found) {
            boolean added = allPresent && isNew(directoryContents, identity);
            anyAdded |= added;
            loss |= !added && hasLostData(directoryContents, identity);
        }
        Cookie last = known.cookie().value();
        Layout now = arrangeDirectories(last, identity);
        loss |= now.allData().size() < last.ledgerDirs().size()
                || now.allJournals().size() < journals(last, identity).size();
        Identity established = new Identity(bookie, identity.incarnation(), loss, now);
        return anyAdded && !loss
                ? new IdentityUpdate(established, context).addDirectories()
                : loop.completed(established);
    }

    /** Returns whether another new bookie has taken the id that is reserved in one of these directories. */
    private boolean isReservationLost(@Nullable BookieIdentity reserved, Stored known) {
        return reserved != null
                && reserved.bookie().equals(bookie)
                && !IdentityLookup.isReservationValid(reserved, known);
    }

    // Creating a bookie: the metadata is written first, then the directories, then the formatted flag.

    /**
     * Writes the directories of a new bookie that is already in the metadata store, and marks the bookie as formatted.
     */
    private Promise<Identity> format(Stored created) {
        BookieIdentity identity = Objects.requireNonNull(created.identity()).value();
        return Async.forEach(
                        loop,
                        directories,
                        1,
                        files -> files.write(
                                cookie.encode(), identity.of(files.name()).encode()))
                .thenCompose(written -> readDirectories())
                .thenCompose(contents -> {
                    for (Contents directoryContents : found) {
                        checkWritten(directoryContents, identity);
                    }
                    return nodes.replace(created, cookie, identity.asFormatted());
                })
                .thenApply(formatted -> new Identity(bookie, identity.incarnation(), false, layout));
    }

    /**
     * Detects two paths for the same directory: the second write has then overwritten the directory id of the first.
     */
    private void checkWritten(Contents directoryContents, BookieIdentity identity) {
        String id = identity.directories().get(DirectoryFiles.name(directoryContents.directory()));
        if (!identity(directoryContents).directoryId().equals(id)) {
            throw refused(
                    "directory %s of bookie %s is the same as another configured directory with a different path; use the same path for both, or use another directory"
                            .formatted(directoryContents.directory(), bookie));
        }
    }

    /**
     * Creates an identity with new directory ids. Only the directory that holds the reservation keeps its directory id.
     * After a crash, that id proves that the bookie in the metadata store was created from these directories.
     */
    private BookieIdentity newIdentity() {
        TreeMap<String, String> ids = new TreeMap<>();
        for (Contents directoryContents : found) {
            BookieIdentity reserved = directoryContents.reserved();
            ids.put(
                    DirectoryFiles.name(directoryContents.directory()),
                    reserved == null ? ClusterLayout.randomId(entropy) : reserved.directoryId());
        }
        return new BookieIdentity(bookie, cluster.instanceId(), FIRST_INCARNATION, 0, ids, false);
    }

    // Checks of single directories.

    /** Checks a directory of a bookie that is not in the metadata store. The directory must be unused. */
    private void checkUnowned(Contents directoryContents) {
        if (directoryContents.cookie() != null
                || directoryContents.identity() != null && directoryContents.reserved() == null) {
            String owner =
                    directoryContents.owner() == null ? "an unknown bookie" : "bookie " + directoryContents.owner();
            boolean otherOwner = configured && !bookie.equals(directoryContents.owner());
            throw refused(
                    "directory %s belongs to %s, but this cluster has no bookie %s: the directory is from another cluster, or bookie.id is wrong; if ZooKeeper has lost its data, keep the directory and see docs/operate/backup.md; otherwise correct the metadata URI, or empty the directory, or start the bookie that it belongs to"
                            .formatted(directoryContents.directory(), owner, bookie),
                    otherOwner ? startWithoutIdCommand() : List.of(),
                    otherOwner ? directoryContents.owner() : null);
        }
        if (!directoryContents.isUnused()) {
            throw refused(
                    "cannot create a new bookie: directory %s is not empty, it contains '%s'; use another directory, or empty this one"
                            .formatted(directoryContents.directory(), directoryContents.data()));
        }
    }

    /**
     * Checks a directory of a bookie whose creation was interrupted. It may contain only this bookie's cookie and
     * identity.
     */
    private void checkUnused(Contents directoryContents) {
        if (directoryContents.data() != null) {
            throw refused(
                    "directory %s contains '%s' although bookie %s was never used; use another directory, or empty this one"
                            .formatted(directoryContents.directory(), directoryContents.data(), bookie));
        }
        checkCookie(directoryContents);
    }

    /**
     * Checks a directory of an existing bookie, and returns whether the directory has lost data.
     *
     * @throws Refused if the directory has lost data and the loss was not accepted
     */
    private boolean hasLostData(Contents directoryContents, BookieIdentity identity) {
        checkCookie(directoryContents);
        if (directoryContents.cookie() == null
                || directoryContents.identity() == null
                || directoryContents.reserved() != null) {
            if (lossAccepted && directoryContents.data() == null) {
                return true;
            }
            throw refused(
                    "directory %s has no cookie though bookie %s keeps data there: its disk is not mounted, or was replaced; mount the disk, or, if its data is lost, empty the directory, and let the bookie rejoin with its id but without that data"
                            .formatted(directoryContents.directory(), bookie),
                    List.of("rejoin", bookie.value()));
        }
        BookieIdentity onDisk = identity(directoryContents);
        boolean known = identity.directories().containsValue(onDisk.directoryId());
        if (known && onDisk.incarnation() > identity.incarnation()) {
            // An earlier start detected a loss, and stopped before it had recorded the loss in the metadata store.
            return true;
        }
        if (isLatest(onDisk, identity)) {
            return false;
        }
        if (lossAccepted) {
            return true;
        }
        throw refused(
                "directory %s is not the one that bookie %s was using last, and may be an old copy: it has incarnation %d, generation %d and id %s, but the metadata has incarnation %d, generation %d and ids %s; mount the right disk, or, if the newer data is lost, let the bookie rejoin without that data"
                        .formatted(
                                directoryContents.directory(),
                                bookie,
                                onDisk.incarnation(),
                                onDisk.generation(),
                                onDisk.directoryId(),
                                identity.incarnation(),
                                identity.generation(),
                                identity.directories().values()),
                List.of("rejoin", bookie.value()));
    }

    /**
     * Returns whether a directory was added to the bookie's configuration. After a crash, an added directory may
     * already have its identity files although the metadata store does not list it yet.
     */
    private boolean isNew(Contents directoryContents, BookieIdentity identity) {
        if (directoryContents.isUnused() || directoryContents.data() != null || directoryContents.identity() == null) {
            return directoryContents.isUnused();
        }
        BookieIdentity onDisk = identity(directoryContents);
        return !identity.directories().containsValue(onDisk.directoryId())
                && onDisk.incarnation() == identity.incarnation()
                && onDisk.generation() > identity.generation();
    }

    /**
     * Returns whether a directory with the identity {@code onDisk} is the one that the bookie used last. The
     * directory's generation may be ahead of the metadata if the last update was interrupted, or if the metadata was
     * restored from a backup.
     */
    static boolean isLatest(BookieIdentity onDisk, BookieIdentity identity) {
        return identity.directories().containsValue(onDisk.directoryId())
                && onDisk.incarnation() == identity.incarnation()
                && onDisk.generation() >= identity.generation();
    }

    private void checkCookie(Contents directoryContents) {
        if (directoryContents.cookie() == null) {
            return;
        }
        Cookie onDisk =
                read(directoryContents, () -> Cookie.decode(Objects.requireNonNull(directoryContents.cookie())));
        List<String> differences = cookie.differences(onDisk);
        if (!differences.isEmpty()) {
            boolean wrongId = configured
                    && !onDisk.bookie().equals(bookie)
                    && found.stream().allMatch(each -> onDisk.bookie().equals(each.owner()));
            throw refused(
                    "directory %s belongs to another bookie: %s; %s"
                            .formatted(
                                    directoryContents.directory(),
                                    String.join(", and ", differences),
                                    wrongId
                                            ? "mount the right disk, or start the bookie that it belongs to"
                                            : "mount the right disk, or correct the configuration"),
                    wrongId ? startWithoutIdCommand() : List.of(),
                    wrongId ? onDisk.bookie() : null);
        }
    }

    /**
     * Returns the configured directories in the roles and the order that they had before. Both matter: a journal
     * directory must remain a journal directory, and the location of an entry log depends on the order of the storage
     * directories.
     *
     * <p>An empty directory takes the position of a missing one, or is appended if none is missing. If a loss is
     * accepted, there may be fewer directories than before.
     */
    private Layout arrangeDirectories(Cookie known, BookieIdentity identity) {
        Map<String, Path> byId = new LinkedHashMap<>();
        Deque<Path> empty = new ArrayDeque<>();
        for (Contents directoryContents : found) {
            String id = directoryContents.identity() == null
                    ? ""
                    : identity(directoryContents).directoryId();
            if (!identity.directories().containsValue(id)) {
                empty.add(directoryContents.directory());
            } else if (byId.put(id, directoryContents.directory()) != null) {
                throw misplaced(directoryContents.directory(), "is configured twice, with two different paths", known);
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
            throw misplaced(layout.all().getLast(), "cannot be matched to a journal or storage directory", known);
        }
        return Layout.of(journals, data);
    }

    /**
     * Returns the ids of the journal directories. The cookie separates their paths with commas, but a single path may
     * also contain commas.
     */
    private static List<@Nullable String> journals(Cookie known, BookieIdentity identity) {
        String single = identity.directories().get(String.join(",", known.journalDirs()));
        return single != null
                ? List.of(single)
                : known.journalDirs().stream().map(identity.directories()::get).toList();
    }

    /**
     * Orders the journal directories or the storage directories: first those with the given {@code ids}, then the added
     * ones.
     */
    private List<Path> inOrder(
            List<@Nullable String> ids,
            List<Path> configured,
            boolean journalRole,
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
                            misplacement(
                                            layout.data(),
                                            "and the other configured directories are fewer than the bookie had",
                                            known)
                                    + "; or, if a directory is lost, let the bookie rejoin without it",
                            List.of("rejoin", bookie.value()));
                }
                empty.remove(directory);
                byId.put(String.valueOf(id), directory);
            }
            if (!configured.contains(directory)) {
                throw journalRole
                        ? misplaced(configured.get(0), "does not contain its journal", known)
                        : misplaced(
                                directory, "is a storage directory, but is configured as a journal directory", known);
            }
            found.add(directory);
        }
        empty.stream().filter(configured::contains).forEach(found::add);
        return found;
    }

    private Refused misplaced(Path directory, String problem, Cookie known) {
        return refused(misplacement(directory, problem, known));
    }

    private String misplacement(Path directory, String problem, Cookie known) {
        return "directory %s of bookie %s %s; the bookie had its journal in %s and its entries in %s; these directories may be moved, but each must be configured once, in the same role"
                .formatted(directory, bookie, problem, known.journalDirs(), known.ledgerDirs());
    }

    private BookieIdentity identity(Contents directoryContents) {
        return read(
                directoryContents, () -> BookieIdentity.decode(Objects.requireNonNull(directoryContents.identity())));
    }

    private <T> T read(Contents directoryContents, Supplier<T> content) {
        try {
            return content.get();
        } catch (MalformedMetadataException unreadable) {
            throw refused(
                    "cannot determine which bookie owns directory %s: %s; mount the right disk, or start with another id and empty directories"
                            .formatted(directoryContents.directory(), unreadable.getMessage()));
        }
    }

    // Error reporting.

    private Refused refused(String message) {
        return refused(message, List.of());
    }

    private Refused refused(String message, List<String> command) {
        return refused(message, command, null);
    }

    /**
     * Creates a refusal that lists the identities that were compared.
     *
     * @param command the arguments of a {@code daybook bookie} command that carries out the last remedy suggested in
     *     {@code message}
     * @param otherId the id that the last remedy needs, or null if it keeps the id
     */
    private Refused refused(String message, List<String> command, @Nullable BookieId otherId) {
        List<IdentityClaim> claims = new ArrayList<>();
        claims.add(IdentityClaim.ofConfiguration(configured ? bookie : null));
        found.forEach(directoryContents -> claims.add(IdentityClaim.ofDirectory(
                directoryContents.directory(), directoryContents.cookie(), directoryContents.identity())));
        Versioned<Cookie> inMetadata = stored.cookie();
        Versioned<BookieIdentity> known = stored.identity();
        claims.add(IdentityClaim.ofMetadata(
                inMetadata == null ? null : inMetadata.value(),
                known == null ? null : known.value(),
                cluster.instanceId()));
        return new Refused(message, null, command, claims, otherId);
    }

    /** Suggests a new id. It derives from the old one, so that two machines do not get the same suggestion. */
    private BookieId successorId() {
        return new BookieId(bookie.value() + "-new");
    }

    /** Returns the command that starts the bookie that owns the directories, or a new bookie if they are empty. */
    private List<String> startWithoutIdCommand() {
        return configured ? List.of("start", "--set", "bookie.id=") : List.of("start");
    }
}
