package io.daybook.ledger.transport;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PassClock;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Transport;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Operation;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Tag;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one loop to all bookies. Each bookie has one per version of the wire protocol, and one for
 * the epochs of streams. They are opened on demand.
 *
 * <p>Version 2 cannot distinguish two concurrent requests for the same operation on the same entry, so the second one
 * uses the bookie's v3 connection.
 */
public final class ConnectionPool implements Bookies, AutoCloseable {
    private final Transport transport;
    private final Loop loop;
    private final BookieResolver resolver;
    private final PoolConfig config;
    private final ResponseGaps gaps;
    private final ByteBufAllocator allocator = Buffers.POOL;

    // All mutable state is confined to the loop.
    private final Map<BookieId, Connections> bookies = new LinkedHashMap<>();
    // Caches the most recently used bookie, which is often the next one too.
    private @Nullable Connections last;
    private final PassClock clock;
    private final ConnectionMetrics metrics;
    private boolean closed;

    /** Creates a pool for {@code loop}, which opens connections through {@code transport} on demand. */
    public ConnectionPool(Transport transport, Loop loop, BookieResolver resolver, PoolConfig config) {
        this(transport, loop, resolver, config, new Metrics());
    }

    /** Creates a pool that registers its metrics in {@code metrics}. */
    public ConnectionPool(Transport transport, Loop loop, BookieResolver resolver, PoolConfig config, Metrics metrics) {
        this(transport, loop, resolver, config, metrics, new ResponseGaps());
    }

    /** Creates a pool that shares {@code gaps} with the pools of the client's other loops. */
    public ConnectionPool(
            Transport transport,
            Loop loop,
            BookieResolver resolver,
            PoolConfig config,
            Metrics metrics,
            ResponseGaps gaps) {
        this.gaps = gaps;
        this.transport = transport;
        this.loop = loop;
        this.resolver = resolver;
        this.config = config;
        this.clock = new PassClock(loop);
        this.metrics = new ConnectionMetrics(metrics);
    }

    /** The connections to one bookie. */
    private final class Connections {
        private final BookieId bookie;
        private final BookieConnection v2;
        private final BookieConnection v3;
        // Its requests must neither wait behind adds, nor hide the silence of a bookie whose disk hangs.
        private final BookieConnection epochs;

        Connections(BookieId bookie) {
            this.bookie = bookie;
            this.v2 = connection(bookie, false, gaps.of(bookie));
            this.v3 = connection(bookie, true, gaps.of(bookie));
            this.epochs = connection(bookie, true, new ResponseGaps.Gap());
        }

        List<BookieConnection> all() {
            return List.of(v2, v3, epochs);
        }
    }

    private BookieConnection connection(BookieId bookie, boolean v3, ResponseGaps.Gap gap) {
        return new BookieConnection(bookie, v3, loop, clock, transport, resolver, config, allocator, metrics, gap);
    }

    @Override
    public <R extends Response> Promise<R> call(
            BookieId bookie, Request request, Class<R> responseType, Duration timeout) {
        checkLoop();
        Connections connections = connectionsTo(bookie);
        Promise<R> promise = loop.promise();
        var call = withDeadline(new PendingCall<>(request, responseType, promise, timeout.toNanos()));
        if (request instanceof Request.BookieInfo info && !info.streams().isEmpty()) {
            connections.epochs.call(call, request);
        } else {
            boolean v3 = config.wire().v3(request) || ambiguous(connections.v2, request);
            (v3 ? connections.v3 : connections.v2).call(call, request);
        }
        return promise;
    }

    /** Returns whether a v2 response to {@code request} could be confused with the response to a pending request. */
    private static boolean ambiguous(BookieConnection v2, Request request) {
        if (request instanceof Request.Read read) {
            return v2.isKeyInUse(read.ledgerId(), read.entryId(), Operation.READ);
        }
        return request instanceof Request.Add add && v2.isKeyInUse(add.ledgerId(), add.entryId(), Operation.ADD);
    }

