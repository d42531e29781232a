package io.daybook.sim.ledger;

import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.LedgerMetadataFormat;
import io.daybook.ledger.metadata.LedgerTree;
import io.daybook.sim.SimWorld;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the ledger invariants of docs/internals/protocol.md after each simulation event and each acknowledgement. It
 * has direct access to the metadata and to all bookies. A violation fails the run.
 */
final class LedgerChecker implements SimWorld.Observer {
    private static final String WRITER = "writer";

    private final SimWorld world;
    private final String root;
    private final boolean skipTransitionChecks;
    private final Map<BookieId, BookieChecker> bookies = new LinkedHashMap<>();
    // The payloads that the writer appended, indexed by entry id.
    private final List<byte[]> payloads = new ArrayList<>();

    private @Nullable LedgerId ledger;
    private @Nullable String path;
    private byte @Nullable [] data;
    private int version = -1;
    private long seenChanges = -1;
    private @Nullable LedgerMetadata metadata;
    private @Nullable LedgerMetadata closed;
    // True if auto-recovery runs, which may change the metadata in ways that clients may not.
    private boolean repairsAllowed;
    // The metadata that each client last tried to write.
    private final Map<String, byte[]> proposals = new LinkedHashMap<>();
    private ProtocolStep.Listener stepListener = (step, bookie, client) -> {};
    private long acked = -1;
    // The writer's LAC. It is set only with deferred sync, where an acknowledged entry is not necessarily confirmed.
    private LongSupplier confirmedByWriter = () -> -1;
    private long maxLac = -1;

    /**
     * Creates a checker.
     *
     * @param skipTransitionChecks whether to allow illegal metadata changes (R8), so that only their consequences are
     *     detected
     */
    LedgerChecker(SimWorld world, String root, boolean skipTransitionChecks) {
        this.world = world;
        this.skipTransitionChecks = skipTransitionChecks;
        this.root = root;
    }

    BookieChecker bookie(BookieId id) {
        return bookies.computeIfAbsent(id, name -> new BookieChecker(name, this));
    }

    /** Sets the ledger to watch. */
    void ledger(LedgerId id) {
        ledger = id;
        path = root + LedgerTree.HIERARCHICAL.path(id);
    }

    /** Allows the metadata changes that auto-recovery makes. */
    void allowRepairs() {
        repairsAllowed = true;
    }

    /** Returns the current metadata of the ledger. */
    LedgerMetadata metadata() {
        return Objects.requireNonNull(metadata);
    }

    boolean watches(long ledgerId) {
        return ledger != null && ledger.value() == ledgerId;
    }

    /** Sets the listener that is notified of protocol steps. */
    void setStepListener(ProtocolStep.Listener listener) {
        stepListener = listener;
    }

    /** Reports a protocol step at {@code bookie}, or between {@code client} and the metadata store. */
    void onStep(ProtocolStep step, String bookie, String client) {
        stepListener.reached(step, bookie, client);
    }

    /** Returns the metadata with which the ledger was closed, or null if it is not closed yet. */
    @Nullable
    LedgerMetadata closed() {
        return closed;
    }

    long acked() {
        return acked;
    }

    // ---- appends and reads

    /** Records the payload of the writer's next entry. Entry ids follow the order of the calls (R40). */
    void appended(byte[] payload) {
        payloads.add(payload);
    }

    /** Called when entry {@code id} is acknowledged to the writer. Checks that the acknowledgement is valid. */
    void acknowledged(long id) {
        if (id != acked + 1) {
            failInvariant("I10", "entry %d was acknowledged after entry %d", id, acked);
        }
        acked = id;
        LedgerMetadata end = closed;
        if (end != null && id > end.lastEntry()) {
            failInvariant("I12", "entry %d was acknowledged after the ledger was closed at %d", id, end.lastEntry());
        }
        LedgerMetadata now = metadata;
        if (now != null) {
            checkCopies(now, id, "I7", "when it was acknowledged");
        }
    }

