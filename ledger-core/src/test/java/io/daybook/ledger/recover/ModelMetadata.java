package io.daybook.ledger.recover;

import io.daybook.ledger.LedgerMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The ledger's metadata in a linearizable store that never loses a response. This class also holds the other steps that
 * actors wait for, apart from bookie requests, such as timers.
 */
final class ModelMetadata {
    // All steps ever created, indexed by number.
    private final List<ModelStep> all = new ArrayList<>();
    // The pending steps.
    private final List<ModelStep> steps = new ArrayList<>();
    private LedgerMetadata record;
    private int version;
    // The first closed metadata that was written.
    private @Nullable LedgerMetadata sealed;

    ModelMetadata(LedgerMetadata record) {
        this.record = record;
    }

    LedgerMetadata now() {
        return record;
    }

    int version() {
        return version;
    }

    boolean closed() {
        return record.closed();
    }

    /** Returns the first closed metadata that was written, or null if there is none. */
    @Nullable
    LedgerMetadata sealed() {
        return sealed;
    }

    /** Returns the pending steps. */
    List<ModelStep> steps() {
        return steps;
    }

    ModelStep step(int number) {
        return all.get(number);
    }

    /**
     * Schedules a step that writes {@code next} if the version is then {@code expected}. A later step reports the
     * result to {@code caller}.
     */
    void compareAndSet(ModelActor caller, LedgerMetadata next, int expected, Runnable applied, Runnable conflict) {
        later(caller, ModelStep.Kind.WRITE, next, expected, () -> false, () -> {
            boolean happens = version == expected;
            if (happens) {
                write(next);
            }
            later(
                    caller,
                    happens ? ModelStep.Kind.WRITTEN : ModelStep.Kind.CONFLICT,
                    next,
                    expected,
                    caller::ended,
                    happens ? applied : conflict);
        });
    }

    void later(
            ModelActor owner,
            ModelStep.Kind kind,
            @Nullable Object subject,
            long detail,
            BooleanSupplier moot,
            Runnable run) {
        ModelStep step = new ModelStep(all.size(), owner, kind, subject, detail, moot, run);
        all.add(step);
        steps.add(step);
    }

    private void write(LedgerMetadata next) {
        if (sealed != null) {
            throw new ModelViolation("a sealed ledger was written (I3, I11)");
        }
        record = next;
        version++;
        if (next.closed()) {
            sealed = next;
        }
    }
}
