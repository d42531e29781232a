package io.daybook.sim.stream;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerState;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Password;
import io.daybook.ledger.RepairHint;
import io.daybook.sim.SimWorld;
import io.daybook.stream.record.RecordFormat;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory ledger service with random delays and faults. It provides the guarantees LS1 to LS12 of
 * docs/internals/protocol.md, and no others.
 *
 * <p>An entry is acknowledged after it has arrived at the service. An entry that is still in flight when the ledger is
 * fenced is lost. An entry that has arrived is found by recovery, even if it was never acknowledged.
 */
final class SimLedgers {
    static final int PAYLOAD_BYTES_MAX = 5_242_624;

    private final ServiceCalls calls;
    private final TreeMap<Long, SimLedger> ledgers = new TreeMap<>();
    // The writers of the ledgers that have not been deleted.
    private final TreeMap<Long, Handle> handles = new TreeMap<>();
    private final AtomicInteger openReaders = new AtomicInteger();
    private Consumer<SimLedger> onStored = ledger -> {};
    private long nextId = 1;
    private int createsToFail;
    private int appendFailurePerMille;
    private boolean acksHeld;
    private boolean fencesForgotten;
    private boolean recoveriesFail;
    private boolean closesFail;
    private Predicate<Loop> missesCopies = creator -> false;
    private final Set<Long> incomplete = new TreeSet<>();
    private int payloadBytesMax = PAYLOAD_BYTES_MAX;
    private long windowBytes = Long.MAX_VALUE;

    SimLedgers(SimWorld world) {
        this.calls = new ServiceCalls(world);
    }

    LedgerClient client(Loops loops) {
        return client(loops, () -> {});
    }

    /** Returns a client that calls {@code afterWrite} each time it has sent a request that changes a ledger. */
    LedgerClient client(Loops loops, Runnable afterWrite) {
        return new Client(loops, afterWrite);
    }

    /** Makes the appends and other requests of the selected loops fail. An append may still arrive. */
    void cutOff(Predicate<Loop> loops) {
        calls.cutOff(loops);
    }

    /** Calls {@code listener} each time a ledger has got another entry. */
    void onStored(Consumer<SimLedger> listener) {
        onStored = listener;
    }

    /** Makes a bookie miss the entries of each new ledger whose creator the predicate accepts. */
    void missCopies(Predicate<Loop> creators) {
        missesCopies = creators;
    }

    boolean lacksCopies(long ledger) {
        return incomplete.contains(ledger);
    }

    void failCreates(int n) {
        createsToFail = n;
    }

    /**
     * Fails the writer of the newest ledger, along with its pending appends.
     *
     * @param arrived whether the appends in flight are still stored
     */
    void breakNewestHandle(boolean arrived) {
        if (!ledgers.isEmpty()) {
            breakHandle(ledgers.lastKey(), arrived);
        }
    }

    /** Fails the writer of {@code ledger}, unless its process is dead. See {@link #breakNewestHandle}. */
    void breakHandle(long ledger, boolean arrived) {
        Handle handle = handles.get(ledger);
        if (handle != null && ServiceCalls.alive(handle.loop)) {
            handle.injectFailure(arrived);
        }
    }

    /** Fails the writers of all live processes. See {@link #breakNewestHandle}. */
    void breakHandles(boolean arrived) {
        handles.keySet().forEach(ledger -> breakHandle(ledger, arrived));
    }

    /** Makes the next append to {@code ledger} return a wrong entry id, which violates an invariant. */
    void skipEntryId(long ledger) {
        existingHandle(ledger).pushed++;
    }

    /** Makes each batch read of {@code ledger} wait for the future that {@code gate} returns for its size limit. */
    void gateBatchReads(long ledger, LongFunction<CompletableFuture<?>> gate) {
        existingLedger(ledger).batchReadGate = gate;
    }

    /** Makes reads of {@code ledger} throw an unexpected exception. */
    void throwOnRead(long ledger) {
        existingLedger(ledger).throwsOnRead = true;
    }