    @Override
    public <R extends Response> Promise<Traced<R>> callTraced(
            BookieId bookie, Request request, Class<R> responseType, Duration timeout) {
        checkLoop();
        Promise<R> result = loop.promise();
        var call = withDeadline(new PendingCall<>(request, responseType, result, timeout.toNanos()));
        connectionsTo(bookie).v3.call(call, request);
        return result.thenApply(response -> new Traced<>(response, call.connection()));
    }

    @Override
    public void add(BookieId bookie, Request.GroupAdd group, Duration timeout, AddListener listener) {
        checkLoop();
        Connections connections = connectionsTo(bookie);
        long timeoutNanos = timeout.toNanos();
        if (resolver.supportsGroupAdd(bookie)) {
            connections.v3.call(withDeadline(new PendingGroup(group, timeoutNanos, listener)), group);
            return;
        }
        ByteBuf entries = group.entries();
        EntryGroup each = new EntryGroup(entries);
        for (int index = 0; each.next(); index++) {
            long ledgerId = EntryHeader.ledgerId(entries);
            long entryId = EntryHeader.entryId(entries);
            var add = withDeadline(
                    new PendingAdd(ledgerId, entryId, entries.readableBytes(), timeoutNanos, index, listener));
            boolean v3 = config.wire() == WireChoice.V3 || connections.v2.isKeyInUse(ledgerId, entryId, Operation.ADD);
            ByteBuf body = entries.retainedSlice();
            (v3 ? connections.v3 : connections.v2)
                    .call(add, new Request.Add(Tag.V2, ledgerId, entryId, group.masterKey(), body, false, false));
        }
        each.rewind();
        group.release();
    }

    @Override
    public Promise<Response.Force> force(BookieId bookie, long ledgerId, int connection, Duration timeout) {
        checkLoop();
        Promise<Response.Force> promise = loop.promise();
        Request request = new Request.Force(Tag.V2, ledgerId);
        var call = withDeadline(new PendingCall<>(request, Response.Force.class, promise, timeout.toNanos()));
        connectionsTo(bookie).v3.callOver(connection, call, request);
        return promise;
    }

    private <P extends Pending> P withDeadline(P pending) {
        pending.startTimeout(clock.nanos());
        return pending;
    }

    @Override
    public long outstandingBytes(BookieId bookie) {
        Connections connections = bookies.get(bookie);
        return connections == null ? 0 : connections.v2.addBytes() + connections.v3.addBytes();
    }

    @Override
    public boolean hasTimedOutAdds(BookieId bookie) {
        Connections connections = bookies.get(bookie);
        return connections != null && (connections.v2.hasTimedOutAdds() || connections.v3.hasTimedOutAdds());
    }

    @Override
    public long silentNanos(BookieId bookie) {
        return gaps.of(bookie).nanos(clock.nanos());
    }

    @Override
    public void onRegistered(BookieId bookie) {
        gaps.of(bookie).end();
        Connections connections = bookies.get(bookie);
        if (connections != null) {
            connections.all().forEach(BookieConnection::resetBackoff);
        }
    }

    /** Closes all connections. Requests in flight fail, and later requests fail without being sent. */
    @Override
    public void close() {
        loop.run(() -> {
            closed = true;
            for (Connections connections : bookies.values()) {
                connections.all().forEach(BookieConnection::close);
            }
        });
    }

    private Connections connectionsTo(BookieId bookie) {
        Connections known = last;
        if (known != null && known.bookie.equals(bookie)) {
            return known;
        }
        known = bookies.get(bookie);
        if (known == null) {
            known = new Connections(bookie);
            bookies.put(bookie, known);
            if (closed) {
                known.all().forEach(BookieConnection::close);
            }
        }
        last = known;
        return known;
    }

    private void checkLoop() {
        Check.state(loop.inLoop(), "the connection pool of %s was called from another thread", loop.name());
    }
}