    /**
     * Uses {@code lastAddConfirmed} instead of the acknowledgements, because a writer with deferred sync acknowledges
     * entries before they are confirmed (R106).
     */
    void trackLac(LongSupplier lastAddConfirmed) {
        confirmedByWriter = lastAddConfirmed;
    }

    /** Treats all entries up to the writer's current LAC as acknowledged. */
    void catchUp() {
        long confirmed = confirmedByWriter.getAsLong();
        while (acked < confirmed) {
            acknowledged(acked + 1);
        }
    }

    /**
     * Records a LAC that a bookie stored or a client received, and checks that it is not past the end of a closed
     * ledger.
     */
    void checkLac(long lac, String where) {
        if (lac > maxLac) {
            maxLac = lac;
            LedgerMetadata end = closed;
            if (end != null && lac > end.lastEntry()) {
                failInvariant(
                        "I6",
                        "%s says that %d is confirmed, but the ledger is closed at %d",
                        where,
                        lac,
                        end.lastEntry());
            }
        }
    }

    /** Checks an entry that a client has read. */
    void read(long id, byte[] payload, String reader) {
        LedgerMetadata end = closed;
        if (end != null && id > end.lastEntry()) {
            failInvariant("I18", "%s read entry %d of a ledger closed at %d", reader, id, end.lastEntry());
        }
        checkContent(id, payload, reader);
    }

    /** Checks that a copy of an entry has the payload that the writer appended. */
    void checkContent(long id, byte[] payload, String where) {
        if (id >= payloads.size()) {
            failInvariant("I2", "%s has entry %d, but the writer appended only %d entries", where, id, payloads.size());
        }
        if (!Arrays.equals(payload, payloads.get((int) id))) {
            failInvariant("I2", "%s has a payload for entry %d that the writer did not append", where, id);
        }
    }

    /** Returns the total payload size of the entries 0 to {@code id}. */
    long length(long id) {
        long sum = 0;
        for (int i = 0; i <= id; i++) {
            sum += payloads.get(i).length;
        }
        return sum;
    }

    // ---- metadata

    /** Returns whether {@code client} is recovering the ledger and reads an entry beyond every known LAC. */
    boolean isRecoveryRead(String client, long entryId) {
        return closed == null
                && entryId > Math.max(maxLac, acked)
                && !client.equals(WRITER)
                && !client.equals("reader");
    }

    /** Returns whether {@code bookie} is in the ensemble of the fragment that contains {@code entryId}. */
    boolean isInEnsemble(BookieId bookie, long entryId) {
        LedgerMetadata now = metadata;
        return now != null && now.fragmentOf(entryId).bookies().contains(bookie);
    }

    /** Returns whether the ledger is not closed and {@code bookie} is in its last ensemble. */
    boolean isInOpenEnsemble(BookieId bookie) {
        LedgerMetadata now = metadata;
        return now != null && !now.closed() && now.lastFragment().bookies().contains(bookie);
    }

    /** Records that a client sent a metadata write. */
    void proposed(String client, String to, byte[] bytes) {
        if (!to.equals(path)) {
            return;
        }
        proposals.put(client, bytes);
        stepListener.reached(ProtocolStep.METADATA_SENT, "", client);
    }

    @Override
    public void afterEvent(SimWorld seen) {
        long changes = world.metadata().changes();
        if (path == null || changes == seenChanges) {
            return;
        }
        seenChanges = changes;
        MetaStore.Node node = world.metadata().node(path);
        if (node == null) {
            throw violation("R8", "the metadata of the ledger has disappeared");
        }
        if (node.version() != version) {
            version = node.version();
            changed(node.data(), LedgerMetadataFormat.decode(node.data(), node.createdMillis()));
        }
    }

