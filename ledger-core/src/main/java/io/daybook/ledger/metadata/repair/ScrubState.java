package io.daybook.ledger.metadata.repair;

import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.metadata.ClusterLayout;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The latest scrub that was requested for a bookie, and its progress. A scrub reads and verifies the entries that the
 * bookie stores. An operator writes the request, and the bookie writes the progress.
 *
 * @param run increases with every request
 * @param phase whether the scrub is pending, done or failed
 * @param totalLedgers the number of ledgers to verify, or 0 before the bookie has counted them
 * @param ledgers the number of ledgers verified so far
 * @param entries the number of entries verified so far
 * @param bytes the size of those entries
 * @param damagedLedgers the number of ledgers with unreadable or missing entries
 * @param damaged the first {@link #LISTED_MAX} of those ledgers
 * @param failure why the scrub has failed, on one line; otherwise empty
 */
public record ScrubState(
        long run,
        Phase phase,
        long totalLedgers,
        long ledgers,
        long entries,
        long bytes,
        long damagedLedgers,
        List<LedgerId> damaged,
        String failure) {
    /** The feature in the registration of a bookie that accepts scrub requests. */
    public static final String FEATURE = "scrub";

    /** The maximum number of damaged ledgers that are listed by id. */
    public static final int LISTED_MAX = 1_000;

    private static final Pattern COMMA = Pattern.compile(",");

    /** The phases of a scrub. A bookie that restarts during a scrub starts it again. */
    public enum Phase {
        PENDING,
        DONE,
        FAILED
    }

    public ScrubState {
        damaged = List.copyOf(damaged);
        failure = RepairNoteFormat.toSingleLine(failure);
    }

    /** Returns the store that holds this state for each bookie. */
    public static BookieStateStore<ScrubState> in(MetaStore store, ClusterLayout layout) {
        return new BookieStateStore<>(store, layout.ownRoot() + "/scrubs", ScrubState::decode, ScrubState::encode);
    }

    /** Returns the state after a scrub has been requested. A scrub that is already pending is not restarted. */
    public ScrubState requested() {
        return phase == Phase.PENDING ? this : new ScrubState(run + 1, Phase.PENDING, 0, 0, 0, 0, 0, List.of(), "");
    }

    /**
     * Returns the state after a scrub has been requested for a bookie with known damage. On its next start, the bookie
     * marks the ledgers in {@code knownDamage} as suspect before it serves any request.
     */
    public ScrubState requested(Collection<LedgerId> knownDamage) {
        SortedSet<LedgerId> all = new TreeSet<>(knownDamage);
        all.addAll(requested().damaged);
        List<LedgerId> listed = all.stream().limit(LISTED_MAX).toList();
        return new ScrubState(requested().run, Phase.PENDING, 0, 0, 0, 0, all.size(), listed, "");
    }

    private static ScrubState decode(BookieStateStore.Fields fields) {
        return new ScrubState(
                fields.number("run", 0),
                Phase.valueOf(fields.text("phase", "done").toUpperCase(Locale.ROOT)),
                fields.number("total-ledgers", 0),
                fields.number("ledgers", 0),
                fields.number("entries", 0),
                fields.number("bytes", 0),
                fields.number("damaged-ledgers", 0),
                COMMA.splitAsStream(fields.text("damaged", ""))
                        .filter(id -> !id.isEmpty())
                        .map(id -> new LedgerId(Long.parseLong(id)))
                        .toList(),
                fields.text("failure", ""));
    }

    private Map<String, ?> encode() {
        return Map.of(
                "run", run,
                "phase", phase.name().toLowerCase(Locale.ROOT),
                "total-ledgers", totalLedgers,
                "ledgers", ledgers,
                "entries", entries,
                "bytes", bytes,
                "damaged-ledgers", damagedLedgers,
                "damaged", damaged.stream().map(id -> Long.toString(id.value())).collect(Collectors.joining(",")),
                "failure", failure);
    }
}
