package io.daybook.relay;

import io.daybook.ledger.LedgerId;
import io.daybook.ledger.protocol.Operation;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * An immutable predicate that selects the frames to which a rule applies, for example
 * {@code requests().of(ADD).ledger(id).entries(3, 5)}.
 */
public final class Match {
    private final Predicate<FrameInfo> test;

    private Match(Predicate<FrameInfo> test) {
        this.test = test;
    }

    /** Matches every frame in either direction. */
    public static Match frames() {
        return new Match(info -> true);
    }

    public static Match requests() {
        return inDirection(Direction.TO_BOOKIE);
    }

    public static Match responses() {
        return inDirection(Direction.TO_CLIENT);
    }

    public static Match inDirection(Direction direction) {
        return new Match(info -> info.direction() == direction);
    }

    /** Restricts the match to requests and responses of the given operations. {@code ADD} includes group adds. */
    public Match of(Operation first, Operation... more) {
        Set<Operation> wanted = EnumSet.of(first, more);
        if (wanted.contains(Operation.ADD)) {
            wanted.add(Operation.GROUP_ADD);
        }
        return and(info -> info.operation() != null && wanted.contains(info.operation()));
    }

    public Match ledger(LedgerId ledger) {
        return and(info -> info.ledger() == ledger.value());
    }

    public Match entry(long entry) {
        return entries(entry, entry);
    }

    /** Restricts the match to frames with an entry from {@code first} to {@code last}, inclusive. */
    public Match entries(long first, long last) {
        return and(info -> info.entry() + info.adds() > first && info.entry() <= last);
    }

    /** Restricts the match to fencing requests and their responses. */
    public Match fencing() {
        return and(FrameInfo::fencing);
    }

    /** Restricts the match to recovery adds and their responses. */
    public Match recovery() {
        return and(FrameInfo::recovery);
    }

    /** Excludes recovery adds, fencing requests and their responses. */
    public Match normal() {
        return and(info -> !info.recovery() && !info.fencing());
    }

    public Match and(Predicate<FrameInfo> more) {
        return new Match(test.and(more));
    }

    boolean matches(FrameInfo info) {
        return test.test(info);
    }
}
