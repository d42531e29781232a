package io.daybook.ledger.write;

import io.daybook.base.exec.Blocking;
import io.daybook.base.exec.Threads;
import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.HandOver;
import io.daybook.base.exec.IsolatedLoop;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.RepairHint;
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
import io.daybook.ledger.transport.UnreachableException;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The writer that applications hold: drives an {@link AppendProtocol}, which decides, over bookies, metadata and timers.
 *
 * <p>An append goes through {@link #append}, {@link #push} (packed, and given its id by the protocol), {@link #send} (into the batch of each bookie),
 * and comes back by {@link #onAdds} and {@link #acknowledged}.
 *
 * <p><b>Threads.</b> All state belongs to {@link #loop()}; appends from other threads go through one {@link HandOver}, which wakes the
 * loop once for many. Promises complete on the loop.
 *
 * <p><b>Buffers.</b> A payload is packed once; each bookie of the write set gets a view of the same bytes (R40).
 */
public class QuorumWriter implements LedgerWriter, AddBatcher.Sender, AppendEffects<Promise<Long>>, ClientLoop.Handle {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumWriter.class);

    final LedgerId ledger;
    final ClientLoop home;
    final Loop loop;
    final byte[] masterKey;
    final Duration addTimeout;
    final EntryDigest digest;
    final WriterProgress progress; // any thread
    final AppendProtocol<Promise<Long>> protocol; // loop only
    final HangUps hangUps; // loop only

    private final HandOver<Handed> handOver; // any thread to the loop
    private final AddBatcher batcher; // this and below: loop only
    private final AddBatcher.@Nullable ToBookie[] batches; // by slot; the bookie there may have changed
    private final LacBroadcast toBookies;
    private final LacAnnouncer announcer;
    private final HintRecorder hints;
    private final MissingCopyWatch missingCopies;
    private final RecordChanges record;
    private final MemberWatch members;
    private final DecisionTrace trace;
    private final Promise<LedgerMetadata> closed;
    private final Promise<@Nullable LedgerException> ended;
    private final Promise<Void> rollAdvised;

    private @Nullable BackPressure backPressure; // ordered mode only
    private boolean stopOnRefusal; // set before the writer is published
    private volatile @Nullable LedgerException stoppedBy; // the first refusal, with stopOnRefusal
    private volatile LedgerMetadata metadata;
    private volatile boolean full; // until there is room for a while again
    private volatile int refusedBytes; // of the append that was refused last
    private volatile @Nullable Runnable onWritable;

    QuorumWriter(NewLedger made, ClientLoop home) {
        LedgerMetadata record = made.record().value();
        this.ledger = made.id();
        this.home = home;
        IsolatedLoop isolated = new IsolatedLoop(home.loop());
        this.loop = isolated;
        this.masterKey = LedgerKeys.masterKey(record.password());
        this.addTimeout = home.config().addTimeout();
        this.digest = EntryDigest.of(record.digestType(), record.password());
        this.progress = new WriterProgress(
                home.config().windowEntries(), home.config().windowSize().bytes());
        this.batcher = home.batcher();
        this.batches = new AddBatcher.@Nullable ToBookie[record.replication().ensemble()];
        this.trace = new DecisionTrace(ledger);
        this.metadata = record;
        this.protocol = new AppendProtocol<>(
                ledger,
                record,
                made.record().version(),
                home.config().ensembleChangesMax(),
                home.config().bookieBudget().bytes(),
                this,
                trace);
        this.hangUps = new HangUps(
                ledger, protocol, home.entryLimit(), step -> loop.schedule(HangUps.PAUSE.toNanos(), () -> event(step)));
        this.toBookies = new LacBroadcast(ledger, protocol, digest, masterKey, home);
        this.announcer = new LacAnnouncer(loop, home.lacPace(), toBookies::send);
        this.hints = new HintRecorder(ledger, home.metadata().hints(), loop, home::closed);
        this.missingCopies = new MissingCopyWatch(loop, protocol, hints, this::event);
        this.record = new RecordChanges(ledger, protocol, home, this::event);
        this.members = new MemberWatch(loop, protocol, home::membership, new MemberEvents());
        this.closed = ClientPromise.of(loop);
        this.ended = ClientPromise.of(loop);
        this.rollAdvised = ClientPromise.of(loop);
        ended.thenRun(() -> rollAdvised.completeExceptionally(new LedgerException.HandleClosed(
                Outcome.NOT_APPLIED, "the writer of ledger %s has ended".formatted(ledger))));
        this.handOver = new HandOver<>(loop);
        isolated.onFailure(this::onBroken);
    }

    /** The one writer of a ledger that was just made. On the home loop. */
    public static LedgerWriter open(NewLedger made, LedgerOptions options, ClientLoop home) {
        QuorumWriter writer =
                options.deferredSync() ? new DeferredSyncWriter(made, home) : new QuorumWriter(made, home);
        writer.stopOnRefusal = options.stopOnRefusal() || options.ordered();
        if (options.ordered()) {
            writer.backPressure = new BackPressure(writer.progress);
            writer.ended.thenRun(writer::admitBlocked);
        }
        home.opened(writer);
        writer.members.check();
        return options.explicitIds() ? new ExplicitIdWriter(writer, home.config()) : writer;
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
        return home.loop();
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
            takeHanded(); // what others handed over before comes first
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
        if (handOver.put(new Handed(payload, bytes, promise)) && !wake(this::onHanded)) {
            refuseHanded();
        }
        return promise;
    }

    /** Why a payload can never be appended; null if it can. Any thread. */
    @Nullable
    LedgerException refusal(ByteBuf payload, int bytes) {
        if (payload.refCnt() == 0) {
            throw new IllegalArgumentException(
                    "the payload for ledger %s was released before it was appended; an append takes it over"
                            .formatted(ledger));
        }
        LedgerException stopped = stopped();
        if (stopped != null) {
            return stopped;
        }
        return bytes > home.entryLimit().payloadBytesMax()
                ? noteRefusal(home.entryLimit().refusal(bytes, ledger))
                : null;
    }

    /** Returns the failure for an append that follows a refused one, or null if the writer has not stopped. */
    private @Nullable LedgerException stopped() {
        LedgerException first = stoppedBy;
        return first == null ? null : new LedgerException.HandleClosed(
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
        if (blocked == null || Threads.serving()) {
            return windowFull(bytes);
        }
        Promise<Void> reserved = ClientPromise.of(loop);
        boolean queued = wake(() -> {
            blocked.add(bytes, reserved);
            full = true;
            afterEvent();
        });
        if (!queued) {
            return loopGone(Outcome.NOT_APPLIED);
        }
        try {
            Blocking.await(reserved, interrupt -> new LedgerException.Interrupted(
                    Outcome.NOT_APPLIED,
                    "cannot append to ledger %s: the thread was interrupted while waiting for space in the window".formatted(ledger),
                    interrupt));
        } catch (LedgerException.Interrupted interrupted) {
            return noteRefusal(interrupted);
        } catch (LedgerException closedOrFailed) {
            // A loop that ends fails its promises with outcome UNKNOWN, but this entry was never sent.
return closedOrFailed.outcome() == Outcome.NOT_APPLIED ? closedOrFailed : loopGone(Outcome.NOT_APPLIED);
        }
        // Another thread's append may have stopped the writer in the meantime.
        LedgerException stopped = stopped();
        if (stopped != null) {
            progress.release(bytes);
            wake(this::afterEvent);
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
            blocked.failAll(takesNoMore());
        }
        return blocked.isEmpty();
    }

    private LedgerException noteRefusal(LedgerException refused) {
        if (stopOnRefusal && stoppedBy == null) {
            stoppedBy = refused;
        }
        return refused;
    }

    /** Notes that an append of {@code bytes} was refused since the window is full: {@link #writable} is false until there is room for it. Any thread. */
    LedgerException windowFull(int bytes) {
        refusedBytes = bytes;
        full = true;
        LedgerException refused = new LedgerException.WindowFull(
                "the window of ledger %s is full (%s); append again when it is writable".formatted(ledger, progress));
        wake(() -> {
            home.metrics().unappended.count(refused);
            afterEvent(); // what was in flight may be gone already: then nobody else would tell that there is room
        });
        return noteRefusal(refused);
    }

    private void onHanded() {
        takeHanded();
        afterEvent();
    }

    void takeHanded() {
        for (HandOver.Link<Handed> link = handOver.takeAll(); link != null; link = link.next()) {
            Handed handed = link.item();
            push(handed.payload(), handed.bytes(), handed.promise());
            publishIds();
            progress.taken(handed.bytes(), protocol.pendingEntries(), protocol.pendingBytes());
        }
    }

    private void refuseHanded() {
        for (HandOver.Link<Handed> link = handOver.takeAll(); link != null; link = link.next()) {
            link.item().payload().release();
            progress.release(link.item().bytes());
            link.item().promise().obtrudeException(loopGone(Outcome.NOT_APPLIED));
        }
    }

    /** Gives the next id to an entry and sends it, whether the window has room or not; {@link #afterEvent} must follow. Takes {@code payload} over. */
    void push(ByteBuf payload, int bytes, Promise<Long> promise) {
        if (!protocol.accepts()) {
            payload.release();
            failed(promise, takesNoMore());
            return;
        }
        progress.begins(promise, bytes, home);
        try {
            ByteBuf body = pack(protocol.nextEntry(), protocol.lastAddConfirmed(), protocol.length() + bytes, payload);
            protocol.append(body, bytes, promise);
        } catch (RuntimeException broken) {
            onBroken(broken);
            promise.completeExceptionally(takesNoMore()); // unless it was pending, and has failed with the others
        }
    }

    private LedgerException takesNoMore() {
        WriterFailure failure = protocol.failure();
        return failure != null
                ? failure.with(Outcome.NOT_APPLIED)
                : new LedgerException.HandleClosed(
                        Outcome.NOT_APPLIED, "ledger %s is closed for appends; create a new one".formatted(ledger));
    }

    /** The stored form of an entry. Takes {@code payload} over, also when it throws; the result is the caller's. */
    ByteBuf pack(long entry, long lastAddConfirmed, long length, ByteBuf payload) {
        long following = progress.handedBytes() + progress.handed() * (EntryGroup.LENGTH_SIZE + digest.overhead());
        return batcher.pack(digest, ledger.value(), entry, lastAddConfirmed, length, payload, following);
    }

    @Override
    public void send(BookieId bookie, int slot, int tenure, long entry, ByteBuf body) {
        AddBatcher.ToBookie batch = batches[slot];
        if (batch == null || !batch.bookie().equals(bookie)) {
            batch = batcher.to(bookie);
            batches[slot] = batch;
        }
        batch.add(this, slot, tenure, entry, masterKey, body);
    }

    @Override
    public void onAdds(
            BookieId bookie,
            int slot,
            int tenure,
            long[] entries,
            int from,
            int to,
            Status status,
            @Nullable UnreachableException failure) {
        // as an if: the check would make an array per answer
        if (!loop.inLoop()) {
            onBroken(new BrokenInvariantException("an answer came on another loop than the writer's"));
        } else if (failure == null && !hangUps.waiting()) {
            if (status == Status.OK && entries[from] > protocol.lastAddConfirmed()) {
                progress.answered(entries[from], home);
            }
            try {
                protocol.onAddReplies(bookie, slot, tenure, entries, from, to, status, null);
            } catch (RuntimeException broken) {
                onBroken(broken);
            }
            afterEvent();
        } else {
            // large ones travel alone
            long entry = to - from == 1 ? entries[from] : -1;
            String unanswered = failure == null ? null : failure.getMessage();
            Runnable tell = () -> protocol.onAddReplies(bookie, slot, tenure, entries, from, to, status, unanswered);
            event(() -> hangUps.onAnswer(bookie, slot, tenure, entry, failure, tell));
        }
    }

    @Override
    public void acknowledged(Promise<Long> waiter, long entry) {
        progress.confirmed(entry); // before anybody hears of it
        if (progress.shared() || !progress.roomy()) { // else the end of the event is soon enough
            progress.inFlight(protocol.pendingEntries(), protocol.pendingBytes()); // who hears of it may append at once
        }
        progress.acknowledged(waiter, entry, home);
        waiter.complete(entry);
    }

    @Override
    public void failed(Promise<Long> waiter, LedgerException why) {
        home.metrics().unappended.count(why);
        waiter.completeExceptionally(why);
    }

    @Override
    public void onUnsent(RuntimeException broken) {
        onBroken(broken);
        protocol.giveUpCopies(); // of adds that never left no answer will come
        afterEvent();
    }

    // ---- progress

    @Override
    public long lastAddConfirmed() {
        return loop.inLoop() ? protocol.lastAddConfirmed() : progress.confirmed();
    }

    @Override
    public long lastAddPushed() {
        return (loop.inLoop() ? protocol.nextEntry() - 1 : progress.pushed()) + progress.handed();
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
        wake(announcer::now);
    }

    @Override
    public CompletableFuture<String> decisions() {
        return onLoop(trace::toString);
    }

    @Override
    public CompletableFuture<List<RepairHint>> repairHints() {
        return onLoop(protocol::repairHints);
    }

    private <T> CompletableFuture<T> onLoop(Supplier<T> question) {
        Promise<T> answer = ClientPromise.of(loop);
        if (loop.inLoop()) {
            answer.complete(question.get());
        } else if (!wake(() -> answer.complete(question.get()))) {
            return CompletableFuture.failedFuture(loopGone(Outcome.NOT_APPLIED));
        }
        return answer;
    }

    /** One event for the protocol; a rule that it finds broken ends this writer. */
    final void event(Runnable step) {
        try {
            step.run();
        } catch (RuntimeException broken) {
            onBroken(broken);
        }
        afterEvent();
    }

    void onBroken(RuntimeException broken) {
        LOG.error("ledger={} the writer stops, since a rule was found broken: {}", ledger, broken.getMessage(), broken);
        protocol.onBroken(broken);
    }

    /** The end of each event: tells other threads, readers and who waits for room how far the writer is. */
    void afterEvent() {
        progress.inFlight(protocol.pendingEntries(), protocol.pendingBytes());
        publishIds();
        announcer.update(protocol.lastAddConfirmed(), idle());
        if (full && admitBlocked() && progress.roomy() && progress.admits(refusedBytes)) {
            full = false;
            refusedBytes = 0;
            tellWritable();
        } else if (!full && progress.full()) {
            full = true;
        }
        if (protocol.copiesSettled()) {
            leave();
        }
    }

    private void publishIds() {
        progress.confirmed(protocol.lastAddConfirmed());
        progress.pushed(protocol.nextEntry() - 1, protocol.length());
    }

    /** Whether nothing is queued or in flight. */
    boolean idle() {
        return protocol.idle() && handOver.isEmpty();
    }

    /** A listener that fails must not take along what comes after: answers for other writers, above all. */
    private void tellWritable() {
        Runnable listener = onWritable;
        if (listener != null) {
            try {
                listener.run();
            } catch (RuntimeException | Error failed) {
                LOG.error("ledger={} the listener that waited for room failed", ledger, failed);
            }
        }
    }

    // ---- bookies that fail, and the ledger's record

    /** The set of registered bookies changed. */
    @Override
    public void onMembership() {
        members.check();
        event(protocol::onBookiesBack);
    }

    void onMemberGone(BookieId gone) {
        protocol.onMemberGone(gone);
    }

    @Override
    public Choice pick(List<BookieId> ensemble, List<Integer> slots) {
        return home.replacements(metadata.replication(), ensemble, slots);
    }

    @Override
    public long outstandingBytes(BookieId bookie) {
        return home.bookies().outstandingBytes(bookie);
    }

    @Override
    public long ownOutstandingBytes(BookieId bookie) {
        return protocol.window.openBytes(protocol.ensemble().members().indexOf(bookie));
    }

    @Override
    public boolean isBack(BookieId bookie) {
        boolean free = home.candidates().writable().contains(bookie)
                && !home.quarantine().holds(bookie);
        return members.returned(bookie) || free;
    }

    @Override
    public void suspected(BookieId bookie, String why) {
        LOG.warn("ledger={} bookie={} failed and will be replaced: {}", ledger, bookie, why);
        home.quarantine().admit(bookie, why);
        missingCopies.start();
    }

    @Override
    public void retrySlot(int slot, int tenure, long pauseNanos) {
        loop.schedule(pauseNanos, () -> event(() -> protocol.onSlotRetry(slot, tenure)));
    }

    @Override
    public void retryChange(long pauseNanos) {
        record.retryChange(pauseNanos);
    }

    @Override
    public void compareAndSet(LedgerMetadata next, int version) {
        record.compareAndSet(next, version);
    }

    @Override
    public void changed(LedgerMetadata next) {
        metadata = next;
        hints.record(protocol.repairHints()); // of the fragment that is sealed now
        missingCopies.start();
        Fragment last = next.lastFragment();
        LOG.info("ledger={} goes on from entry {} on {}", ledger, last.firstEntry(), last.bookies());
        if (idle() && protocol.lastAddConfirmed() >= 0) {
            // Readers ask the bookies of the last fragment, and no entry is about to tell the new ones.
            toBookies.send(protocol.lastAddConfirmed());
        }
        resetIncarnations();
    }

    private void resetIncarnations() {
        if (members.resetIncarnations()) {
            wake(() -> rollAdvised.complete(null));
        }
    }

    @Override
    public CompletableFuture<Void> rollAdvised() {
        return rollAdvised.copy();
    }

    // ---- the end

    @Override
    public CompletableFuture<LedgerMetadata> close() {
        return close(false);
    }

    @Override
    public CompletableFuture<LedgerMetadata> closeNow() {
        return close(true);
    }

    private CompletableFuture<LedgerMetadata> close(boolean atOnce) {
        boolean asked = wake(() -> {
            takeHanded();
            event(() -> seal(atOnce)); // of a writer that has ended, closed says so already
        });
        if (!asked) {
            return CompletableFuture.failedFuture(loopGone(Outcome.NOT_APPLIED));
        }
        Promise<LedgerMetadata> answer = ClientPromise.of(loop); // who cancels it does so for himself
        answer.follow(closed);
        return answer;
    }

    /** Seals the ledger, {@code atOnce} or when nothing is in flight any more. */
    void seal(boolean atOnce) {
        if (atOnce) {
            protocol.closeNow();
        } else {
            protocol.close();
        }
    }

    @Override
    public void abandon() {
        wake(() -> abandon(
                "the writer of ledger %s was abandoned; open it with recovery to learn its end".formatted(ledger)));
    }

    private void abandon(String why) {
        takeHanded();
        event(() -> protocol.abandon(why));
    }

    @Override
    public void onClientClosed() {
        abandon("the client was closed; open ledger %s with recovery to learn its end".formatted(ledger));
    }

    @Override
    public void closed(LedgerMetadata record) {
        metadata = record;
        announcer.stop();
        // the ledger is closed, whether missing copies are noted in time or not
        Loop.Timer patience = loop.schedule(addTimeout.toNanos(), () -> onClosed(record));
        Futures.whenDone(hints.record(protocol.repairHints()), loop, (noted, never) -> {
            patience.cancel();
            onClosed(record);
        });
    }

    private void onClosed(LedgerMetadata record) {
        closed.complete(record);
        ended.complete(null);
        if (trace.decisions().size() > 1) { // more than the close itself
            home.traces().keep(trace, "writer");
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
            home.traces().keep(trace, "writer");
        }
    }

    @Override
    public CompletableFuture<@Nullable LedgerException> ended() {
        return ended.copy(); // who cancels it does so for himself
    }

    /** Adds of confirmed entries may be open when the writer has ended: it leaves when each is a copy or noted as missing. */
    private void leave() {
        Futures.whenDone(hints.record(protocol.repairHints()), loop, (noted, never) -> home.left(this));
    }

    LedgerException loopGone(Outcome outcome) {
        return new LedgerException.HandleClosed(
                outcome, "ledger %s: the client was closed, its loop %s has ended".formatted(ledger, loop.name()));
    }

    /** Runs {@code task} on the loop, later; false if the loop has ended. */
    final boolean wake(Runnable task) {
        try {
            loop.execute(task);
            return true;
        } catch (RejectedExecutionException loopClosed) {
            return false; // said by the caller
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
                protocol.onMemberRefusing(member, "has lost data");
                // Has no effect if the member is being replaced, which seals the fragment too.
                protocol.sealFragment();
                if (protocol.mode() == AppendProtocol.Mode.RUN && protocol.lastFragmentEmpty()) {
                    resetIncarnations();
                }
            });
        }
    }

    /** An append on its way to the loop; owns {@code payload}. */
    private record Handed(ByteBuf payload, int bytes, Promise<Long> promise) {}
}
