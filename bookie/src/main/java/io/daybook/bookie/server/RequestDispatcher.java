package io.daybook.bookie.server;

import io.daybook.base.audit.RateLimitedLog;
import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportException;
import io.daybook.bookie.gc.LocalLedgers;
import io.daybook.bookie.ledger.LedgerLookup;
import io.daybook.bookie.ledger.LedgerRegistry;
import io.daybook.bookie.ledger.LedgerServices;
import io.daybook.bookie.ledger.StatusCallback;
import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBufAllocator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections, and routes each request to the loop that owns its ledger. This is the top of the bookie's
 * request path, between the transport and the ledgers.
 *
 * <p>Thread safety: the same loops own both connections and ledgers. {@link #accept} is called on the connection's
 * loop. Requests for one ledger on one connection start in the order of their arrival.
 */
public final class RequestDispatcher implements Transport.Acceptor, LocalLedgers {
    /** The period of the rate limit for logging closed connections. A rejected client usually reconnects. */
    static final Duration CLOSED_LOG_PERIOD = Duration.ofMinutes(1);

    private static final Logger LOG = LoggerFactory.getLogger(RequestDispatcher.class);

    private final Loops loops;
    private final ServerLimits limits;
    private final SpaceSource space;
    private final LedgerLookup lookup;
    private final ByteBufAllocator allocator;
    private final List<ServerLoop> serverLoops = new ArrayList<>();
    private final ReadHandler reads;
    private final ConnectionLimit connections;
    private final RateLimitedLog closedConnections = new RateLimitedLog(LOG::warn, CLOSED_LOG_PERIOD);
    private final @Nullable AccessControl access;

    /**
     * Creates a dispatcher without access control.
     *
     * @param loops the loops that own ledgers and connections
     * @param services the storage and metadata services that the ledgers use
     * @param space provides the disk space for bookie info requests
     * @param allocator allocates response frames
     * @param metrics the registry for the metrics of connections and requests
     */
    public RequestDispatcher(
            Loops loops,
            LedgerServices services,
            ServerLimits limits,
            SpaceSource space,
            ByteBufAllocator allocator,
            Metrics metrics) {
        this(loops, services, limits, space, allocator, metrics, null);
    }

    /**
     * Creates a dispatcher.
     *
     * @param access the security state; null for plaintext without authentication
     */
    RequestDispatcher(
            Loops loops,
            LedgerServices services,
            ServerLimits limits,
            SpaceSource space,
            ByteBufAllocator allocator,
            Metrics metrics,
            @Nullable AccessControl access) {
        this.access = access;
        this.loops = loops;
        this.limits = limits;
        this.space = space;
        this.lookup = services.lookup();
        this.allocator = allocator;
        this.reads = new ReadHandler(limits.batchBytes().bytes());
        this.connections = new ConnectionLimit(limits.connections());
        int n = loops.all().size();
        for (Loop loop : loops.all()) {
            int residentMax = Math.max(1, limits.residentLedgers() / n);
            long pollsMax = limits.totalBytes().bytes() / n / ServerLimits.POLL_BYTES;
            var ledgers = new LedgerRegistry(loop, services, residentMax, (int) Math.min(Integer.MAX_VALUE, pollsMax));
            serverLoops.add(new ServerLoop(
                    serverLoops.size(), loop, ledgers, limits.totalBytes().bytes() / n, new ServerMetrics(metrics)));
        }
        serverLoops.forEach(each -> each.connect(serverLoops));
    }

    /** Creates a dispatcher without access control, and with a new metrics registry. */
    public RequestDispatcher(
            Loops loops, LedgerServices services, ServerLimits limits, SpaceSource space, ByteBufAllocator allocator) {
        this(loops, services, limits, space, allocator, new Metrics());
    }

    /** Reports the total and free space of the bookie's disks. */
    @FunctionalInterface
    public interface SpaceSource {

        /** Completes on {@code caller}. */
        Promise<Disk.Space> space(Loop caller);
    }

    @Override
    public ConnHandler accept(Conn conn) {
        ServerLoop connectionLoop = serverLoop(conn.loop());
        Session session = new Session(conn, connectionLoop, this, limits, access);
        if (!connections.enter(connectionLoop)) {
            conn.close();
        }
        connectionLoop.opened(session);
        session.begin();
        return session;
    }

    @Override
    public void onRefused(HostPort peer, TransportException cause) {
        logClosed(peer, cause, loops.all().get(0).clock().nanos());
    }

    /** Removes a closed connection. Called on the connection's loop. */
    void onSessionClosed(Session session) {
        session.serverLoop().closed(session);
        connections.leave();
    }

    /** Logs that the bookie has closed a connection. May be called on any loop. */
    void logClosed(HostPort peer, DaybookException cause, long nowNanos) {
        closedConnections.log(suppressed -> closedLine(peer, cause, suppressed), nowNanos);
    }

    static String closedLine(HostPort peer, DaybookException cause, long suppressed) {
        String others = suppressed == 0 ? "" : "; %d more since the last such line".formatted(suppressed);
        return "closed the connection of a client: %s%s peer=%s".formatted(cause.getMessage(), others, peer);
    }

    /**
     * Starts a request on the loop of its ledger, or for a group add on the loops of all its ledgers. Called on the
     * connection's loop.
     */
    void dispatch(Session session, Request request, int charge) {
        session.serverLoop().metrics().onRequest(request);
        if (request instanceof Request.GroupAdd group) {
            new GroupRequest(session, group, charge, this).begin();
            return;
        }
        ServerLoop connectionLoop = session.serverLoop();
        long ledgerId = ledgerOf(request);
        ServerLoop owner = ledgerId < 0 ? connectionLoop : ownerOf(ledgerId);
        RequestContext context = new RequestContext(session, request, charge, owner, connectionLoop.now());
        if (owner == connectionLoop) {
            handle(context, ledgerId);
        } else {
            connectionLoop.queueTo(owner).add(new CrossLoopQueue.Task() {
                @Override
                public void run() {
                    handle(context, ledgerId);
                }

                @Override
                public void discard() {
                    request.release();
                }
            });
        }
    }

    /** Cancels the long polls of a closed connection on all loops. Called on the connection's loop. */
    void abandon(Session session) {
        for (ServerLoop owner : serverLoops) {
            if (owner == session.serverLoop()) {
                owner.ledgers().abandon(session);
            } else {
                session.serverLoop().queueTo(owner).add(new CrossLoopQueue.Task() {
                    @Override
                    public void run() {
                        owner.ledgers().abandon(session);
                    }

                    @Override
                    // Nothing to release: the polls have ended with their loop.
                    public void discard() {}
                });
            }
        }
    }

    @Override
    public void present(long ledgerId, StatusCallback callback) {
        ServerLoop owner = ownerOf(ledgerId);
        owner.loop().execute(() -> owner.ledgers().ledger(ledgerId).present(callback));
    }

    @Override
    public void markDeleted(long ledgerId, StatusCallback callback) {
        ServerLoop owner = ownerOf(ledgerId);
        owner.loop().execute(() -> owner.ledgers().ledger(ledgerId).markDeleted(callback));
    }

    @Override
    public void markSurplus(long ledgerId) {
        ServerLoop owner = ownerOf(ledgerId);
        owner.loop().execute(() -> owner.ledgers().ledger(ledgerId).markSurplus());
    }

    @Override
    public void dropSurplus(long ledgerId, StatusCallback callback) {
        ServerLoop owner = ownerOf(ledgerId);
        owner.loop().execute(() -> owner.ledgers().ledger(ledgerId).dropSurplus(callback));
    }

    /** Clears the suspect flag of a ledger that turned out to be complete. Must be called on the ledger's loop. */
    void clearSuspect(long ledgerId) {
        ownerOf(ledgerId).ledgers().clearSuspect(ledgerId);
    }

    /** Marks a ledger as suspect because some of its entries are damaged on disk. May be called from any thread. */
    void markSuspect(long ledgerId) {
        ServerLoop owner = ownerOf(ledgerId);
        owner.loop().execute(() -> owner.ledgers().markSuspect(ledgerId));
    }

    ByteBufAllocator allocator() {
        return allocator;
    }

    /** Fails the adds that wait for space in the store, on every loop. Must be called before the loops end. */
    public void stop() {
        serverLoops.forEach(each -> each.loop().execute(() -> each.ledgers().stop()));
    }

    int loopCount() {
        return serverLoops.size();
    }

    /** Returns the loop that owns a ledger. */
    ServerLoop ownerOf(long ledgerId) {
        return serverLoops.get(loops.indexOf(ledgerId));
    }

    private ServerLoop serverLoop(Loop loop) {
        for (int i = 0; i < serverLoops.size(); i++) {
            if (serverLoops.get(i).loop() == loop) {
                return serverLoops.get(i);
            }
        }
        throw new BrokenInvariantException(
                "a connection was accepted on loop %s, which is not a serving loop of this bookie"
                        .formatted(loop.name()));
    }

    /** Returns the id of the request's ledger, or -1 if the request has none or several. */
    static long ledgerOf(Request request) {
        return switch (request.operation()) {
            case ADD -> request instanceof Request.Add add ? AppendHandler.ledgerOf(add) : -1;
            case READ -> request instanceof Request.Read read ? read.ledgerId() : -1;
            case BATCH_READ -> request instanceof Request.BatchRead batch ? batch.ledgerId() : -1;
            case STRIDED_READ -> request instanceof Request.StridedRead strided ? strided.ledgerId() : -1;
            case WRITE_LAC -> request instanceof Request.WriteLac write ? AppendHandler.ledgerOf(write) : -1;
            case READ_LAC -> request instanceof Request.ReadLac read ? read.ledgerId() : -1;
            case FORCE -> request instanceof Request.Force force ? force.ledgerId() : -1;
            case LIST_ENTRIES -> request instanceof Request.ListEntries list ? list.ledgerId() : -1;
            case GROUP_ADD, AUTH, BOOKIE_INFO, START_TLS, RANGE_READ, RANGE_ADD -> -1;
        };
    }

    private void handle(RequestContext context, long ledgerId) {
        Request request = context.request();
        if (request instanceof Request.Add add) {
            if (ledgerId < 0) {
                context.respondWithStatus(Status.BAD_REQUEST);
            } else {
                AppendHandler.add(context, add);
            }
        } else if (request instanceof Request.WriteLac write) {
            if (ledgerId < 0) {
                context.respondWithStatus(Status.BAD_REQUEST);
            } else {
                AppendHandler.writeLac(context, write);
            }
        } else if (request instanceof Request.Force) {
            // Like BookKeeper, force the journal for any ledger, even an unknown one.
            context.ledgers().force(context::respondWithStatus);
        } else if (request instanceof Request.BookieInfo info) {
            info(context, info);
        } else if (request instanceof Request.Auth auth) {
            context.respond(new Response.Auth(auth.tag(), Status.OK, StatusResponses.AUTH_DISABLED, new byte[0]));
        } else if (request instanceof Request.StartTls) {
            // This bookie has TLS disabled.
            context.respondWithStatus(Status.BAD_REQUEST);
        } else if (request instanceof Request.Refused refused) {
            context.respondWithStatus(refused.status());
        } else if (ledgerId < 0) {
            context.respondWithStatus(
                    request instanceof Request.ReadLac ? Status.NO_SUCH_ENTRY : Status.NO_SUCH_LEDGER);
        } else {
            handleRead(context, request);
        }
    }

    private void handleRead(RequestContext context, Request request) {
        if (request instanceof Request.Read read) {
            reads.read(context, read);
        } else if (request instanceof Request.BatchRead batch) {
            reads.batch(context, batch);
        } else if (request instanceof Request.StridedRead strided) {
            reads.strided(context, strided);
        } else if (request instanceof Request.ReadLac read) {
            reads.readLac(context, read);
        } else if (request instanceof Request.ListEntries list) {
            reads.list(context, list);
        } else {
            context.respondWithStatus(Status.BAD_REQUEST);
        }
    }

    private void info(RequestContext context, Request.BookieInfo info) {
        boolean total = (info.requested() & Request.BookieInfo.TOTAL) != 0;
        boolean free = (info.requested() & Request.BookieInfo.FREE) != 0;
        if (!info.streams().isEmpty()) {
            boolean valid = info.requested() == 0
                    && info.streams().size() <= StreamEpochs.STREAMS_MAX
                    && !info.joinedWithin().isNegative();
            context.respond(
                    valid
                            ? new Response.BookieInfo(
                                    info.tag(), Status.OK, -1, -1, lookup.epochs(info.streams(), info.joinedWithin()))
                            : new Response.BookieInfo(info.tag(), Status.BAD_REQUEST, -1, -1));
            return;
        }
        if (!total && !free) {
            context.respond(new Response.BookieInfo(info.tag(), Status.OK, -1, -1));
            return;
        }
        Loop loop = context.owner().loop();
        Futures.whenDone(
                space.space(loop),
                loop,
                (diskSpace, failure) -> respondWithInfo(context, info, diskSpace, total, free));
    }

    private static void respondWithInfo(
            RequestContext context,
            Request.BookieInfo info,
            Disk.@Nullable Space diskSpace,
            boolean total,
            boolean free) {
        if (diskSpace == null) {
            context.respondWithStatus(Status.IO_ERROR);
        } else {
            context.respond(new Response.BookieInfo(
                    info.tag(), Status.OK, total ? diskSpace.total() : -1, free ? diskSpace.usable() : -1));
        }
    }

    /** Returns the bytes in flight on a loop, for tests. Must be called on that loop. */
    long bytesInFlight(Loop loop) {
        return serverLoop(loop).bytes();
    }
}
