package io.daybook.ledger.recover;

import java.util.ArrayList;
import java.util.List;

/** The bookie requests of a {@link ModelWorld}. */
final class ModelCalls {
    // All requests ever sent, indexed by number.
    private final List<ModelCall> all = new ArrayList<>();
    // The requests that can still have an effect, in the order in which they were sent.
    private final List<ModelCall> inFlight = new ArrayList<>();

    int nextNumber() {
        return all.size();
    }

    void send(ModelCall call) {
        all.add(call);
        inFlight.add(call);
    }

    ModelCall call(int number) {
        return all.get(number);
    }

    List<ModelCall> inFlight() {
        return inFlight;
    }
}
