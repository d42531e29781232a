package io.daybook.ledger.recover;

import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A one-time step that an actor waits for: a metadata write, its response, or a timer. The step does nothing if it is
 * {@code moot} when it runs.
 */
final class ModelStep {
    final int number;
    final ModelActor owner;
    final Kind kind;
    // Together with detail, this distinguishes the step from others of its owner.
    private final @Nullable Object subject;
    private final long detail;
    private final BooleanSupplier moot;
    private final Runnable run;
    private boolean taken;

    ModelStep(
            int number,
            ModelActor owner,
            Kind kind,
            @Nullable Object subject,
            long detail,
            BooleanSupplier moot,
            Runnable run) {
        this.number = number;
        this.owner = owner;
        this.kind = kind;
        this.subject = subject;
        this.detail = detail;
        this.moot = moot;
        this.run = run;
    }

    boolean over() {
        return taken || moot.getAsBoolean();
    }

    void run() {
        taken = true;
        run.run();
    }

    /** Returns a hash that is equal for equal steps of one owner. */
    long fingerprint() {
        return new Fingerprint().add(kind).add(subject).add(detail).value();
    }

    @Override
    public String toString() {
        return "%s: %s %s %s".formatted(owner, kind, detail, subject);
    }

    /** The type of a step. */
    enum Kind {
        WRITE,
        WRITTEN,
        CONFLICT,
        PAUSE
    }
}