    /** Makes the writer of {@code ledger} advise a roll to a new ledger. */
    void adviseRoll(long ledger) {
        existingHandle(ledger).rollAdvised.complete(null);
    }

    /** Sets the probability, per thousand, that an append fails its writer. */
    void appendFailurePerMille(int n) {
        appendFailurePerMille = n;
    }

    /** Sets the maximum payload size that the bookies accept. */
    void payloadBytesMax(int max) {
        payloadBytesMax = max;
    }

    /** Limits the unacknowledged bytes of each writer. One entry is always accepted. */
    void windowBytes(long max) {
        windowBytes = max;
    }

    /**
     * Makes deleting a ledger remove its fence as well, so that late appends are accepted, as by bookies that keep no
     * tombstones.
     */
    void forgetFences() {
        fencesForgotten = true;
    }

    /** Sets whether recoveries fail because too few bookies respond. */
    void recoveriesFail(boolean on) {
        recoveriesFail = on;
    }

    /** Makes every later close of a writer fail. */
    void failCloses() {
        closesFail = true;
    }

    /**
     * Overwrites the body of the batch at {@code index} with zeros and updates its checksums, as a faulty encoder
     * might.
     */
    void corruptBatch(long ledger, int index) {
        byte[] bytes = existingLedger(ledger).entries.get(index);
        ByteBuffer batch = ByteBuffer.wrap(bytes);
        int header = batch.getShort(6);
        Arrays.fill(bytes, header, batch.limit(), (byte) 0);
        batch.putInt(12, crc(batch.slice(header, batch.limit() - header))).putInt(8, 0);
        batch.putInt(8, crc(batch.slice(0, header)));
    }

