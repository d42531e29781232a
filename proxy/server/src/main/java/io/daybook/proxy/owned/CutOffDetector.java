package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether this proxy is cut off: it cannot reach the bookies, but a <em>witness</em>, another proxy that
 * could take its streams, can. A proxy that is cut off gives up its streams. Without a witness it keeps them, because
 * giving them up would only fail the appends that are waiting for the outage to end.
 *
 * <p>Thread safety: confined to the main loop, except {@link #start} and {@link #close}.
 */
final class CutOffDetector {
    private static final Logger LOG = LoggerFactory.getLogger(CutOffDetector.class);

    /** How long a new state must last. After an outage, a connect timeout and backoff can delay a proxy this long. */
    private static final Duration CONFIRMATION_TIME = Duration.ofSeconds(8);

    private static final Duration CONFIRMATION_INTERVAL = Duration.ofMillis(500);
    private static final Duration METADATA_TIMEOUT = Duration.ofSeconds(2);

    private final OwnershipContext context;
    private final StreamTransfers transfers;
    private final Duration interval;
    private final Loop loop;
    private final PeriodicTask checks;

    // Null unless the last check has contradicted the current state.
    private @Nullable Deadline confirmation;

    CutOffDetector(OwnershipContext context, StreamTransfers transfers, Duration interval) {
        this.context = context;
        this.transfers = transfers;
        this.interval = interval;
        this.loop = context.loop();
        this.checks = new PeriodicTask(
                loop,
                "the check of the bookies",
                () -> confirmation == null ? interval : CONFIRMATION_INTERVAL,
                this::check);
    }

    void start() {
        checks.start(interval);
    }

    void close() {
        checks.close();
    }

    private Promise<Void> check() {
        boolean decisive = confirmation != null && confirmation.expired(loop.clock());
        return appearsCutOff().thenAccept(cutOff -> {
            if (cutOff == transfers.isCutOff() || checks.isClosed()) {
                confirmation = null;
            } else if (decisive) {
                confirmation = null;
                apply(cutOff);
            } else if (confirmation == null) {
                confirmation = Deadline.after(loop.clock(), CONFIRMATION_TIME);
            }
        });
    }

    private Promise<Boolean> appearsCutOff() {
        List<String> others = context.registered().addresses().stream()
                .filter(address -> !address.equals(transfers.url()))
                .toList();
        if (others.isEmpty()) {
            return loop.completed(false);
        }
        return loop.<Boolean>adopt(context.namespace().reachesBookies())
                .thenCompose(reached -> reached ? loop.completed(false) : anyCanStore(others))
                .thenCompose(
                        witnessed -> witnessed && !transfers.isCutOff() ? canMoveStreams() : loop.completed(witnessed));
    }

    /** Asks the other proxies for a witness. Retries a failed call once, as one miss restarts the confirmation. */
    private Promise<Boolean> anyCanStore(List<String> others) {
        return Async.<String, Boolean>map(
                        loop,
                        others,
                        others.size(),
                        other -> loop.<Boolean>adopt(context.proxies().canStore(other))
                                .recoverWith(
                                        StreamException.class,
                                        lost -> context.proxies().canStore(other))
                                .recover(StreamException.class, unreachable -> false))
                .thenApply(responses -> responses.contains(true));
    }

    /** Returns whether the metadata store responds. Without it, no other proxy could acquire the streams. */
    private Promise<Boolean> canMoveStreams() {
        return Async.withTimeout(
                        loop,
                        METADATA_TIMEOUT,
                        "listing the processes",
                        context.namespace().processes())
                .thenApply(listed -> true)
                .recover(Exception.class, unavailable -> false);
    }

    private void apply(boolean cutOff) {
        if (cutOff) {
            LOG.warn(
                    "this proxy cannot reach the bookies although another can, and gives up its streams and readers; check the network and TLS");
        } else {
            LOG.info(
                    "this proxy no longer counts as cut off: it reaches the bookies, or no other proxy can replace it");
        }
        transfers
                .setCutOff(cutOff)
                .onComplete(done -> {}, failure -> LOG.debug("cannot offer the streams to other proxies", failure));
    }
}
