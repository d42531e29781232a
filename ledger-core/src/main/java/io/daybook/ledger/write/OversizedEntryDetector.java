package io.daybook.ledger.write;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.session.EntryLimit;
import io.daybook.ledger.transport.UnreachableException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes an entry that exceeds the bookies' frame size limit from a bookie or network failure.
 *
 * <p>Apache BookKeeper's bookies do not advertise their limit, and close the connection without a response when a frame
 * exceeds it. So when a bookie closes the connection during a large add, this class resends the entry over a new
 * connection, and withholds that bookie's other failures from the writer until the result arrives. If two bookies
 * disconnect again on the same entry, the entry is too large and the writer ends.
 *
 * <p>Thread safety: confined to the writer's loop.
 */
final class OversizedEntryDetector {
    /** Smaller entries are never suspected, because no bookie is configured with a lower limit. */
    private static final int SUSPECT_BYTES_MIN = 64 << 10;

    /**
     * The delay before the entry is resent. It exceeds the initial reconnect backoff, and most network glitches that
     * affect several connections.
     */
    static final Duration RESEND_DELAY = Duration.ofMillis(250);

    private final LedgerId ledger;
    private final AppendProtocol<?> protocol;
    private final EntryLimit limit;
    private final Consumer<Runnable> scheduler;
    private final Map<BookieId, Probe> probes = new TreeMap<>();
    // The entry on which each bookie disconnected a second time.
    private final Map<BookieId, Long> refused = new TreeMap<>();

    /**
     * An entry that is being resent. {@code withheld} holds the callbacks that report the bookie's failures to the
     * writer and have not run yet. The first callback is for the resent entry.
     */
    private record Probe(long entry, List<Runnable> withheld) {}

    /**
     * Creates the detector.
     *
     * @param scheduler runs a step as an event of the writer after {@link #RESEND_DELAY}
     */
    OversizedEntryDetector(
            LedgerId ledger, AppendProtocol<?> protocol, EntryLimit limit, Consumer<Runnable> scheduler) {
        this.ledger = ledger;
        this.protocol = protocol;
        this.limit = limit;
        this.scheduler = scheduler;
    }

    /** Returns whether an entry is being resent. If so, successful adds must also be passed to {@link #onAddResult}. */
    boolean isProbing() {
        return !probes.isEmpty();
    }

    /**
     * Handles the result of an add.
     *
     * @param entry the entry id, or -1 if the result covers several entries
     * @param report passes the result to the writer; it runs now, later, or never if the result of the resent add
     *     supersedes it
     */
    void onAddResult(
            BookieId bookie,
            int slot,
            int generation,
            long entry,
            @Nullable UnreachableException failure,
            Runnable report) {
        Probe probe = probes.get(bookie);
        boolean closedByPeer = failure != null && failure.possiblyOversized();
        if (probe == null && closedByPeer && protocol.isLargestSoFar(entry, SUSPECT_BYTES_MIN)) {
            Probe started = new Probe(entry, new ArrayList<>(List.of(report)));
            probes.put(bookie, started);
            scheduler.accept(() -> resend(bookie, slot, generation, started));
        } else if (probe != null && probe.entry == entry) {
            probes.remove(bookie);
            if (closedByPeer) {
                onSecondDisconnect(bookie, entry);
            }
            report.run();
            probe.withheld.subList(1, probe.withheld.size()).forEach(Runnable::run);
        } else if (probe != null && failure != null) {
            probe.withheld.add(report);
        } else {
            report.run();
        }
    }

    private void resend(BookieId bookie, int slot, int generation, Probe probe) {
        if (probes.get(bookie) == probe && !protocol.resend(bookie, slot, generation, probe.entry)) {
            // Other bookies have stored the entry, or the writer has ended.
            probes.remove(bookie);
            probe.withheld.forEach(Runnable::run);
        }
    }

    private void onSecondDisconnect(BookieId bookie, long entry) {
        refused.put(bookie, entry);
        List<BookieId> rejecting = new ArrayList<>();
        refused.forEach((other, rejectedEntry) -> {
            if (rejectedEntry == entry) {
                rejecting.add(other);
            }
        });
        if (rejecting.size() > 1 && protocol.isLargestSoFar(entry, SUSPECT_BYTES_MIN)) {
            int bytes = protocol.payloadBytes(entry);
            limit.lowerBelow(bytes);
            protocol.abandon(WriterFailure.tooLarge(ledger, entry, bytes, rejecting.toString()));
        }
    }
}