    private static int crc(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    /** Replaces the entry at {@code index} with invalid bytes on all bookies. */
    void damage(long ledger, int index) {
        existingLedger(ledger).entries.set(index, new byte[] {1, 2, 3});
    }

    /** Removes the entry at {@code index} from all bookies. */
    void lose(long ledger, long index) {
        existingLedger(ledger).lost.add(index);
    }

    /** Sets whether acknowledgements are held back. Appends are still stored. */
    void holdAcks(boolean on) {
        acksHeld = on;
        if (!on) {
            handles.values().forEach(Handle::releaseHeld);
        }
    }

    /** Returns the number of requests so far, not counting appends, LAC updates, closes and long polls. */
    int requestCount() {
        return calls.requestCount();
    }

    /** Returns the number of readers that have been opened and not closed. */
    int openReaders() {
        return openReaders.get();
    }

    List<Long> ids() {
        return List.copyOf(ledgers.keySet());
    }

    /** Returns the offset of the first batch of a ledger that readers cannot see yet, or the largest long. */
    long firstUnconfirmedOffset(long ledger) {
        SimLedger stored = ledgers.get(ledger);
        if (stored == null || stored.lastReadable() + 1 >= stored.entries.size()) {
            return Long.MAX_VALUE;
        }
        return RecordFormat.readHeader(Unpooled.wrappedBuffer(stored.entries.get((int) stored.lastReadable() + 1)))
                .baseOffset();
    }

    private SimLedger existingLedger(long id) {
        return Objects.requireNonNull(ledgers.get(id), () -> "there is no ledger " + id);
    }

    private Handle existingHandle(long id) {
        return Objects.requireNonNull(handles.get(id), () -> "there is no writer of ledger " + id);
    }

    private SimLedger find(LedgerId id, Password password) {
        SimLedger stored = ledgers.get(id.value());
        if (stored == null) {
            throw new LedgerException.NoSuchLedger("there is no ledger " + id);
        }
        if (!stored.options.password().equals(password)) {
            throw new LedgerException.Unauthorized(Outcome.NOT_APPLIED, "wrong password for ledger " + id);
        }
        return stored;
    }

    private final class Client implements LedgerClient {
        private final Metrics metrics = new Metrics();
        private final Loops loops;
        private final Runnable afterWrite;

        Client(Loops loops, Runnable afterWrite) {
            this.loops = loops;
            this.afterWrite = afterWrite;
        }

        /** Sends a request that changes a ledger, and then calls {@code afterWrite}. */
        private <T> CompletableFuture<T> change(Loop caller, Supplier<T> request) {
            CompletableFuture<T> response = calls.call(caller, request);
            afterWrite.run();
            return response;
        }

        private Loop loop(@Nullable Loop wanted, long id) {
            return wanted == null ? loops.of(id) : wanted;
        }

        @Override
        public CompletableFuture<LedgerWriter> create(LedgerOptions options) {
            Loop loop = loop(options.loop(), nextId);
            return change(loop, () -> {
                if (createsToFail > 0) {
                    createsToFail--;
                    throw new LedgerException.NotEnoughBookies(Outcome.NOT_APPLIED, "no bookies today", null);
                }
                SimLedger stored = new SimLedger(calls, openReaders, new LedgerId(nextId++), options);
                Handle handle = new Handle(stored, loop, afterWrite);
                ledgers.put(stored.id.value(), stored);
                handles.put(stored.id.value(), handle);
                if (missesCopies.test(loop)) {
                    incomplete.add(stored.id.value());
                }
                return handle;
            });
        }

        @Override
        public CompletableFuture<LedgerReader> open(LedgerId id, OpenOptions options) {
            Loop loop = loop(options.loop(), id.value());
            return calls.call(loop, () -> find(id, options.password()).reader(loop));
        }

        @Override
        public CompletableFuture<LedgerReader> openAndRecover(LedgerId id, OpenOptions options) {
            Loop loop = loop(options.loop(), id.value());
            return change(loop, () -> {
                SimLedger stored = find(id, options.password());
                if (recoveriesFail) {
                    throw new LedgerException.RecoveryUndecided("too few bookies answer", null);
                }
                stored.close();
                return stored.reader(loop);
            });
        }

        @Override
        public CompletableFuture<Void> delete(LedgerId id, OpenOptions options) {
            return change(loop(options.loop(), id.value()), () -> {
                handles.remove(id.value());
                SimLedger stored = ledgers.remove(id.value());
                if (stored != null) {
                    stored.delete();
                }
                return null;
            });
        }

        @Override
        public CompletableFuture<Void> deleteUnrecoverable(LedgerId ledger, OpenOptions options) {
            return delete(ledger, options);
        }

        @Override
        public CompletableFuture<LedgerMetadata> metadata(LedgerId id) {
            return calls.call(loops.of(id.value()), () -> {
                SimLedger stored = ledgers.get(id.value());
                if (stored == null) {
                    throw new LedgerException.NoSuchLedger("there is no ledger " + id);
                }
                return stored.metadata();
            });
        }

        @Override
        public CompletableFuture<List<RepairHint>> repairHints(LedgerId ledger) {
            return CompletableFuture.completedFuture(List.of());
        }

        @Override
        public CompletableFuture<List<LedgerId>> list() {
            return calls.call(
                    loops.of(0),
                    () -> ledgers.keySet().stream().map(LedgerId::new).toList());
        }

        @Override
        public CompletableFuture<Boolean> reachesBookies() {
            return CompletableFuture.completedFuture(!calls.isCutOff(loops.of(0)));
        }

        @Override
        public Metrics metrics() {
            return metrics;
        }

        @Override
        public Loops loops() {
            return loops;
        }

        @Override
        public int payloadBytesMax() {
            return payloadBytesMax;
        }

        @Override
        public void close() {}
    }

    private final class Handle implements LedgerWriter {
        private final SimLedger stored;
        private final Loop loop;
        private final Runnable afterWrite;
        private final ArrayDeque<Sent> inFlight = new ArrayDeque<>();
        private final ArrayDeque<Sent> acksInFlight = new ArrayDeque<>();
        private final ArrayDeque<Sent> held = new ArrayDeque<>();
        private final CompletableFuture<@Nullable LedgerException> ended = new CompletableFuture<>();
        private final CompletableFuture<Void> rollAdvised = new CompletableFuture<>();
        private long pushed = -1;
        private long confirmed = -1;
        private long length;
        private @Nullable LedgerException failure;
        private @Nullable CompletableFuture<LedgerMetadata> closing;
        private int open;
        private long unacknowledgedBytes;

        Handle(SimLedger stored, Loop loop, Runnable afterWrite) {
            this.stored = stored;
            this.loop = loop;
            this.afterWrite = afterWrite;
        }

        private record Sent(long entry, byte[] bytes, long confirmed, Promise<Long> response) {}

        @Override
        public CompletableFuture<Long> append(ByteBuf payload) {
            byte[] bytes = new byte[payload.readableBytes()];
            payload.readBytes(bytes);
            payload.release();
            Promise<Long> response = loop.promise();
            if (!ServiceCalls.alive(loop)) {
                return response;
            }
            if (bytes.length > payloadBytesMax) {
                response.completeExceptionally(new LedgerException.TooLarge("too large"));
                return response;
            }
            if (failure != null || closing != null) {
                LedgerException cause = failure != null
                        ? failure
                        : new LedgerException.HandleClosed(Outcome.NOT_APPLIED, "the handle was closed");
                loop.execute(() -> response.completeExceptionally(cause));
                return response;
            }
            if (open > 0 && unacknowledgedBytes + bytes.length > windowBytes) {
                response.completeExceptionally(new LedgerException.WindowFull("the window is full"));
                return response;
            }
            inFlight.add(new Sent(++pushed, bytes, confirmed, response));
            open++;
            unacknowledgedBytes += bytes.length;
            length += bytes.length;
            if (calls.isCutOff(loop)) {
                injectFailure(calls.random().flip());
            } else if (calls.random().below(1000) < appendFailurePerMille) {
                boolean arrived = calls.random().below(2) == 0;
                calls.runAtClient(loop, () -> injectFailure(arrived));
            }
            calls.runAtService(this::arrive);
            afterWrite.run();
            return response;
        }

        private void arrive() {
            Sent sent = inFlight.poll();
            if (sent == null) {
                return;
            }
            if (stored.state == LedgerState.CLOSED && !(fencesForgotten && stored.deleted())) {
                LedgerException fenced =
                        new LedgerException.Fenced(Outcome.UNKNOWN, "ledger %s was fenced".formatted(stored.id));
                calls.runAtClient(loop, () -> {
                    fail(fenced);
                    sent.response.completeExceptionally(fenced);
                });
                return;
            }
            stored.entries.add(sent.bytes);
            onStored.accept(stored);
            stored.confirm(sent.confirmed);
            if (acksHeld) {
                held.add(sent);
            } else {
                acknowledge(sent);
            }
        }

        private void acknowledge(Sent sent) {
            acksInFlight.add(sent);
            calls.runAtClient(loop, () -> {
                Sent oldest = acksInFlight.poll();
                if (oldest == null) {
                    return;
                }
                if (failure == null) {
                    confirmed = oldest.entry;
                    open--;
                    unacknowledgedBytes -= oldest.bytes.length;
                    oldest.response.complete(oldest.entry);
                    if (open == 0) {
                        // No further append is in flight that would carry the LAC to the readers.
                        advanceLastAddConfirmed();
                    }
                    finishClose();
                } else {
                    oldest.response.completeExceptionally(failure);
                }
            });
        }

        void releaseHeld() {
            for (Sent sent = held.poll(); sent != null; sent = held.poll()) {
                acknowledge(sent);
            }
        }

        void injectFailure(boolean arrived) {
            if (!arrived) {
                inFlight.forEach(sent -> sent.response.completeExceptionally(timedOut(sent)));
                inFlight.clear();
            }
            fail(new LedgerException.TimedOut(Outcome.UNKNOWN, "ledger %s does not answer".formatted(stored.id)));
        }

        private static LedgerException timedOut(Sent sent) {
            return new LedgerException.TimedOut(Outcome.UNKNOWN, "entry %d was not answered".formatted(sent.entry));
        }

        private void fail(LedgerException cause) {
            if (failure != null) {
                return;
            }
            failure = cause;
            loop.run(() -> {
                for (ArrayDeque<Sent> queue : List.of(acksInFlight, held)) {
                    queue.forEach(sent -> sent.response.completeExceptionally(cause));
                }
                List.copyOf(inFlight).forEach(sent -> sent.response.completeExceptionally(cause));
                ended.complete(cause);
                if (closing != null) {
                    closing.completeExceptionally(cause);
                }
            });
        }

        @Override
        public LedgerId ledger() {
            return stored.id;
        }

        @Override
        public LedgerMetadata metadata() {
            return stored.metadata();
        }

        @Override
        public Loop loop() {
            return loop;
        }

        @Override
        public long lastAddConfirmed() {
            return confirmed;
        }

        @Override
        public long lastAddPushed() {
            return pushed;
        }

        @Override
        public long length() {
            return length;
        }

        @Override
        public boolean writable() {
            return true;
        }

        @Override
        public void onWritable(@Nullable Runnable listener) {}

        @Override
        public void advanceLastAddConfirmed() {
            long now = confirmed;
            if (!ServiceCalls.alive(loop)) {
                return;
            }
            calls.runAtService(() -> stored.confirm(now));
        }

        @Override
        public CompletableFuture<LedgerMetadata> close() {
            if (closing != null) {
                return closing;
            }
            Promise<LedgerMetadata> done = loop.promise();
            closing = done;
            loop.run(() -> {
                if (failure != null) {
                    done.completeExceptionally(failure);
                } else if (closesFail) {
                    injectFailure(true);
                } else {
                    finishClose();
                }
            });
            return done;
        }

        @Override
        public CompletableFuture<LedgerMetadata> closeNow() {
            throw new UnsupportedOperationException("streams never close a ledger with appends in flight");
        }

        private void finishClose() {
            CompletableFuture<LedgerMetadata> done = closing;
            if (done == null || open > 0 || !ServiceCalls.alive(loop)) {
                return;
            }
            long lastConfirmed = confirmed;
            calls.runAtService(() -> {
                boolean closedByOther =
                        stored.state == LedgerState.CLOSED && stored.entries.size() - 1 != lastConfirmed;
                boolean deleted = stored.deleted();
                stored.close();
                LedgerMetadata metadata = stored.metadata();
                calls.runAtClient(loop, () -> {
                    ended.complete(null);
                    if (deleted) {
                        // Even if the bookies have forgotten the fence, closing needs the ledger's metadata.
                        done.completeExceptionally(new LedgerException.Fenced(
                                Outcome.UNKNOWN, "ledger %s was deleted".formatted(stored.id)));
                    } else if (closedByOther) {
                        done.completeExceptionally(new LedgerException.SealedByOther(
                                Outcome.UNKNOWN, "ledger %s was sealed elsewhere".formatted(stored.id)));
                    } else {
                        done.complete(metadata);
                    }
                });
            });
            afterWrite.run();
        }

        @Override
        public void abandon() {
            fail(new LedgerException.HandleClosed(Outcome.UNKNOWN, "the handle was abandoned"));
        }

        @Override
        public CompletableFuture<@Nullable LedgerException> ended() {
            return ended;
        }

        @Override
        public CompletableFuture<List<RepairHint>> finalRepairHints() {
            return CompletableFuture.completedFuture(
                    lacksCopies(stored.id.value())
                            ? List.of(new RepairHint(0, 0, new BookieId("missing"), 0, confirmed))
                            : List.of());
        }

        @Override
        public CompletableFuture<Void> rollAdvised() {
            return rollAdvised;
        }
    }

    /** Returns the custom metadata of a ledger. */
    Map<String, byte[]> custom(long ledger) {
        return existingLedger(ledger).options.custom();
    }
}
