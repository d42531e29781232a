package io.daybook.ledger.session;

import io.daybook.base.Internal;
import io.daybook.base.error.Check;
import java.time.Duration;

/**
 * The grace periods and the read-ahead limit of a recovery. Correctness does not depend on them, and simulations use
 * smaller values.
 *
 * @param fenceGrace how long to wait for the remaining bookies, which may report a higher LAC, once enough are fenced
 * @param absenceGrace how long to wait for a slow bookie that may still have an entry that enough others lack (R53)
 * @param windowEntries the maximum number of entries that are being read ahead or written back
 * @hidden
 */
@Internal
public record RecoveryLimits(Duration fenceGrace, Duration absenceGrace, int windowEntries) {
    public static final RecoveryLimits DEFAULT =
            new RecoveryLimits(Duration.ofMillis(200), Duration.ofSeconds(1), 4096);

    public RecoveryLimits {
        Check.argument(windowEntries >= 1, "windowEntries is %s but must be at least 1", windowEntries);
    }
}
