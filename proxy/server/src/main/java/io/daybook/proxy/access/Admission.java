package io.daybook.proxy.access;

import io.daybook.namespace.access.Identity;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** One request that was let in, for as long as it lasts. Safe from any thread. */
public final class Admission implements AutoCloseable {
    private final Gate gate;
    private final Identity who;
    private final String from;
    private final Consumer<StreamException> end;
    private final Set<Demand> demands = ConcurrentHashMap.newKeySet();

    Admission(Gate gate, Identity who, String from, Consumer<StreamException> end) {
        this.gate = gate;
        this.who = who;
        this.from = from;
        this.end = end;
    }

    public Identity who() {
        return who;
    }

    /** Lets the caller do that, too. Fails with Denied if the rules do not. */
    public void demand(List<Demand> more) {
        for (Demand each : more) {
            if (!demands.contains(each)) {
                if (!each.isMet(gate.rules(), who)) {
                    throw gate.denied(
                            who.principal(),
                            from,
                            new StreamException.Denied(
                                    Outcome.NOT_APPLIED,
                                    "%s may not %s; ask who runs the proxies for a rule"
                                            .formatted(who.principal(), each)));
                }
                demands.add(each);
            }
        }
    }

    /** Ends the request if it would not be let in any more. What it has sent may have been done. */
    void look(long nowMillis) {
        if (!who.trusted() && who.endsMillis() <= nowMillis) { // no offence: others get a new token in time
            close();
            end.accept(new StreamException.Unavailable(
                    Outcome.UNKNOWN, "the token has ended; begin again with a new one", null));
            return;
        }
        StreamException why = null;
        if (!gate.rules().knows(who)) {
            why = new StreamException.Unauthenticated(Outcome.UNKNOWN, Gate.REVOKED);
        } else {
            for (Demand each : demands) {
                if (!each.isMet(gate.rules(), who)) {
                    why = new StreamException.Denied(
                            Outcome.UNKNOWN, "%s may no longer %s".formatted(who.principal(), each));
                }
            }
        }
        if (why != null) {
            close();
            end.accept(gate.denied(who.principal(), from, why));
        }
    }

    /** The request is over. */
    @Override
    public void close() {
        gate.left(this);
    }
}
