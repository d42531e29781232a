package io.daybook.ledger.session;

import io.daybook.ledger.LedgerId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A bounded in-memory log of the decisions that a writer or recovery made for one ledger, such as ensemble changes and
 * the choice of the last entry (R98). When it is full, the oldest decisions are dropped and counted.
 *
 * <p>Thread safety: confined to the loop of the writer or recovery.
 */
public final class DecisionTrace {
    // The maximum number of decisions kept. A recovery records about ten, and an ensemble change about three.
    private static final int DECISIONS_MAX = 256;

    private final LedgerId ledger;
    private final int decisionsMax;
    private final ArrayDeque<String> decisions = new ArrayDeque<>();
    private long dropped;

    public DecisionTrace(LedgerId ledger) {
        this(ledger, DECISIONS_MAX);
    }

    private DecisionTrace(LedgerId ledger, int decisionsMax) {
        this.ledger = ledger;
        this.decisionsMax = decisionsMax;
    }

    /** Returns a trace that discards all decisions without formatting them. */
    public static DecisionTrace none(LedgerId ledger) {
        return new DecisionTrace(ledger, 0);
    }

    LedgerId ledger() {
        return ledger;
    }

    /** Records a decision, unless it repeats the previous one, so that retries do not push out their cause. */
    public void note(String format, @Nullable Object... values) {
        if (decisionsMax == 0) {
            return;
        }
        String decision = format.formatted(values);
        if (decision.equals(decisions.peekLast())) {
            return;
        }
        if (decisions.size() == decisionsMax) {
            decisions.removeFirst();
            dropped++;
        }
        decisions.addLast(decision);
    }

    /** Returns the retained decisions, oldest first. */
    public List<String> decisions() {
        return new ArrayList<>(decisions);
    }

    /** Returns one line per decision. The numbering includes the dropped decisions. */
    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("ledger ").append(ledger).append('\n');
        long number = dropped;
        if (dropped > 0) {
            text.append("  (").append(dropped).append(" earlier decisions dropped)\n");
        }
        for (String decision : decisions) {
            text.append("  ").append(++number).append(". ").append(decision).append('\n');
        }
        return text.toString();
    }
}
