package io.daybook.proxy.kafka.grouplog;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This proxy's part in the ownership of one group stream. Every proxy that does not own the stream waits to open its
 * writer, so one of them takes over as soon as the owner releases the stream or its session expires.
 *
 * <pre>
 * IDLE      -> STANDBY    the proxy accepts streams
 * STANDBY   -> OWNED      the writer is open
 * STANDBY   -> RELEASING  the writer is open, but the proxy no longer accepts streams
 * STANDBY   -> IDLE       another process still owns the stream, or the writer could not be opened
 * OWNED     -> RELEASING  the log has ended, or the proxy no longer accepts streams
 * RELEASING -> IDLE       the writer is closed
 * </pre>
 *
 * <p>Thread safety: confined to the main loop.
 */
final class GroupLogOwnership {
    private static final Logger LOG = LoggerFactory.getLogger(GroupLogOwnership.class);
    private static final WriterOptions STANDBY_OPTIONS =
            WriterOptions.waiting(Duration.ofSeconds(30)).withOrdered(true);

    // After a failure, this pause gives the other proxies the first chance.
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);

    private enum State {
        IDLE,
        STANDBY,
        OWNED,
        RELEASING
    }

    private final int index;
    private final LogStream stream;
    private final SnapshotPolicy policy;
    private final GroupLogs.Listener listener;
    private final Loops loops;
    private final Loop loop;

    private State state = State.IDLE;
    private boolean accepting;
    private boolean failing;
    private int epoch;

    // Null unless the state is OWNED.
    private @Nullable GroupLog log;

    // Completes when the last writer is closed.
    private Promise<Void> released;

    GroupLogOwnership(int index, LogStream stream, SnapshotPolicy policy, GroupLogs.Listener listener, Loops loops) {
        this.index = index;
        this.stream = stream;
        this.policy = policy;
        this.listener = listener;
        this.loops = loops;
        this.loop = loops.of(0);
        this.released = loop.completed(null);
    }

    LogStream stream() {
        return stream;
    }

    boolean isOwned() {
        return state == State.OWNED;
    }

    /** Starts to compete for the stream. */
    void accept() {
        accepting = true;
        standBy();
    }

    /** Stops competing for the stream. The promise completes when this proxy has released the stream. */
    Promise<Void> decline() {
        accepting = false;
        if (log != null) {
            release(log, Duration.ZERO);
        }
        return released;
    }

    private void standBy() {
        if (accepting && state == State.IDLE) {
            state = State.STANDBY;
            loop.<StreamWriter>adopt(stream.openWriter(STANDBY_OPTIONS)).onComplete(this::onOpened, this::onNotOpened);
        }
    }

    private void onOpened(StreamWriter writer) {
        failing = false;
        GroupLog opened = new GroupLog(
                index, ++epoch, stream, writer, policy, loops.of(stream.id().value()));
        if (!accepting) {
            close(opened, Duration.ZERO);
            return;
        }
        state = State.OWNED;
        log = opened;
        LOG.info("this proxy now coordinates the groups of stream {}", stream.name());
        listener.onAcquired(opened);
        loop.adopt(opened.ended()).thenRun(() -> {
            if (opened.equals(log)) {
                release(opened, RETRY_BACKOFF);
            }
        });
    }

    private void onNotOpened(Throwable failure) {
        boolean ownedElsewhere = failure instanceof StreamException.Owned;
        if (!ownedElsewhere && !failing && accepting) {
            LOG.warn("cannot acquire stream {}, and will keep trying: {}", stream.name(), failure.toString());
        }
        failing = !ownedElsewhere;
        idleFor(ownedElsewhere ? Duration.ZERO : RETRY_BACKOFF);
    }

    private void release(GroupLog owned, Duration backoff) {
        log = null;
        close(owned, backoff);
        listener.onLost(owned);
    }

    private void close(GroupLog owned, Duration backoff) {
        state = State.RELEASING;
        released = loop.adopt(owned.close());
        released.thenRun(() -> idleFor(backoff));
    }

    private void idleFor(Duration backoff) {
        state = State.IDLE;
        if (accepting) {
            Async.delay(loop, backoff).thenRun(this::standBy);
        }
    }
}
