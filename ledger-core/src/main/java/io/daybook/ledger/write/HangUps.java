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
final class HangUps {
    /** Smaller entries are never suspected, because no bookie is configured with a lower limit. */
    private static final int SUSPECT_BYTES_MIN = 64 << 10;

    /**
     * The delay before the entry is resent. It exceeds the initial reconnect backoff, and most network glitches that
     * affect several connections.
     */
    static final Duration PAUSE = Duration.ofMillis(250);

    private final LedgerId ledger;
    private final AppendProtocol<?> protocol;
    private final EntryLimit limit;
    private final Consumer<Runnable> later;
    private final Map<BookieId, Suspicion> suspicions = new TreeMap<>();
    // The entry on which each bookie disconnected a second time.
    private final Map<BookieId, Long> refused = new TreeMap<>();

    /**
     * An entry that is being resent. {@code withheld} reports the failures that the writer has not seen yet, starting
     * with that of the entry itself.
     */
    private record Suspicion(long entry, List<Runnable> held) {}

    /**
     * Creates the detector.
     *
     * @param scheduler runs a step as an event of the writer after {@link #RESEND_DELAY}
     */
    HangUps(LedgerId ledger, AppendProtocol<?> protocol, EntryLimit limit, Consumer<Runnable> later) {
        this.ledger = ledger;
        this.protocol = protocol;
        this.limit = limit;
        this.later = later;
    }

    /** Returns whether an entry is being resent. If so, successful adds must also be passed to {@link #onAddResult}. */
    boolean waiting() {
        return !suspicions.isEmpty();
    }

    /**
     * Handles the result of an add.
     *
     * @param entry the entry id, or -1 if the result covers several entries
     * @param report passes the result to the writer; it runs now, later, or never if the result of the resent add
     *     supersedes it
     */
    void onAnswer(
            BookieId bookie, int slot, int tenure, long entry, @Nullable UnreachableException failure, Runnable tell) {
        Suspicion suspicion = suspicions.get(bookie);
        boolean hungUp = failure != null && failure.hungUp();
        if (suspicion == null && hungUp && protocol.outgrows(entry, SUSPECT_BYTES_MIN)) {
            Suspicion begun = new Suspicion(entry, new ArrayList<>(List.of(tell)));
            suspicions.put(bookie, begun);
            later.accept(() -> sendAgain(bookie, slot, tenure, begun));
        } else if (suspicion != null && suspicion.entry == entry) {
            suspicions.remove(bookie);
            if (hungUp) {
                refuses(bookie, entry);
            }
            tell.run();
            suspicion.held.subList(1, suspicion.held.size()).forEach(Runnable::run);
        } else if (suspicion != null && failure != null) {
            suspicion.held.add(tell);
        } else {
            tell.run();
        }
    }

    private void sendAgain(BookieId bookie, int slot, int tenure, Suspicion suspicion) {
        if (suspicions.get(bookie) == suspicion && !protocol.sendAgain(bookie, slot, tenure, suspicion.entry)) {
            // Other bookies have stored the entry, or the writer has ended.
            suspicions.remove(bookie);
            suspicion.held.forEach(Runnable::run);
        }
    }

    private void refuses(BookieId bookie, long entry) {
        refused.put(bookie, entry);
        List<BookieId> alike = new ArrayList<>();
        refused.forEach((other, its) -> {
            if (its == entry) {
                alike.add(other);
            }
        });
        if (alike.size() > 1 && protocol.outgrows(entry, SUSPECT_BYTES_MIN)) {
            int bytes = protocol.payloadBytes(entry);
            limit.learn(bytes);
            protocol.abandon(WriterFailure.tooLarge(ledger, entry, bytes, alike.toString()));
        }
    }
}
