package io.daybook.ledger.session;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Tag;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether enough bookies respond promptly.
 *
 * <p>Thread safety: confined to the loop.
 */
public final class ReachabilityCheck {
    private static final Logger LOG = LoggerFactory.getLogger(ReachabilityCheck.class);
    public static final int USUAL_ENSEMBLE = 3;

    /** After this time, all other bookies are asked too. */
    private static final Duration HEDGE_DELAY = Duration.ofMillis(500);

    private static final Duration TIMEOUT = Duration.ofMillis(1_500);

    private final ClientLoop clientLoop;
    private final Promise<Boolean> result;
    private int missing;

    public ReachabilityCheck(ClientLoop clientLoop, Promise<Boolean> result) {
        this.clientLoop = clientLoop;
        this.result = result;
    }

    /** Asks writable bookies. Fewer suffice if no others are registered, and read-only ones count if none is writable. */
    public void start(int responses) {
        List<BookieId> bookies = leastSilentFirst();
        start(bookies, Math.min(responses, bookies.size()));
    }

    /** Asks {@code bookies}, of which {@code needed} must respond. */
    public void start(List<BookieId> bookies, int needed) {
        missing = needed;
        bookies.subList(0, needed).forEach(this::ask);
        Async.delay(result.loop(), HEDGE_DELAY).thenRun(() -> {
            if (!result.isDone()) {
                bookies.subList(needed, bookies.size()).forEach(this::ask);
                Async.delay(result.loop(), TIMEOUT.minus(HEDGE_DELAY)).thenRun(() -> result.complete(false));
            }
        });
    }

    /** A bookie whose disk hangs would respond, and that would hide its silence from writers and readers. */
    private List<BookieId> leastSilentFirst() {
        Membership registered = clientLoop.membership();
        Map<BookieId, Long> silence = new TreeMap<>();
        (registered.writable().isEmpty() ? registered.readOnly() : registered.writable())
                .keySet()
                .forEach(bookie -> silence.put(bookie, clientLoop.bookies().silentNanos(bookie)));
        return silence.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .toList();
    }

    /** The request has the usual timeout, because one that times out can close its connection. */
    private void ask(BookieId bookie) {
        clientLoop
                .bookies()
                .call(
                        bookie,
                        new Request.BookieInfo(Tag.V2, 0),
                        Response.BookieInfo.class,
                        clientLoop.config().readTimeout())
                .onComplete(
                        response -> {
                            if (--missing == 0) {
                                result.complete(true);
                            }
                        },
                        failure -> LOG.debug("bookie {} is unreachable: {}", bookie, failure.getMessage()));
    }
}
