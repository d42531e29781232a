package io.daybook.admin.cluster;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.daybook.admin.AdminJson;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import java.io.IOException;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the status of each bookie from its admin port.
 *
 * <p>All bookies are polled concurrently, with at most one request in flight for each. A slow bookie's
 * previous result stays valid until its request completes or times out.
 *
 * <p>Confined to its loop.
 */
final class BookiePoller {
    private final Function<HostPort, CompletableFuture<byte[]>> fetchStatus;
    private final Loop loop;
    private final SortedMap<BookieId, PolledBookie> bookies = new TreeMap<>();

    /** @param fetchStatus requests the JSON status from an admin port; must complete or fail within a few seconds */
    BookiePoller(Function<HostPort, CompletableFuture<byte[]>> fetchStatus, Loop loop) {
        this.fetchStatus = fetchStatus;
        this.loop = loop;
    }

    /**
     * The result of the last completed request to a bookie.
     *
     * @param report the parsed status; null if the request failed or none has completed yet
     * @param json the same status for API clients, including fields that this version does not know
     * @param error why the request failed; null if it did not
     * @param failingSinceMillis when the current series of failures began, in epoch milliseconds; 0 if there is none
     */
    record Result(
            @Nullable BookieReport report,
            @Nullable ObjectNode json,
            @Nullable String error,
            long failingSinceMillis) {
        static final Result NONE = new Result(null, null, null, 0);
    }

    private static final class PolledBookie {
        private Result last = Result.NONE;
        private boolean inFlight;
    }

    /** Polls the given bookies and forgets all others. Completes when all requests have ended, and never fails. */
    Promise<Void> poll(SortedMap<BookieId, HostPort> adminPorts) {
        bookies.keySet().retainAll(adminPorts.keySet());
        return Async.forEach(
                loop, adminPorts.entrySet(), Integer.MAX_VALUE, entry -> request(entry.getKey(), entry.getValue()));
    }

    Result lastResult(BookieId id) {
        PolledBookie bookie = bookies.get(id);
        return bookie == null ? Result.NONE : bookie.last;
    }

    private Promise<Void> request(BookieId id, HostPort adminPort) {
        PolledBookie bookie = bookies.computeIfAbsent(id, unused -> new PolledBookie());
        if (bookie.inFlight) {
            return loop.completed(null);
        }
        bookie.inFlight = true;
        return loop.adopt(fetchStatus.apply(adminPort))
                .thenApply(json -> parse(id, json, bookie.last))
                .recover(Throwable.class, failure -> failed(failure.getMessage(), bookie.last))
                .thenAccept(result -> {
                    bookie.inFlight = false;
                    bookie.last = result;
                });
    }

    private Result parse(BookieId expected, byte[] json, Result previous) {
        try {
            BookieReport report = AdminJson.parse(json, BookieReport.class);
            // If a remote bookie's admin port is on loopback, the request may have reached this machine's own bookie.
            if (!report.id().isEmpty() && !report.id().equals(expected.value())) {
                return failed("bookie %s responded at that address".formatted(report.id()), previous);
            }
            // Omit the sync history, because it is long. API clients get the findings that are derived from it instead.
            return new Result(report, AdminJson.parse(json, ObjectNode.class).without("syncHistory"), null, 0);
        } catch (IOException malformed) {
            return failed("the response is not a bookie status: " + malformed.getMessage(), previous);
        }
    }

    private Result failed(@Nullable String error, Result previous) {
        long since = previous.error() == null ? loop.clock().millis() : previous.failingSinceMillis();
        return new Result(null, null, Objects.requireNonNullElse(error, "no response"), since);
    }
}
