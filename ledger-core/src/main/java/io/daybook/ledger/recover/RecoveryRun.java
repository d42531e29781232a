package io.daybook.ledger.recover;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Password;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.DigestMismatchException;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.metadata.CasOutcome;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.DecisionTrace;
import io.daybook.ledger.session.MetadataFailures;
import io.daybook.ledger.transport.Bookies;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one {@link LedgerRecovery}, and turns its effects into bookie requests, metadata writes and timers. An instance
 * lives from {@link #start} until its promise completes.
 *
 * <p>Thread safety: confined to one loop.
 */
public final class RecoveryRun implements LedgerRecovery.Effects, ClientLoop.Handle {
    private static final Logger LOG = LoggerFactory.getLogger(RecoveryRun.class);

    private final LedgerId ledger;
    private final long connection;
    private final ClientLoop clientLoop;
    private final Loop loop;
    private final Bookies bookies;
    private final EntryDigest digest;
    private final byte[] masterKey;
    private final Duration readTimeout;
    private final Duration addTimeout;
    private final DecisionTrace trace;
    private final LedgerRecovery recovery;
    // The journal syncs requested from Apache BookKeeper bookies, one per connection; see confirmAbsenceWithForce.
    private final Map<BookieSession, Promise<Response.Force>> forceRequests = new LinkedHashMap<>();
    private final Set<BookieId> failedBookies = new TreeSet<>();
    private final Promise<Recovered> result;
    private final long startedNanos;
    // Whether to use batch reads. Set to false if a batch read gets no response and no earlier batch read has had one.
    private boolean useBatchReads;
    private boolean batchReadSupported;

    private RecoveryRun(
            LedgerId ledger, LedgerMetadata metadata, long connection, Password password, ClientLoop clientLoop) {
        this.ledger = ledger;
        this.connection = connection;
        this.clientLoop = clientLoop;
        this.loop = clientLoop.loop();
        this.bookies = clientLoop.bookies();
        this.digest = EntryDigest.of(metadata.digestType(), password);
        this.masterKey = LedgerKeys.masterKey(password);
        this.readTimeout = clientLoop.config().readTimeout();
        this.addTimeout = clientLoop.config().addTimeout();
        this.trace = new DecisionTrace(ledger);
        this.recovery = new LedgerRecovery(ledger, clientLoop.recoveryLimits(), this, trace);
        this.result = loop.promise();
        this.startedNanos = loop.clock().nanos();
        this.useBatchReads = clientLoop.config().usesV2();
    }

    /**
     * Recovers a ledger whose current metadata is {@code found}. The promise completes with the closed metadata. Must
     * be called on the loop of {@code clientLoop}.
     *
     * @param connection the connection id of the metadata store from before {@code found} was read
     */
    public static Promise<Recovered> start(
            LedgerId ledger,
            Versioned<LedgerMetadata> found,
            long connection,
            Password password,
            ClientLoop clientLoop) {
        RecoveryRun run = new RecoveryRun(ledger, found.value(), connection, password, clientLoop);
        clientLoop.register(run);
        run.event(() -> run.recovery.onMetadata(found.value(), found.version()));
        return run.result;
    }

    @Override
    public void onClientClosed() {
        event(() -> recovery.fail(new LedgerException.HandleClosed(
                Outcome.NOT_APPLIED, "the client was closed while ledger %s was being recovered".formatted(ledger))));
    }

    /** Runs one event of the state machine. An unexpected exception fails the recovery. */
    private void event(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException broken) {
            loop.reportBug(broken);
            LOG.error(
                    "ledger={} the recovery stops because of an internal error: {}",
                    ledger,
                    broken.getMessage(),
                    broken);
            recovery.fail(new LedgerException.ProtocolBroken(
                    Outcome.NOT_APPLIED,
                    "recovery of ledger %s stopped because of an internal error: %s; report this as a bug"
                            .formatted(ledger, broken.getMessage()),
                    broken));
        }
    }

    @Override
    public void compareAndSet(LedgerMetadata next, int version) {
        Futures.whenDone(
                clientLoop.metadata().compareAndSet(ledger, next, version, connection, loop),
                loop,
                (outcome, failure) -> event(() -> {
                    if (outcome instanceof CasOutcome.Applied applied) {
                        recovery.onCommitted(applied.written().version());
                    } else if (outcome instanceof CasOutcome.Conflict conflict) {
                        recovery.onConflict(
                                conflict.current().value(), conflict.current().version());
                    } else if (outcome instanceof CasOutcome.Gone) {
                        recovery.onDeleted();
                    } else {
                        recovery.fail(MetadataFailures.of(ledger, failure));
                    }
                }));
    }

    @Override
    public void fence(int attempt, BookieId bookie, int slot) {
        Request request = Request.Read.fencing(Tag.V2, ledger.value(), -1, masterKey);
        Futures.whenDone(bookies.call(bookie, request, Response.Read.class, readTimeout), loop, (response, failure) -> {
            ByteBuf copy = verified(bookie, -1, response);
            Status status = response == null ? Status.IO_ERROR : response.status();
            event(() -> recovery.onFenceReply(attempt, slot, status, copy));
        });
    }

    @Override
    public void fencingRead(int attempt, BookieId bookie, int slot, long entry) {
        Request.Read request = Request.Read.fencing(Tag.V2_HIGH, ledger.value(), entry, masterKey);
        if (clientLoop.fencesDurably(bookie)) {
            Futures.whenDone(
                    bookies.call(bookie, request, Response.Read.class, readTimeout),
                    loop,
                    (response, failure) -> onRead(attempt, bookie, slot, entry, response));
        } else {
            Futures.whenDone(
                    bookies.callTraced(bookie, request, Response.Read.class, readTimeout), loop, (traced, failure) -> {
                        if (traced != null
                                && Evidence.withoutCopy(traced.response().status()) == Evidence.NEGATIVE) {
                            confirmAbsenceWithForce(attempt, bookie, slot, entry, traced);
                        } else {
                            onRead(attempt, bookie, slot, entry, traced == null ? null : traced.response());
                        }
                    });
        }
    }

    private void onRead(int attempt, BookieId bookie, int slot, long entry, Response.@Nullable Read response) {
        ByteBuf copy = verified(bookie, entry, response);
        Status status = response == null ? Status.IO_ERROR : response.status();
        event(() -> recovery.onReadReply(attempt, slot, entry, status, copy));
    }

    @Override
    public boolean bulkRead(int attempt, BookieId bookie, int slot, long first, int count, int bytesMax, long tried) {
        if (!useBatchReads) {
            return false;
        }
        // Apache BookKeeper bookies do not support fencing in a batch read.
        boolean fencing = clientLoop.fencesDurably(bookie);
        Request request = new Request.BatchRead(
                Tag.V2_HIGH, ledger.value(), first, 0, count, bytesMax, fencing, fencing ? masterKey : null);
        Futures.whenDone(
                bookies.call(bookie, request, Response.BatchRead.class, readTimeout), loop, (response, failure) -> {
                    List<ByteBuf> copies = response == null ? List.of() : verified(bookie, first, count, response);
                    Status status = response == null ? Status.IO_ERROR : response.status();
                    if (response == null && !batchReadSupported) {
                        // A bookie that does not support batch reads closes the connection.
                        useBatchReads = false;
                    }
                    batchReadSupported |= response != null;
                    event(() -> recovery.onBulkReply(attempt, slot, first, count, tried, status, copies));
                });
        return true;
    }

    /**
     * Counts a "no such entry" response only after the bookie has synced its journal. An Apache BookKeeper bookie
     * responds before its fence is on disk, and could lose the fence in a crash (X9). A sync by a restarted process
     * would prove nothing, so the force uses the connection that carried the response. If that connection is gone or
     * the force fails, the response counts as unknown (R47).
     */
    private void confirmAbsenceWithForce(
            int attempt, BookieId bookie, int slot, long entry, Bookies.Traced<Response.Read> absence) {
        Promise<Response.Force> synced = forceRequests.computeIfAbsent(
                new BookieSession(bookie, absence.connection()),
                session -> bookies.force(bookie, ledger.value(), session.connection(), readTimeout));
        Futures.whenDone(synced, loop, (response, failure) -> {
            if (response != null && response.status() == Status.OK) {
                onRead(attempt, bookie, slot, entry, absence.response());
                return;
            }
            LOG.debug(
                    "ledger={} entry={} bookie={} lacks the entry but did not confirm its sync: {}",
                    ledger,
                    entry,
                    bookie,
                    response == null ? String.valueOf(failure) : response.status());
            forceRequests.remove(new BookieSession(bookie, absence.connection()), synced);
            absence.response().release();
            onRead(attempt, bookie, slot, entry, null);
        });
    }

    @Override
    public void lengthRead(int attempt, BookieId bookie, long entry) {
        Request request = Request.Read.plain(Tag.V2_HIGH, ledger.value(), entry);
        Futures.whenDone(bookies.call(bookie, request, Response.Read.class, readTimeout), loop, (response, failure) -> {
            ByteBuf copy = verified(bookie, entry, response);
            long length = -1;
            if (copy != null) {
                length = EntryHeader.length(copy);
                copy.release();
            }
            long found = length;
            event(() -> recovery.onLengthReply(attempt, found));
        });
    }

    @Override
    public void writeBack(int attempt, BookieId bookie, int slot, int generation, long entry, ByteBuf body) {
        Request add =
                new Request.Add(Tag.V2_HIGH, ledger.value(), entry, masterKey, body.retainedDuplicate(), true, false);
        Futures.whenDone(
                bookies.call(bookie, add, Response.Add.class, addTimeout),
                loop,
                (response, failure) -> event(() -> recovery.onWriteBackReply(
                        attempt,
                        bookie,
                        slot,
                        generation,
                        entry,
                        response == null ? Status.UNKNOWN_STATE : response.status(),
                        failure == null ? null : String.valueOf(failure.getMessage()))));
    }

    @Override
    public Choice pick(Replication replication, List<BookieId> members, List<Integer> slots) {
        return clientLoop.replacements(replication, members, slots);
    }

    @Override
    public Choice pickQuarantined(Replication replication, List<BookieId> members, List<Integer> slots) {
        return clientLoop.replacements(replication, members, slots, bookie -> !failedBookies.contains(bookie));
    }

    @Override
    public List<BookieId> writeSetAmong(Replication replication, List<BookieId> bookies) {
        return clientLoop.writeSetAmong(replication, bookies);
    }

    @Override
    public long silentNanos(BookieId bookie) {
        return bookies.silentNanos(bookie);
    }

    @Override
    public void bookieFailed(BookieId bookie, String why) {
        failedBookies.add(bookie);
        LOG.warn("ledger={} bookie={} failed during recovery: {}", ledger, bookie, why);
        clientLoop.quarantine().add(bookie, why);
    }

    @Override
    public void startTimer(int attempt, LedgerRecovery.TimerKind kind, long number, long nanos) {
        loop.schedule(nanos, () -> event(() -> recovery.onTimer(attempt, kind, number)));
    }

    @Override
    public void recovered(LedgerMetadata metadata, int version) {
        LOG.info("ledger={} entry={} is the last entry after recovery", ledger, metadata.lastEntry());
        LOG.debug("{}", trace);
        clientLoop.unregister(this);
        clientLoop.metrics().recoveries.record(loop.clock().nanos() - startedNanos);
        result.complete(new Recovered(new Versioned<>(metadata, version), trace.toString()));
        clientLoop.traces().store(trace, "recovery");
    }

    @Override
    public void failed(LedgerException why) {
        LOG.info("{}", trace);
        clientLoop.unregister(this);
        clientLoop.metrics().recoveryFailures.count(why);
        result.completeExceptionally(why);
        if (!(why instanceof LedgerException.NoSuchLedger)) {
            clientLoop.traces().store(trace, "recovery");
        }
    }

    /**
     * Returns the valid consecutive entries from {@code first}, which the caller must release. Releases the rest of the
     * response.
     */
    private List<ByteBuf> verified(BookieId bookie, long first, int count, Response.BatchRead response) {
        if (response.status() != Status.OK) {
            response.release();
            return List.of();
        }
        List<ByteBuf> copies = new ArrayList<>(response.entries().size());
        boolean contiguous = true;
        for (ByteBuf body : response.entries()) {
            ByteBuf copy = contiguous && copies.size() < count ? verified(bookie, first + copies.size(), body) : null;
            if (copy != null) {
                copies.add(copy);
            } else {
                if (!contiguous || copies.size() >= count) {
                    body.release();
                }
                contiguous = false;
            }
        }
        return copies;
    }

    /**
     * Returns the encoded entry if the response holds a valid one, which the caller must release. Otherwise releases
     * the response and returns null.
     */
    private @Nullable ByteBuf verified(BookieId bookie, long entry, Response.@Nullable Read response) {
        if (response == null) {
            return null;
        }
        ByteBuf body = response.body();
        if (body == null || response.status() != Status.OK) {
            response.release();
            return null;
        }
        return verified(bookie, entry, body);
    }

    /** Takes ownership of {@code body}, and returns a view of it if its digest is valid, otherwise null. */
    private @Nullable ByteBuf verified(BookieId bookie, long entry, ByteBuf body) {
        ByteBuf copy = body.retainedDuplicate();
        try {
            digest.unpack(ledger.value(), entry, body).close();
            return copy;
        } catch (DigestMismatchException damaged) {
            LOG.warn("ledger={} entry={} bookie={} damaged copy: {}", ledger, entry, bookie, damaged.getMessage());
            clientLoop.readMetrics().onDamaged();
            copy.release();
            return null;
        }
    }

    /**
     * A bookie and one connection to it. A client cannot see a bookie restart, but a restart always ends the
     * connection.
     */
    private record BookieSession(BookieId bookie, int connection) {}

    /**
     * The result of a recovery.
     *
     * @param metadata the metadata of the closed ledger
     * @param decisions the recovery's decisions, one per line
     */
    public record Recovered(Versioned<LedgerMetadata> metadata, String decisions) {}
}
