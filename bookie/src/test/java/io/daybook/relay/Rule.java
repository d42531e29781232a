package io.daybook.relay;

import io.daybook.base.exec.Awaiting;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * An action that a relay applies to matching frames until the rule is removed. The public methods may be called from
 * any thread except the relay's event loop.
 */
public class Rule {
    final BookieRelay relay;
    private final Match match;
    private final Action action;

    // This field and the following one are confined to the relay's event loop.
    private long matchCount;
    private final List<Waiter> waiters = new ArrayList<>();

    /** Handles one matching frame. */
    interface Action {

        /**
         * Returns true if the action took ownership of {@code frame}, or false to offer the frame to the next rule. The
         * frame includes its length prefix.
         */
        boolean handle(RelayLane lane, ByteBuf frame);
    }

    private record Waiter(long number, CompletableFuture<@Nullable Void> reached) {}

    Rule(BookieRelay relay, Match match, Action action) {
        this.relay = relay;
        this.match = match;
        this.action = action;
    }

    /** Returns the number of frames that have matched. A group add counts once for each of its entries. */
    public long matchCount() {
        return relay.call(() -> matchCount);
    }

    /** Waits until {@link #matchCount} reaches {@code number}. Fails after 30 seconds. */
    public void await(long number) {
        Awaiting.real(relay.call(() -> {
            CompletableFuture<@Nullable Void> reached = new CompletableFuture<>();
            if (matchCount >= number) {
                reached.complete(null);
            } else {
                waiters.add(new Waiter(number, reached));
            }
            return reached;
        }));
    }

    /** Removes this rule from the relay. */
    public void remove() {
        relay.run(() -> relay.remove(this));
    }

    // ---- called on the relay's event loop

    final boolean apply(RelayLane lane, FrameInfo info, ByteBuf frame) {
        if (!match.matches(info)) {
            return false;
        }
        boolean taken = action.handle(lane, frame);
        matchCount += info.adds();
        waiters.removeIf(waiter -> matchCount >= waiter.number && waiter.reached.complete(null));
        return taken;
    }
}
