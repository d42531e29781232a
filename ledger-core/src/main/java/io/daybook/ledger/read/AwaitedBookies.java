package io.daybook.ledger.read;

import io.daybook.ledger.BookieId;
import io.daybook.ledger.session.ClientLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;

/**
 * The bookies that have neither responded to a query nor failed.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class AwaitedBookies {
    private static final Duration RECHECK_INTERVAL = Duration.ofMillis(100);

    private final List<BookieId> bookies;
    private final ClientLoop clientLoop;
    private final Future<?> query;
    private boolean recheckScheduled;

    AwaitedBookies(List<BookieId> bookies, ClientLoop clientLoop, Future<?> query) {
        this.bookies = new ArrayList<>(bookies);
        this.clientLoop = clientLoop;
        this.query = query;
    }

    void remove(BookieId bookie) {
        bookies.remove(bookie);
    }

    boolean isEmpty() {
        return bookies.isEmpty();
    }

    /** Runs {@code finish}, which must complete the query, once every remaining bookie is silent. */
    void whenAllSilent(Runnable finish) {
        if (query.isDone()) {
            return;
        }
        if (bookies.stream().allMatch(clientLoop::isSilent)) {
            finish.run();
        } else if (!recheckScheduled) {
            recheckScheduled = true;
            clientLoop.loop().schedule(RECHECK_INTERVAL.toNanos(), () -> {
                recheckScheduled = false;
                whenAllSilent(finish);
            });
        }
    }
}
