package io.daybook.ledger.write;

import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Blocking;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.HandOver;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Threads;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.metadata.NewLedger;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.session.AddBatcher;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.ClientPromise;
import io.daybook.ledger.session.DecisionTrace;
import io.daybook.ledger.session.LacAnnouncer;
import io.daybook.ledger.session.ReachabilityCheck;
import io.daybook.ledger.transport.UnreachableException;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The implementation of {@link LedgerWriter}. It drives an {@link AppendProtocol}, and turns the protocol's effects
 * into bookie requests, metadata writes and timers.
 *
 * <p>An append passes through {@link #append}, {@link #push} (which encodes it with the next entry id) and
 * {@link #send} (which adds it to a bookie's batch). Responses return through {@link #onAdds} and
 * {@link #acknowledged}.
 *
 * <p><b>Threads.</b> The state is confined to {@link #loop()}, where promises also complete. Appends from other threads
 * are queued in a {@link HandOver}, which wakes the loop once for many appends.
 *
 * <p><b>Buffers.</b> A payload is encoded once, and each bookie of the write set gets a view of the same bytes (R40).
 */
public class QuorumWriter implements LedgerWriter, AddBatcher.Sender, AppendEffects<Promise<Long>>, ClientLoop.Handle {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumWriter.class);
    private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(1);
    private static final int LOOKUP_WAITS_MAX = 8;

    final LedgerId ledger;
    final ClientLoop clientLoop;
    final Loop loop;
    final byte[] masterKey;
    final Duration addTimeout;
    final EntryDigest digest;
    // Thread-safe.
    final WriterProgress progress;
    // Confined to the loop.
    final AppendProtocol<Promise<Long>> protocol;
    // Confined to the loop.
    final OversizedEntryDetector oversizedEntries;

    // Carries appends from other threads to the loop.
    private final HandOver<QueuedAppend> handOver;
    // The fields from here on are confined to the loop, unless they are volatile or set before publication.
    private final AddBatcher batcher;
    // The batch that was last used for each slot. The slot's bookie may have changed since.
    private final AddBatcher.@Nullable BookieBatch[] batches;
    private final LacBroadcast lacBroadcast;
    private final LacAnnouncer announcer;
    private final HintRecorder hints;
    private final MissingCopyWatch missingCopies;
    // Whether a bookie's data loss was reported while no metadata write was in flight, so before the next fragment.
    private boolean lossPrecedesWrite;
    private final MetadataUpdater metadataUpdater;
    private final MemberWatch members;
    private final DecisionTrace trace;
    private final Promise<LedgerMetadata> closed;
    private final Promise<@Nullable LedgerException> ended;
    private final Promise<Void> rollAdvised;
    private final Promise<Void> copiesSettled;

    // Null unless the writer is in ordered mode. Set before the writer is published.
    private @Nullable BackPressure backPressure;
    // Set before the writer is published.
    private boolean stopOnRefusal;
    // Whether an add has ever failed without a response. Until then, no entry can be suspected of being oversized.
    private boolean anyAddFailed;
    private boolean outlastsOutages;
    private int lookupWaits;
    // The first refusal, if stopOnRefusal is set.
    private volatile @Nullable LedgerException stoppedBy;
    private volatile LedgerMetadata metadata;
    // Set when the window fills up, and cleared when an eighth of it is free again.
    private volatile boolean full;
    // The payload size of the last append that was refused.
    private volatile int refusedBytes;
    private volatile @Nullable Runnable onWritable;

    QuorumWriter(NewLedger created, ClientLoop clientLoop) {
        LedgerMetadata current = created.record().value();
        this.ledger = created.id();
        this.clientLoop = clientLoop;
        IsolatedLoop isolated = new IsolatedLoop(clientLoop.loop());
        this.loop = isolated;
        this.masterKey = LedgerKeys.masterKey(current.password());
        this.addTimeout = clientLoop.config().addTimeout();
        this.digest = EntryDigest.of(current.digestType(), current.password());
        this.progress = new WriterProgress(
                clientLoop.config().windowEntries(),
                clientLoop.config().windowSize().bytes());
        this.batcher = clientLoop.batcher();
        this.batches =
                new AddBatcher.@Nullable BookieBatch[current.replication().ensemble()];
        this.trace = new DecisionTrace(ledger);
        this.metadata = current;
        this.protocol = new AppendProtocol<>(
                ledger,
                current,
                created.record().version(),
                clientLoop.config().ensembleChangesMax(),
                clientLoop.config().bookieBudget().bytes(),
                this,
                trace);
        this.oversizedEntries = new OversizedEntryDetector(
                ledger,
                protocol,
                clientLoop.entryLimit(),
                step -> loop.schedule(OversizedEntryDetector.RESEND_DELAY.toNanos(), () -> event(step)));
        this.lacBroadcast = new LacBroadcast(
                ledger, protocol, digest, masterKey, clientLoop, bookiesNeeded(this.metadata.replication()));
        this.announcer = new LacAnnouncer(loop, clientLoop.lacRateLimiter(), lacBroadcast::send);
        this.hints = new HintRecorder(ledger, clientLoop.metadata().hints(), loop, clientLoop::closed);
        this.metadataUpdater = new MetadataUpdater(created, protocol, clientLoop, this::event);
        this.missingCopies = new MissingCopyWatch(loop, protocol, hints, this::event);
        this.members = new MemberWatch(loop, protocol, clientLoop::membership, new MemberEvents());
        this.closed = ClientPromise.of(loop);
        this.ended = ClientPromise.of(loop);
        this.rollAdvised = ClientPromise.of(loop);
        this.copiesSettled = ClientPromise.of(loop);
        ended.thenRun(() -> rollAdvised.completeExceptionally(new LedgerException.HandleClosed(
                Outcome.NOT_APPLIED, "the writer of ledger %s has ended".formatted(ledger))));
        this.handOver = new HandOver<>(loop);
        isolated.onFailure(this::onBroken);
    }

    /** Opens the writer of a newly created ledger. Must be called on the loop of {@code clientLoop}. */
    public static LedgerWriter open(NewLedger created, LedgerOptions options, ClientLoop clientLoop) {
        QuorumWriter writer = options.deferredSync()
                ? new DeferredSyncWriter(created, clientLoop)
                : new QuorumWriter(created, clientLoop);
        writer.stopOnRefusal = options.stopOnRefusal() || options.ordered();
        if (options.ordered()) {
            writer.backPressure = new BackPressure(writer.progress);
            writer.ended.thenRun(writer::admitBlocked);
        }
        clientLoop.register(writer);
        writer.members.check();
        return options.explicitIds() ? new ExplicitIdWriter(writer, clientLoop.config()) : writer;
    }

    @Override
    public LedgerId ledger() {
        return ledger;
    }

    @Override
    public LedgerMetadata metadata() {
        return metadata;
    }

    @Override
    public Loop loop() {
        return clientLoop.loop();
    }

    // ---- appending

    @Override
    public CompletableFuture<Long> append(ByteBuf payload) {
        int bytes = payload.readableBytes();
        LedgerException refusal = refusal(payload, bytes);
        if (refusal != null) {
            payload.release();
            return CompletableFuture.failedFuture(refusal);
        }
        if (loop.inLoop()) {
            // Appends that other threads queued earlier must get the lower ids.
            drainQueued();
            if (!progress.admits(bytes)) {
                payload.release();
                return CompletableFuture.failedFuture(windowFull(bytes));
            }
            Promise<Long> promise = ClientPromise.of(loop);
            push(payload, bytes, promise);
            afterEvent();
            return promise;
        }
        if (!progress.reserve(bytes)) {
            refusal = awaitSpace(bytes);
            if (refusal != null) {
                payload.release();
                return CompletableFuture.failedFuture(refusal);
            }
        }
        Promise<Long> promise = ClientPromise.of(loop);
        if (handOver.put(new QueuedAppend(payload, bytes, promise)) && !tryExecute(this::onAppendsQueued)) {
            failQueued();
        }
        return promise;
    }

    /** Returns why a payload cannot be appended even if the window has space, or null if it can. Thread-safe. */
    @Nullable
    LedgerException refusal(ByteBuf payload, int bytes) {
        if (payload.refCnt() == 0) {
            throw new IllegalArgumentException(
                    "the payload for ledger %s was already released; append takes ownership of the buffer, so do not release it"
                            .formatted(ledger));
        }
        LedgerException stopped = stopped();
        if (stopped != null) {
            return stopped;
        }
        return bytes > clientLoop.entryLimit().payloadBytesMax()
                ? recordRefusal(clientLoop.entryLimit().refusal(bytes, ledger))
                : null;
    }

    /** Returns the failure for an append that follows a refused one, or null if the writer has not stopped. */
    private @Nullable LedgerException stopped() {
        LedgerException first = stoppedBy;
        return first == null
                ? null
                : new LedgerException.HandleClosed(
                        Outcome.NOT_APPLIED,
                        "cannot append to ledger %s: the writer has stopped because an earlier append was refused (%s); close it, and resume with that append in a new ledger"
                                .formatted(ledger, first.getMessage()));
    }

    /**
     * Handles an append from another thread that found the window full. In ordered mode, blocks until the loop has
     * reserved space for the append, unless the calling thread is an I/O thread.
     *
     * @return null if the space is reserved, otherwise the failure of the append
     */
    private @Nullable LedgerException awaitSpace(int bytes) {
        BackPressure blocked = backPressure;
        if (blocked == null || Threads.onIoThread()) {
            return windowFull(bytes);
        }
        Promise<Void> reserved = ClientPromise.of(loop);
        boolean queued = tryExecute(() -> {
            blocked.add(bytes, reserved);
            full = true;
            afterEvent();
        });
        if (!queued) {
            return loopStoppedFailure(Outcome.NOT_APPLIED);
        }
        try {
            Blocking.await(
                    reserved,
                    interrupt -> new LedgerException.Interrupted(
                            Outcome.NOT_APPLIED,
                            "cannot append to ledger %s: the thread was interrupted while waiting for space in the window"
                                    .formatted(ledger),
                            interrupt));
        } catch (LedgerException.Interrupted interrupted) {
            return recordRefusal(interrupted);
        } catch (LedgerException closedOrFailed) {
            // A loop that ends fails its promises with outcome UNKNOWN, but this entry was never sent.
            return closedOrFailed.outcome() == Outcome.NOT_APPLIED
                    ? closedOrFailed
                    : loopStoppedFailure(Outcome.NOT_APPLIED);
        }
        // Another thread's append may have stopped the writer in the meantime.
        LedgerException stopped = stopped();
        if (stopped != null) {
            progress.release(bytes);
            tryExecute(this::afterEvent);
        }
        return stopped;
    }

    /** Wakes the blocked appends that now fit or can no longer succeed. Returns whether none remains blocked. */
    private boolean admitBlocked() {
        BackPressure blocked = backPressure;
        if (blocked == null || blocked.isEmpty()) {
            return true;
        }
        if (protocol.accepts()) {
            blocked.admit();
        } else {
            blocked.failAll(closedFailure());
        }
        return blocked.isEmpty();
    }

    private LedgerException recordRefusal(LedgerException refused) {
        if (stopOnRefusal && stoppedBy == null) {
            stoppedBy = refused;
        }
        return refused;
    }

    /**
     * Returns the failure for an append of {@code bytes} that found the window full. {@link #writable} stays false
     * until an append of that size fits. May be called from any thread.
     */
    LedgerException windowFull(int bytes) {
        refusedBytes = bytes;
        full = true;
        LedgerException refused = new LedgerException.WindowFull(
                "the window of ledger %s is full (%s); append again when it is writable".formatted(ledger, progress));
        tryExecute(() -> {
            clientLoop.metrics().appendFailures.count(refused);
            // The window may have drained already, in which case no other event would call the onWritable listener.
            afterEvent();
        });
        return recordRefusal(refused);
    }

    private void onAppendsQueued() {
        drainQueued();
        afterEvent();
    }

    void drainQueued() {
        if (!hasQueued()) {
            return;
        }
        for (HandOver.Link<QueuedAppend> link = handOver.takeAll(); link != null; link = link.next()) {
            QueuedAppend queued = link.item();
            push(queued.payload(), queued.bytes(), queued.promise());
            publishIds();
            progress.dequeued(queued.bytes(), protocol.pendingEntries(), protocol.pendingBytes());
        }
    }

    private void failQueued() {
        for (HandOver.Link<QueuedAppend> link = handOver.takeAll(); link != null; link = link.next()) {
            link.item().payload().release();
            progress.release(link.item().bytes());
            link.item().promise().obtrudeException(loopStoppedFailure(Outcome.NOT_APPLIED));
        }
    }

    /**
     * Assigns the next id to an entry and sends it, without checking the window. Takes ownership of {@code payload}.
     * The caller must call {@link #afterEvent} afterwards.
     */
    void push(ByteBuf payload, int bytes, Promise<Long> promise) {
        if (!protocol.accepts()) {
            payload.release();
            failed(promise, closedFailure());
            return;
        }
        progress.onSubmitted(promise, bytes, clientLoop);
        try {
            ByteBuf body = pack(protocol.nextEntry(), protocol.lastAddConfirmed(), protocol.length() + bytes, payload);
            protocol.append(body, bytes, promise);
        } catch (RuntimeException broken) {
            onBroken(broken);
            // This has no effect if the entry was already pending and has failed with the others.
            promise.completeExceptionally(closedFailure());
        }
    }

    private LedgerException closedFailure() {
        WriterFailure failure = protocol.failure();
        return failure != null
                ? failure.with(Outcome.NOT_APPLIED)
                : new LedgerException.HandleClosed(
                        Outcome.NOT_APPLIED, "ledger %s is closed for appends; create a new one".formatted(ledger));
    }

    /**
     * Encodes an entry with its header and digest. Takes ownership of {@code payload}, even on failure; the caller owns
     * the result.
     */
    ByteBuf pack(long entry, long lastAddConfirmed, long length, ByteBuf payload) {
        long queuedBytes = progress.queuedBytes() + progress.queued() * (EntryGroup.LENGTH_SIZE + digest.overhead());
        return batcher.pack(digest, ledger.value(), entry, lastAddConfirmed, length, payload, queuedBytes);
    }

    @Override
    public void send(BookieId bookie, int slot, int generation, long entry, ByteBuf body) {
        AddBatcher.BookieBatch batch = batches[slot];
        if (batch == null || !batch.bookie().equals(bookie)) {
            batch = batcher.to(bookie);
            batches[slot] = batch;
        }
        batch.add(this, slot, generation, entry, masterKey, body);
    }

    /**
     * {@inheritDoc}
     *
     * <p>A writer's state is spread over about twenty objects. With hundreds of writers on a loop, these objects drop
     * out of the CPU cache between two responses. Most acks need few of them, so the rest are loaded only for an ack
     * that confirms the entry, after which the application often appends again.
     */
    @Override
    public long prefetch(long entry) {
        long members = protocol.ensemble().size();
        if (!protocol.lacksOneAck(entry)) {
            return members;
        }
        return members
                + protocol.prefetch(entry)
                + progress.confirmed()
                + progress.queued()
                + announcer.announced()
                + batches.length
                + masterKey.length
                + ledger.value()
                + digest.overhead()
                + (loop.inLoop() ? 1 : 0);
    }

    @Override
    public void onAdds(
            BookieId bookie,
            int slot,
            int generation,
            long[] entries,
            int from,
            int to,
            Status status,
            @Nullable UnreachableException failure) {
        // Check.state is not used here, because its varargs would allocate an array per response.
        if (!clientLoop.loop().inLoop()) {
            onBroken(new BrokenInvariantException("a response arrived on a loop other than the writer's"));
        } else if (failure == null && !(anyAddFailed && oversizedEntries.isProbing())) {
            long confirmed = protocol.lastAddConfirmed();
            if (status == Status.OK && entries[from] > confirmed) {
                progress.onBookieAck(entries[from], clientLoop);
            }
            try {
                protocol.onAddReplies(bookie, slot, generation, entries, from, to, status, null);
            } catch (RuntimeException broken) {
                onBroken(broken);
            }
            // Most acks confirm no entry, and then change nothing that other threads or readers can see.
            if (status != Status.OK
                    || protocol.lastAddConfirmed() != confirmed
                    || protocol.mode() != AppendProtocol.Mode.RUN) {
                afterEvent();
            }
        } else {
            anyAddFailed = true;
            // A large entry is always sent alone, so a result for several entries is never about an oversized one.
            long entry = to - from == 1 ? entries[from] : -1;
            String requestError = failure == null ? null : failure.getMessage();
            Runnable report =
                    () -> protocol.onAddReplies(bookie, slot, generation, entries, from, to, status, requestError);
            event(() -> oversizedEntries.onAddResult(bookie, slot, generation, entry, failure, report));
        }
    }

    @Override
    public void acknowledged(Promise<Long> waiter, long entry) {
        // Publish the LAC before the callbacks run.
        progress.confirmed(entry);
        if (progress.shared() || !progress.hasHeadroom()) {
            // A callback may append immediately, so it must see the freed space. With ample space and no other
            // appending thread, the update at the end of the event suffices.
            progress.inFlight(protocol.pendingEntries(), protocol.pendingBytes());
        }
        progress.acknowledged(waiter, entry, clientLoop);
        waiter.complete(entry);
    }

    @Override
    public void failed(Promise<Long> waiter, LedgerException why) {
        clientLoop.metrics().appendFailures.count(why);
        waiter.completeExceptionally(why);
    }

    @Override
    public void onUnsent(RuntimeException broken) {
        onBroken(broken);
        // Adds that were never sent will get no response.
        protocol.markInFlightCopiesMissing();
        afterEvent();
    }

    // ---- progress

    @Override
    public long lastAddConfirmed() {
        return loop.inLoop() ? protocol.lastAddConfirmed() : progress.confirmed();
    }

    @Override
    public long lastAddPushed() {
        return (loop.inLoop() ? protocol.nextEntry() - 1 : progress.pushed()) + progress.queued();
    }

    @Override
    public long length() {
        return loop.inLoop() ? protocol.length() : progress.length();
    }

    @Override
    public boolean writable() {
        return !full && !progress.full();
    }

    @Override
    public void onWritable(@Nullable Runnable listener) {
        onWritable = listener;
    }

    @Override
    public void advanceLastAddConfirmed() {
        tryExecute(announcer::announceNow);
    }

    @Override
    public CompletableFuture<String> decisions() {
        return onLoop(trace::toString);
    }

    @Override
    public CompletableFuture<List<RepairHint>> repairHints() {
        return onLoop(protocol::repairHints);
    }

    @Override
    public CompletableFuture<Boolean> hasLaggingBookie() {
        return onLoop(protocol::hasLaggingBookie);
    }

    @Override
    public CompletableFuture<Boolean> hasAddsInFlight() {
        return onLoop(() -> protocol.ensemble().members().stream().anyMatch(protocol::awaitsResponse));
    }

    @Override
    public CompletableFuture<List<RepairHint>> finalRepairHints() {
        return copiesSettled.thenCompose(settled -> repairHints());
    }

    @Override
    public CompletableFuture<Boolean> canAppend() {
        return onLoop(this::checkMembers).thenCompose(result -> result);
    }

    private Promise<Boolean> checkMembers() {
        Promise<Boolean> result = ClientPromise.of(loop);
        boolean lookedUp = lacBroadcast.isAccepted();
        if (!isMetadataSuspended() && (lookedUp || !protocol.accepts())) {
            result.complete(true);
        } else if (!isMetadataSuspended()) {
            Async.withTimeout(loop, LOOKUP_TIMEOUT, "waiting for the bookies", lacBroadcast.resend())
                    .recoverWith(TimeoutException.class, slow -> canReplaceMembers())
                    .onComplete(result::complete, result::completeExceptionally);
        } else if (lookedUp && protocol.accepts()) {
            return membersRespond();
        } else {
            result.complete(false);
        }
        return result;
    }

    /**
     * Decides {@link #canAppend} when too few bookies have loaded the ledger's metadata in time. If they respond to
     * other requests, they may be cut off from the metadata store, and replacements might be too. Their registrations
     * would then soon expire, so the first {@code LOOKUP_WAITS_MAX} such checks give false. Otherwise the bookies are
     * faulty, an append would replace them, and the result is whether enough bookies are writable.
     */
    private Promise<Boolean> canReplaceMembers() {
        return membersRespond()
                .thenCompose(respond -> respond && ++lookupWaits <= LOOKUP_WAITS_MAX
                        ? loop.completed(false)
                        : clientLoop
                                .metadata()
                                .readLinearizable(ledger, loop)
                                .thenApply(found ->
                                        clientLoop.membership().writable().size()
                                                >= bookiesNeeded(metadata.replication())));
    }

    private Promise<Boolean> membersRespond() {
        Promise<Boolean> result = ClientPromise.of(loop);
        new ReachabilityCheck(clientLoop, result)
                .start(metadata.lastFragment().bookies(), bookiesNeeded(metadata.replication()));
        return result;
    }

    /** Returns how many bookies of an ensemble give every entry an ack quorum. */
    private static int bookiesNeeded(Replication replication) {
        return replication.ensemble() - replication.writeQuorum() + replication.ackQuorum();
    }

    private <T> CompletableFuture<T> onLoop(Supplier<T> query) {
        Promise<T> result = ClientPromise.of(loop);
        if (loop.inLoop()) {
            result.complete(query.get());
        } else if (!tryExecute(() -> result.complete(query.get()))) {
            return CompletableFuture.failedFuture(loopStoppedFailure(Outcome.NOT_APPLIED));
        }
        return result;
    }

    /** Runs one event of the protocol. An exception, such as a violated invariant, ends this writer. */
    final void event(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException broken) {
            onBroken(broken);
        }
        afterEvent();
    }

    void onBroken(RuntimeException broken) {
        loop.reportBug(broken);
        LOG.error("ledger={} the writer stops because of an internal error: {}", ledger, broken.getMessage(), broken);
        protocol.onBroken(broken);
    }

    /**
     * Finishes an event: publishes the writer's progress to other threads, schedules a LAC announcement for readers,
     * and notifies callers that wait for space in the window.
     */
    void afterEvent() {
        progress.inFlight(protocol.pendingEntries(), protocol.pendingBytes());
        publishIds();
        announcer.update(protocol.lastAddConfirmed(), idle());
        if (full && admitBlocked() && progress.hasHeadroom() && progress.admits(refusedBytes)) {
            full = false;
            refusedBytes = 0;
            notifyWritable();
        } else if (!full && progress.full()) {
            full = true;
        }
        if (protocol.copiesSettled()) {
            unregister();
            copiesSettled.complete(null);
        }
    }

    private void publishIds() {
        progress.confirmed(protocol.lastAddConfirmed());
        progress.pushed(protocol.nextEntry() - 1, protocol.length());
    }

    /** Returns whether no append is queued or in flight. */
    boolean idle() {
        return protocol.idle() && !hasQueued();
    }

    /** Returns whether other threads have queued appends. Testing shared() first can save two cache misses. */
    private boolean hasQueued() {
        return progress.shared() && !handOver.isEmpty();
    }

    /** Calls the onWritable listener. A failure is only logged, so that it cannot disrupt the loop's other writers. */
    private void notifyWritable() {
        Runnable listener = onWritable;
        if (listener != null) {
            try {
                listener.run();
            } catch (RuntimeException | Error failed) {
                loop.reportBug(failed);
                LOG.error("ledger={} the onWritable listener failed", ledger, failed);
            }
        }
    }

    // ---- bookie failures and metadata

    /** Handles a change of the registered bookies. */
    @Override
    public void onMembership() {
        members.check();
        event(protocol::onBookiesReturned);
    }

    @Override
    public void onMetadataSuspended() {
        event(protocol::onMembersRetry);
    }

    void onMemberGone(BookieId gone) {
        protocol.onMemberGone(gone);
    }

    @Override
    public Choice pick(List<BookieId> ensemble, List<Integer> slots) {
        return clientLoop.replacements(metadata.replication(), ensemble, slots);
    }

    @Override
    public Choice pickQuarantined(List<BookieId> ensemble, List<Integer> slots) {
        boolean afterOutage = metadataUpdater.hadRecentOutage();
        return clientLoop.replacements(
                metadata.replication(),
                ensemble,
                slots,
                bookie -> members.mayHaveRecovered(bookie) || (afterOutage && members.isDueAsReplacement(bookie)));
    }

    @Override
    public boolean mayHaveRecovered(BookieId bookie) {
        return members.mayHaveRecovered(bookie);
    }

    @Override
    public boolean appearsAlive(BookieId bookie) {
        return clientLoop.membership().find(bookie) != null && !clientLoop.isSilent(bookie);
    }

    @Override
    public void identify(BiConsumer<Long, Long> consumer) {
        consumer.accept(ledger.value(), metadata.creationToken());
    }

    @Override
    public boolean isMetadataSuspended() {
        return clientLoop.isMetadataSuspended();
    }

    @Override
    public long outstandingBytes(BookieId bookie) {
        return clientLoop.bookies().outstandingBytes(bookie);
    }

    @Override
    public long ownOutstandingBytes(BookieId bookie) {
        return protocol.window.inFlightBytes(protocol.ensemble().members().indexOf(bookie));
    }

    @Override
    public boolean hasReturned(BookieId bookie) {
        boolean eligible = clientLoop.candidates().writable().contains(bookie)
                && !clientLoop.quarantine().contains(bookie)
                && !isCatchingUp(bookie);
        return members.returned(bookie) || eligible;
    }

    /**
     * Returns whether a failed bookie is still working through old adds (R46f). A backlog that consists only of the
     * current adds of other ledgers does not count, because it can last as long as their load.
     */
    private boolean isCatchingUp(BookieId bookie) {
        return protocol.hasBacklog(bookie)
                && (protocol.awaitsResponse(bookie) || clientLoop.bookies().hasTimedOutAdds(bookie));
    }

    @Override
    public void addRefused() {
        missingCopies.onRefused();
    }

    @Override
    public void bookieFailed(BookieId bookie, String why) {
        if (!members.isRetrying() || members.mayHaveRecovered(bookie)) {
            LOG.warn("ledger={} bookie={} failed and will be replaced if there is a spare: {}", ledger, bookie, why);
        }
        clientLoop.quarantine().add(bookie, why);
        members.onFailed(bookie);
        missingCopies.start();
    }

    @Override
    public void retrySlot(int slot, int generation, long backoffNanos) {
        loop.schedule(backoffNanos, () -> event(() -> protocol.onSlotRetry(slot, generation)));
    }

    @Override
    public void retryMembers() {
        members.scheduleRetry(() -> event(protocol::onMembersRetry));
    }

    @Override
    public void outlastOutages() {
        outlastsOutages = true;
    }

    @Override
    public boolean mayAwaitMembers() {
        boolean timeLeft = !members.hasRetriedFor(clientLoop.config().quarantine());
        return isMetadataSuspended()
                ? timeLeft || outlastsOutages
                : metadataUpdater.hadRecentOutage() || (timeLeft && metadataUpdater.checkForOutage());
    }

    @Override
    public void retryChange(long backoffNanos) {
        metadataUpdater.retryChange(backoffNanos);
    }

    @Override
    public void compareAndSet(LedgerMetadata next, int version) {
        metadataUpdater.compareAndSet(next, version);
    }

    @Override
    public void ensembleChanged(LedgerMetadata next) {
        metadata = next;
        Fragment last = next.lastFragment();
        missingCopies.onNewFragment(last);
        LOG.info("ledger={} continues from entry {} on {}", ledger, last.firstEntry(), last.bookies());
        if (idle() && (protocol.lastAddConfirmed() >= 0 || lacBroadcast.wasSent())) {
            // Readers ask the last fragment's bookies for the LAC. The writer is idle, so no entry would carry the LAC
            // to the new bookies.
            lacBroadcast.send(protocol.lastAddConfirmed());
        }
        // Forget the reported data losses only if they cannot affect the new fragment. Entries can be confirmed while
        // the fragment's metadata is being written, so a loss during that write may include them.
        if (protocol.lastFragmentEmpty() || lossPrecedesWrite) {
            resetIncarnations();
        } else {
            members.check();
        }
    }

    private void resetIncarnations() {
        lossPrecedesWrite = false;
        if (members.resetIncarnations()) {
            tryExecute(() -> rollAdvised.complete(null));
        }
    }

    @Override
    public CompletableFuture<Void> rollAdvised() {
        return rollAdvised.copy();
    }

    // ---- closing

    @Override
    public CompletableFuture<LedgerMetadata> close() {
        return close(false);
    }

    @Override
    public CompletableFuture<LedgerMetadata> closeNow() {
        return close(true);
    }

    private CompletableFuture<LedgerMetadata> close(boolean immediately) {
        boolean submitted = tryExecute(() -> {
            drainQueued();
            // If the writer has already ended, this does nothing and the closed promise holds the result.
            event(() -> closeLedger(immediately));
        });
        if (!submitted) {
            return CompletableFuture.failedFuture(loopStoppedFailure(Outcome.NOT_APPLIED));
        }
        // Each caller gets its own promise, so that cancelling it affects no other caller.
        Promise<LedgerMetadata> result = ClientPromise.of(loop);
        result.follow(closed);
        return result;
    }

    /** Closes the ledger, either immediately or once no entry is in flight. */
    void closeLedger(boolean immediately) {
        if (immediately) {
            protocol.closeNow();
        } else {
            protocol.close();
        }
    }

    @Override
    public void abandon() {
        tryExecute(() -> abandon(
                "the writer of ledger %s was abandoned; recover the ledger to find its last entry".formatted(ledger)));
    }

    private void abandon(String why) {
        drainQueued();
        event(() -> protocol.abandon(why));
    }

    @Override
    public void onClientClosed() {
        abandon("the client was closed; recover ledger %s to find its last entry".formatted(ledger));
    }

    @Override
    public void closed(LedgerMetadata current) {
        metadata = current;
        announcer.stop();
        // The ledger is closed, so the close succeeds even if the repair hints cannot be stored in time.
        Loop.Timer timeout = loop.schedule(addTimeout.toNanos(), () -> onClosed(current));
        Futures.whenDone(hints.record(protocol.repairHints()), loop, (stored, unused) -> {
            timeout.cancel();
            onClosed(current);
        });
    }

    private void onClosed(LedgerMetadata current) {
        closed.complete(current);
        ended.complete(null);
        if (trace.decisions().size() > 1) {
            // The trace is worth storing only if it has more than the close itself.
            clientLoop.traces().store(trace, "writer");
        }
    }

    @Override
    public void ended(WriterFailure why) {
        metadata = protocol.metadata();
        announcer.stop();
        LedgerException failure = why.with(Outcome.UNKNOWN);
        closed.completeExceptionally(why.forClose());
        ended.complete(failure instanceof LedgerException.HandleClosed ? null : failure);
        if (!(failure instanceof LedgerException.HandleClosed) && !(failure instanceof LedgerException.NoSuchLedger)) {
            clientLoop.traces().store(trace, "writer");
        }
    }

    @Override
    public CompletableFuture<@Nullable LedgerException> ended() {
        // Return a copy, so that cancelling it affects no other caller.
        return ended.copy();
    }

    /**
     * Stores the final repair hints and unregisters from the client. Called when the writer has ended and each add of a
     * confirmed entry has either succeeded or been recorded as missing.
     */
    private void unregister() {
        Futures.whenDone(hints.record(protocol.repairHints()), loop, (stored, unused) -> clientLoop.unregister(this));
    }

    LedgerException loopStoppedFailure(Outcome outcome) {
        return new LedgerException.HandleClosed(
                outcome,
                "ledger %s: the client was closed, and its loop %s has stopped".formatted(ledger, loop.name()));
    }

    /** Submits {@code task} to the loop. Returns false if the loop has stopped. */
    final boolean tryExecute(Runnable task) {
        try {
            loop.execute(task);
            return true;
        } catch (RejectedExecutionException loopClosed) {
            // The caller reports the failure.
            return false;
        }
    }

    /** Turns the reports of {@link MemberWatch} into events of the protocol. */
    private final class MemberEvents implements MemberWatch.Listener {
        @Override
        public void onMemberGone(BookieId member) {
            event(() -> QuorumWriter.this.onMemberGone(member));
        }

        @Override
        public void onMemberReadOnly(BookieId member) {
            event(() -> protocol.onMemberRefusing(member, "is read-only"));
        }

        @Override
        public void onMemberLostData(BookieId member) {
            event(() -> {
                lossPrecedesWrite |= protocol.mode() == AppendProtocol.Mode.RUN && !protocol.isSealing();
                protocol.onMemberRefusing(member, "has lost data");
                // This has no effect if the member is already being replaced, because the replacement seals the
                // fragment too.
                protocol.sealFragment();
                if (protocol.mode() == AppendProtocol.Mode.RUN && protocol.lastFragmentEmpty()) {
                    resetIncarnations();
                }
            });
        }
    }

    /** An append that is queued for the loop. It owns {@code payload}. */
    private record QueuedAppend(ByteBuf payload, int bytes, Promise<Long> promise) {}
}
