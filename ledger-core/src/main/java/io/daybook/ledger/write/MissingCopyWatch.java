package io.daybook.ledger.write;

import io.daybook.base.exec.Loop;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Makes the replicas that a writer knows to be missing available for repair while the ledger is still open (R46h).
 *
 * <p>Repair copies only the entries of sealed fragments, that is, fragments other than the last. Replacing a failed
 * bookie starts a new fragment, and so seals the previous one. But if a failed bookie gets its slot back, or was
 * merely busy, no new fragment starts, and its missing replicas would not be repaired until the ledger is closed.
 *
 * <p>After a failure or a refusal, this class therefore runs a periodic check that seals the fragment if necessary and stores
 * the repair hints. The checks stop when all hints are stored and no further replica can go missing.
 *
 * <p>Thread safety: confined to the writer's loop.
 */
final class MissingCopyWatch {
    /** The time between checks. It also limits the rate of new fragments when a bookie fails repeatedly. */
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private final Loop loop;
    private final AppendProtocol<?> protocol;
    private final HintRecorder hints;
    private final Consumer<Runnable> events;
    private final MetadataUpdater metadata;
    private boolean scheduled;
    private boolean refused;

    // Refusals are common under load, so the seals that they cause must not stall the writer or use up its ensemble
    // changes.
    private boolean everRefused;

    /** Creates an inactive watch. {@code events} runs a step as an event of the writer. */
    MissingCopyWatch(
            Loop loop,
            AppendProtocol<?> protocol,
            HintRecorder hints,
            MetadataUpdater metadata,
            Consumer<Runnable> events) {
        this.loop = loop;
        this.protocol = protocol;
        this.hints = hints;
        this.metadata = metadata;
        this.events = events;
    }

    /** Starts the checks, unless they are running. Call it when a bookie has failed or was replaced. */
    void start() {
        if (!scheduled) {
            scheduled = true;
            loop.schedule(INTERVAL.toNanos(), () -> events.accept(this::check));
        }
    }

    /** Starts the checks because a busy bookie has refused an add. */
    void onRefused() {
        refused = true;
        everRefused = true;
        start();
    }

    private void check() {
        scheduled = false;
        if (protocol.mode() == AppendProtocol.Mode.DEAD) {
            return;
        }
        protocol.markRefusedCopiesMissing();
        boolean repairable = protocol.lastFragmentIsRepairable();
        if (repairable && !everRefused) {
            seal();
        } else if (repairable && protocol.hasSpareChanges()) {
            scheduled = true;
            // No entry is confirmed while the metadata is being written, so an attempt during an outage would stall the
            // writer.
            metadata.ifStoreResponds(this::seal, () -> finishCheck(true));
        } else {
            finishCheck(false);
        }
    }

    private void seal() {
        if (protocol.lastFragmentIsRepairable()) {
            protocol.sealFragment();
        }
        finishCheck(true);
    }

    private void finishCheck(boolean repeat) {
        scheduled = false;
        if (protocol.mode() == AppendProtocol.Mode.DEAD) {
            return;
        }
        boolean stored = hints.isStored(protocol.repairHints());
        if (!stored) {
            hints.record(protocol.repairHints());
        }
        // An entry that was refused recently may still have been pending at this check.
        if (repeat || refused || !stored || protocol.mayMissMoreCopies()) {
            start();
        }
        refused = false;
    }
}
