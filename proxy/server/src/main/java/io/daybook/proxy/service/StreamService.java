package io.daybook.proxy.service;

import io.daybook.proxy.ends.EndOffsets;
import io.daybook.proxy.memory.ProxyMemory;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.stream.StreamException;

/**
 * The entry point for protocol adapters: all operations of a proxy, grouped by subject.
 *
 * <p>Every operation checks the permissions of its {@link Caller} (see {@link Action}), applies the
 * {@link ServiceLimits}, and is forwarded to the owner of the stream if only the owner can serve it.
 *
 * <p>A method that returns a future does not throw. The future fails with a {@link StreamException}; any other failure
 * is a bug. The future can complete on any thread, so its callbacks must not block. When the client disconnects, cancel
 * the returned future itself, not one derived from it. This releases the readers and timers of the operation, but does
 * not undo a write that has started.
 *
 * <p>Thread safety: thread-safe.
 */
public final class StreamService {
    private final StreamOperations streams;
    private final TopicOperations topics;
    private final WriteOperations writes;
    private final LeaderOperations leaders;
    private final ReadOperations reads;
    private final CursorOperations cursors;
    private final ProxyOperations proxies;
    private final ProxyMemory memory;
    private final EndOffsets ends;

    /**
     * Creates the service of one proxy.
     *
     * @param forwarder sends requests to the proxies that own their streams
     */
    public StreamService(ProxyComponents serving, Forwarder forwarder) {
        Dispatcher dispatcher = new Dispatcher(serving.namespace());
        OwnerRouter router = new OwnerRouter(serving);
        this.streams = new StreamOperations(serving, dispatcher);
        this.topics = new TopicOperations(serving.namespace(), dispatcher);
        this.writes = new WriteOperations(serving, dispatcher, router, forwarder);
        this.leaders = new LeaderOperations(serving, dispatcher, writes);
        this.ends = new EndOffsets(serving, writes.owners());
        ReadGate gate = new ReadGate(serving);
        this.reads = new ReadOperations(serving, dispatcher, new StartPositionCheck(ends), gate);
        this.cursors = new CursorOperations(serving, dispatcher, ends, gate);
        this.proxies = new ProxyOperations(serving.owned(), dispatcher);
        this.memory = serving.tails().memory();
    }

    /** Returns the budgets that requests and responses are charged to. */
    public ProxyMemory memory() {
        return memory;
    }

    /** Returns the operations that list, create, describe, configure, rename, truncate and delete streams. */
    public StreamOperations streams() {
        return streams;
    }

    /** Returns the operations that create, describe, grow, configure and delete topics. */
    public TopicOperations topics() {
        return topics;
    }

    /** Returns the operations that the owner of a stream serves, such as append, fence and seal. */
    public WriteOperations writes() {
        return writes;
    }

    /** Returns the operations that elect leaders and renew their leases. */
    public LeaderOperations leaders() {
        return leaders;
    }

    /** Returns the operations that read records. */
    public ReadOperations reads() {
        return reads;
    }

    /** Returns the service that finds the ends of streams. It checks no permissions, so the adapter must do that. */
    public EndOffsets ends() {
        return ends;
    }

    /** Returns the operations on cursors. */
    public CursorOperations cursors() {
        return cursors;
    }

    /** Returns the operations that inspect proxies and move streams between them. */
    public ProxyOperations proxies() {
        return proxies;
    }
}