    private void changed(byte[] bytes, LedgerMetadata next) {
        catchUp();
        LedgerMetadata before = metadata;
        byte[] old = data;
        metadata = next;
        data = bytes;
        String by = proposer(bytes);
        // Forget the matching proposals, because another client may write the same bytes later.
        proposals.values().removeIf(proposal -> Arrays.equals(proposal, bytes));
        world.note("record", next.state().name(), next.lastFragment().firstEntry(), next.lastEntry());
        if (before != null && !Arrays.equals(old, bytes) && !skipTransitionChecks) {
            if (repairsAllowed && before.state() == next.state() && !by.equals(WRITER)) {
                new RepairRules(before, next, this).check();
            } else {
                Transitions.check(before, next, by.equals(WRITER), acked);
            }
        }
        bookies.values().forEach(BookieChecker::onMetadataChange);
        if (next.closed() && closed == null) {
            closed = next;
            checkClosed(next);
        }
        stepListener.reached(ProtocolStep.METADATA_CHANGED, "", by);
    }

    /** Returns the client that wrote {@code bytes}, or the empty string if that is unknown. */
    private String proposer(byte[] bytes) {
        String found = "";
        for (Map.Entry<String, byte[]> proposal : proposals.entrySet()) {
            if (Arrays.equals(proposal.getValue(), bytes)) {
                if (!found.isEmpty()) {
                    // Two clients proposed the same bytes.
                    return "";
                }
                found = proposal.getKey();
            }
        }
        return found;
    }

    private void checkClosed(LedgerMetadata end) {
        if (acked > end.lastEntry()) {
            throw violation("I1", "the ledger was closed at %d, but %d was acknowledged", end.lastEntry(), acked);
        }
        if (maxLac > end.lastEntry()) {
            throw violation(
                    "I6", "the ledger was closed at %d, but %d was reported as confirmed", end.lastEntry(), maxLac);
        }
        if (end.lastEntry() >= payloads.size()) {
            throw violation(
                    "I4",
                    "the ledger was closed at %d, but only %d entries were appended",
                    end.lastEntry(),
                    payloads.size());
        }
        if (end.length() != length(end.lastEntry())) {
            throw violation("I3", "closed with a length of %d instead of %d", end.length(), length(end.lastEntry()));
        }
        checkReplication(end, "when the ledger was closed");
    }

    /** Checks that each entry is durable on an ack quorum of the bookies in its write set (I5). */
    void checkReplication(LedgerMetadata end, String when) {
        for (long id = 0; id <= end.lastEntry(); id++) {
            checkCopies(end, id, "I5", when);
        }
    }

    private void checkCopies(LedgerMetadata by, long id, String invariant, String when) {
        Replication replication = by.replication();
        List<BookieId> ensemble = by.fragmentOf(id).bookies();
        int found = 0;
        for (int i = 0; i < replication.writeQuorum(); i++) {
            BookieChecker bookie = bookies.get(ensemble.get(replication.slot(id, i)));
            if (bookie != null && !bookie.canInspectDisk()) {
                // The durable content of a DiskBookie can only be checked by crashing it.
                return;
            }
            if (bookie != null && bookie.durable(ledgerId(), id)) {
                found++;
            }
        }
        if (found < replication.ackQuorum()) {
            failInvariant(
                    invariant,
                    "entry %d was on %d disks of its write set %s, replication %s, fragments %s",
                    id,
                    found,
                    when,
                    replication,
                    by.fragments());
        }
    }

    long ledgerId() {
        return ledger == null ? -1 : ledger.value();
    }

    /** Fails the run with a violated invariant. This also works in callbacks that would swallow the exception. */
    void failInvariant(String invariant, String message, @Nullable Object... args) {
        AssertionError violation = violation(invariant, message, args);
        world.fail(String.valueOf(violation.getMessage()), violation);
        throw violation;
    }

    /** Fails the run because of an unexpected failure that belongs to no particular invariant. */
    void failed(String message, @Nullable Throwable cause) {
        world.fail(message, cause);
    }

    static AssertionError violation(String invariant, String message, @Nullable Object... args) {
        return new AssertionError(invariant + " is broken: " + message.formatted(args));
    }
}
