package io.daybook.ledger.session;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import java.time.Duration;

/**
 * How patient a recovery is, and how far it reads ahead. No safety hangs on any of these; simulations draw smaller ones.
 *
 * @param fenceGrace how long slow bookies may still raise the starting point once enough are fenced
 * @param absenceGrace how long a slow bookie may still contradict that the end is reached (R53)
 * @param windowEntries entries read ahead and being written back, at most
 * @hidden
 */
@Internal
public record RecoveryLimits(Duration fenceGrace, Duration absenceGrace, int windowEntries) {
    public static final RecoveryLimits DEFAULT =
            new RecoveryLimits(Duration.ofMillis(200), Duration.ofSeconds(1), 4096);

    public RecoveryLimits {
        Check.argument(windowEntries >= 1, "a recovery cannot read %s entries ahead", windowEntries);
    }
}
