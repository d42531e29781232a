package io.daybook.proxy.owned;

import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * This proxy's ownership of one stream, from the attempt to acquire the stream until its release.
 *
 * <pre>
 * OFFERING     -> OPENING       the stream was first offered to the preferred proxies, and none has accepted it
 * OFFERING     -> RELEASED      another process owns the stream, or this proxy is draining
 * OPENING      -> OWNED         the writer is open
 * OPENING      -> RELEASED      the writer could not be opened
 * OWNED        -> HANDING_OVER  the stream is moved, or this proxy is draining
 * OWNED        -> RELEASED      the stream is idle, renamed, deleted or taken over, the writer has ended, or this
 *                               proxy is stopping
 * HANDING_OVER -> RELEASED      another proxy has accepted the stream, or all have declined
 * </pre>
 *
 * <p>The first state is OFFERING, or OPENING if another proxy or a client's takeover asked this proxy to take the
 * stream. Requests wait in all states except OWNED and RELEASED. {@link OwnershipTable} makes all transitions.
 *
 * <p>Thread safety: confined to the loop of its table.
 */
final class OwnedStream {
    enum State {
        OFFERING,
        OPENING,
        OWNED,
        HANDING_OVER,
        RELEASED
    }

    final String name;

    /** The callbacks to run, in order, when an acquisition or a hand-over has finished. */
    final List<Runnable> waiters = new ArrayList<>();

    /** Responses that are briefly delayed after a failover, so that other streams get CPU time to recover. */
    final Queue<Runnable> heldResponses = new ArrayDeque<>(0);

    State state;

    final long id;

    /** The writer of the stream. It is null unless the state is OWNED. */
    @Nullable
    StreamWriter writer;

    /** In state RELEASED, the failure for the requests that have waited. If it is null, those requests start again. */
    @Nullable
    Throwable failure;

    /** Whether the stream counts towards the memory budget, which it does until its writer has ended. */
    boolean charged;

    /** The URL of a proxy presumed dead, or "". If it owns the stream, the acquisition waits instead of failing. */
    String deadProxy = "";

    /** How to open the writer. SHARED_FOR_APPENDS, set when appends are expected, creates the next segment early. */
    WriterClaim claim = WriterClaim.SHARED;

    int requestsInFlight;
    long acquiredNanos;
    long lastUsedNanos;

    /** When the stream was acquired, or last considered for a release because it was idle. */
    long idleCheckNanos;

    /** The bytes that have been appended since the load was last measured. */
    long appendedBytes;

    OwnedStream(String name, long id, State state) {
        this.name = name;
        this.id = id;
        this.state = state;
    }

    /** Returns whether the stream is being offered to other proxies. */
    boolean isOffered() {
        return state == State.OFFERING || state == State.HANDING_OVER;
    }

    void sendHeldResponses() {
        while (!heldResponses.isEmpty()) {
            heldResponses.remove().run();
        }
    }
}
