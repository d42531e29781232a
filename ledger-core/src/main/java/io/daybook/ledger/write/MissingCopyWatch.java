package io.daybook.ledger.write;

import io.daybook.base.exec.Loop;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Hands the copies that a writer knows to be missing over to repair while its ledger is still open (R46h).
 *
 * <p>Repair only copies entries of sealed fragments. A failed bookie that is replaced seals the fragment anyway, but
 * one that gets its slot back does not, and its missing copies would wait until the ledger is closed. After a failure
 * this class therefore checks periodically whether to seal the fragment, and stores the hints, until nothing is left to
 * do.
 *
 * <p>Thread safety: belongs to the writer's loop.
 */
final class MissingCopyWatch {
    /** The time between checks. It also limits how fast a bookie that fails repeatedly adds fragments. */
    private static final Duration INTERVAL = Duration.ofSeconds(30);

    private final Loop loop;
    private final AppendProtocol<?> protocol;
    private final HintRecorder hints;
    private final Consumer<Runnable> events;
    private boolean scheduled;

    /** Creates an inactive watch. {@code events} runs a step as an event of the writer. */
    MissingCopyWatch(Loop loop, AppendProtocol<?> protocol, HintRecorder hints, Consumer<Runnable> events) {
        this.loop = loop;
        this.protocol = protocol;
        this.hints = hints;
        this.events = events;
    }

    /** Starts the checks, unless they are running. Call it when a bookie has failed. */
    void start() {
        if (!scheduled) {
            scheduled = true;
            loop.schedule(INTERVAL.toNanos(), () -> events.accept(this::check));
        }
    }

    private void check() {
        scheduled = false;
        if (protocol.mode() == AppendProtocol.Mode.DEAD) {
            return;
        }
        boolean seal = protocol.lastFragmentIsRepairable();
        if (seal) {
            protocol.sealFragment();
        }
        boolean stored = hints.isStored(protocol.repairHints());
        if (!stored) {
            hints.record(protocol.repairHints());
        }
        if (seal || !stored || protocol.mayMissMoreCopies()) {
            start();
        }
    }
}
