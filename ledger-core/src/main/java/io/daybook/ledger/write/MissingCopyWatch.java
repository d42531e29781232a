package io.daybook.ledger.write;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.Fragment;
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
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    /**
     * The number of seals that may follow each other at every check. The time until the next one then doubles with each
     * seal, so that the metadata stays small even if a bookie is busy for months.
     */
    private static final int PROMPT_SEALS = 16;

    private final Loop loop;
    private final AppendProtocol<?> protocol;
    private final HintRecorder hints;
    private final Consumer<Runnable> events;
    private boolean scheduled;
    private boolean refused;

    // The first entry of the fragment that the latest seal was meant to start, or -1.
    private long sealedAt = -1;
    private int seals;
    private long nextSealNanos;

    /** Creates an inactive watch. {@code events} runs a step as an event of the writer. */
    MissingCopyWatch(Loop loop, AppendProtocol<?> protocol, HintRecorder hints, Consumer<Runnable> events) {
        this.loop = loop;
        this.protocol = protocol;
        this.hints = hints;
        this.events = events;
        this.nextSealNanos = loop.clock().nanos();
    }

    /** Starts the checks, unless they are running. Call it when a bookie has failed. */
    void start() {
        if (!scheduled) {
            scheduled = true;
            loop.schedule(INTERVAL.toNanos(), () -> events.accept(this::check));
        }
    }

    /** Starts the checks because a busy bookie has refused an add. */
    void onRefused() {
        refused = true;
        start();
    }

    /** Stores the hints of the fragment that has ended, and starts the checks. */
    void onNewFragment(Fragment fragment) {
        if (fragment.firstEntry() == sealedAt && ++seals >= PROMPT_SEALS) {
            nextSealNanos = loop.clock().nanos() + (INTERVAL.toNanos() << (seals - PROMPT_SEALS));
        }
        sealedAt = -1;
        hints.record(protocol.repairHints());
        start();
    }

    private void check() {
        scheduled = false;
        if (protocol.mode() == AppendProtocol.Mode.DEAD) {
            return;
        }
        protocol.markRefusedCopiesMissing();
        boolean repairable = protocol.lastFragmentIsRepairable();
        if (repairable && loop.clock().nanos() - nextSealNanos >= 0 && !protocol.isSealing()) {
            sealedAt = protocol.lastAddConfirmed() + 1;
            protocol.sealFragment();
        }
        boolean stored = hints.isStored(protocol.repairHints());
        if (!stored) {
            hints.record(protocol.repairHints());
        }
        // An entry that was refused recently may still have been pending at this check.
        if (repairable || refused || !stored || protocol.mayMissMoreCopies()) {
            start();
        }
        refused = false;
    }
}
