package io.daybook.sim.stream;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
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
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The ledger service in memory, with delays and faults from the seed: what LS1 to LS12 promise, and nothing more. An entry is acknowledged once it has
 * arrived here; what is still on its way when the ledger is fenced is lost, what arrived without its acknowledgement is found by recovery.
 */
final class SimLedgers {
    static final int PAYLOAD_BYTES_MAX = 5_242_624;

    private final ServiceCalls calls;
    private final TreeMap<Long, SimLedger> ledgers = new TreeMap<>();
    private final TreeMap<Long, Handle> handles = new TreeMap<>(); // of those that were not deleted
    private final AtomicInteger openReaders = new AtomicInteger();
    private long nextId = 1;
    private int createsToFail;
    private int appendFailurePerMille;
    private boolean acksHeld;
    private boolean fencesForgotten;
    private boolean recoveriesFail;
    private boolean closesFail;
    private int payloadBytesMax = PAYLOAD_BYTES_MAX;
    private long windowBytes = Long.MAX_VALUE;

    SimLedgers(SimWorld world) {
        this.calls = new ServiceCalls(world);
    }

    LedgerClient client(Loops loops) {
        return client(loops, () -> {});
    }

    /** A client that calls {@code afterWrite} each time something that changes a ledger has left it. */
    LedgerClient client(Loops loops, Runnable afterWrite) {
        return new Client(loops, afterWrite);
    }

    void failCreates(int n) {
        createsToFail = n;
    }

    /** The handle of the ledger with the highest id breaks: its appends fail, some arrived, some not. */
    void breakNewestHandle(boolean arrived) {
        if (!ledgers.isEmpty()) {
            breakHandle(ledgers.lastKey(), arrived);
        }
    }

    /** As {@link #breakNewestHandle}, for {@code ledger}; nothing happens if its process is gone. */
    void breakHandle(long ledger, boolean arrived) {
        Handle handle = handles.get(ledger);
        if (handle != null && ServiceCalls.alive(handle.loop)) {
            handle.breakIt(arrived);
        }
    }

    /** As {@link #breakNewestHandle}, for every handle of a process that lives. */
    void breakHandles(boolean arrived) {
        handles.keySet().forEach(ledger -> breakHandle(ledger, arrived));
    }

    /** The next append to {@code ledger} is acknowledged with a wrong entry id, which breaks an invariant. */
    void skipEntryId(long ledger) {
        handles.get(ledger).pushed++;
    }

    /** Reading {@code ledger} throws an unexpected exception. */
    void throwOnRead(long ledger) {
        ledgers.get(ledger).throwsOnRead = true;
    }

    /** The writer of {@code ledger} advises to continue in a new ledger. */
    void adviseRoll(long ledger) {
        handles.get(ledger).rollAdvised.complete(null);
    }

    /** Each append breaks its handle with this likelihood. */
    void appendFailurePerMille(int n) {
        appendFailurePerMille = n;
    }

    /** From now on bookies take less, or more. */
    void payloadBytesMax(int max) {
        payloadBytesMax = max;
    }

    /** From now on writers take only so much before it is acknowledged, but always one entry. */
    void windowBytes(long max) {
        windowBytes = max;
    }

    /** Whoever deletes a ledger deletes its fence, too: what still comes for it is taken, as by bookies that keep no tombstones. */
    void forgetFences() {
        fencesForgotten = true;
    }

    /** Whether too few bookies answer for a recovery. */
    void recoveriesFail(boolean on) {
        recoveriesFail = on;
    }

    /** From now on a handle breaks when it is closed. */
    void failCloses() {
        closesFail = true;
    }

    /** The batch at {@code index} of a ledger gets a body of zeros and checksums that fit it, as from a faulty encoder. */
    void garble(long ledger, int index) {
        byte[] bytes = ledgers.get(ledger).entries.get(index);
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

    /** The entry at {@code index} of a ledger becomes nonsense, on all bookies. */
    void damage(long ledger, int index) {
        ledgers.get(ledger).entries.set(index, new byte[] {1, 2, 3});
    }

    /** No bookie has the entry at {@code index} of a ledger any more. */
    void lose(long ledger, long index) {
        ledgers.get(ledger).lost.add(index);
    }

    /** Appends arrive, their acknowledgements do not. */
    void holdAcks(boolean on) {
        acksHeld = on;
        if (!on) {
            handles.values().forEach(Handle::releaseHeld);
        }
    }

    /** Requests that were not about writing: opened ledgers, reads, questions for the last confirmed entry. */
    int questions() {
        return calls.asked();
    }

    /** Handles to read with that were opened and not closed. */
    int openReaders() {
        return openReaders.get();
    }

    List<Long> ids() {
        return List.copyOf(ledgers.keySet());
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
        private final Loops loops;
        private final Runnable afterWrite;

        Client(Loops loops, Runnable afterWrite) {
            this.loops = loops;
            this.afterWrite = afterWrite;
        }

        /** As {@link ServiceCalls#ask}, for what changes a ledger. */
        private <T> CompletableFuture<T> change(Loop caller, Supplier<T> question) {
            CompletableFuture<T> answer = calls.ask(caller, question);
            afterWrite.run();
            return answer;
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
                return handle;
            });
        }

        @Override
        public CompletableFuture<LedgerReader> open(LedgerId id, OpenOptions options) {
            Loop loop = loop(options.loop(), id.value());
            return calls.ask(loop, () -> find(id, options.password()).reader(loop));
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
            return calls.ask(loops.of(id.value()), () -> {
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
            return calls.ask(
                    loops.of(0),
                    () -> ledgers.keySet().stream().map(LedgerId::new).toList());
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
        private final ArrayDeque<Sent> underWay = new ArrayDeque<>();
        private final ArrayDeque<Sent> answered = new ArrayDeque<>();
        private final ArrayDeque<Sent> held = new ArrayDeque<>();
        private final CompletableFuture<@Nullable LedgerException> ended = new CompletableFuture<>();
        private final CompletableFuture<Void> rollAdvised = new CompletableFuture<>();
        private long pushed = -1;
        private long confirmed = -1;
        private long length;
        private @Nullable LedgerException failure;
        private @Nullable CompletableFuture<LedgerMetadata> closing;
        private int open;
        private long openBytes;

        Handle(SimLedger stored, Loop loop, Runnable afterWrite) {
            this.stored = stored;
            this.loop = loop;
            this.afterWrite = afterWrite;
        }

        private record Sent(long entry, byte[] bytes, long confirmed, Promise<Long> answer) {}

        @Override
        public CompletableFuture<Long> append(ByteBuf payload) {
            byte[] bytes = new byte[payload.readableBytes()];
            payload.readBytes(bytes);
            payload.release();
            Promise<Long> answer = loop.promise();
            if (!ServiceCalls.alive(loop)) {
                return answer;
            }
            if (bytes.length > payloadBytesMax) {
                answer.completeExceptionally(new LedgerException.TooLarge("too large"));
                return answer;
            }
            if (failure != null || closing != null) {
                LedgerException why = failure != null
                        ? failure
                        : new LedgerException.HandleClosed(Outcome.NOT_APPLIED, "the handle was closed");
                loop.execute(() -> answer.completeExceptionally(why));
                return answer;
            }
            if (open > 0 && openBytes + bytes.length > windowBytes) {
                answer.completeExceptionally(new LedgerException.WindowFull("the window is full"));
                return answer;
            }
            underWay.add(new Sent(++pushed, bytes, confirmed, answer));
            open++;
            openBytes += bytes.length;
            length += bytes.length;
            if (calls.random().below(1000) < appendFailurePerMille) {
                boolean arrived = calls.random().below(2) == 0;
                calls.back(loop, () -> breakIt(arrived));
            }
            calls.there(this::arrive);
            afterWrite.run();
            return answer;
        }

        private void arrive() {
            Sent sent = underWay.poll();
            if (sent == null) {
                return;
            }
            if (stored.state == LedgerState.CLOSED && !(fencesForgotten && stored.deleted())) {
                LedgerException fenced =
                        new LedgerException.Fenced(Outcome.UNKNOWN, "ledger %s was fenced".formatted(stored.id));
                calls.back(loop, () -> {
                    fail(fenced);
                    sent.answer.completeExceptionally(fenced);
                });
                return;
            }
            stored.entries.add(sent.bytes);
            stored.confirm(sent.confirmed);
            if (acksHeld) {
                held.add(sent);
            } else {
                acknowledge(sent);
            }
        }

        private void acknowledge(Sent sent) {
            answered.add(sent);
            calls.back(loop, () -> {
                Sent oldest = answered.poll();
                if (oldest != null && failure == null) {
                    confirmed = oldest.entry;
                    open--;
                    openBytes -= oldest.bytes.length;
                    oldest.answer.complete(oldest.entry);
                    if (open == 0) { // nothing left that would carry it to the readers
                        advanceLastAddConfirmed();
                    }
                    finishClose();
                } else if (oldest != null) {
                    oldest.answer.completeExceptionally(failure);
                }
            });
        }

        void releaseHeld() {
            for (Sent sent = held.poll(); sent != null; sent = held.poll()) {
                acknowledge(sent);
            }
        }

        void breakIt(boolean arrived) {
            if (!arrived) {
                underWay.forEach(sent -> sent.answer.completeExceptionally(timedOut(sent)));
                underWay.clear();
            }
            fail(new LedgerException.TimedOut(Outcome.UNKNOWN, "ledger %s does not answer".formatted(stored.id)));
        }

        private static LedgerException timedOut(Sent sent) {
            return new LedgerException.TimedOut(Outcome.UNKNOWN, "entry %d was not answered".formatted(sent.entry));
        }

        private void fail(LedgerException why) {
            if (failure != null) {
                return;
            }
            failure = why;
            loop.run(() -> {
                for (ArrayDeque<Sent> queue : List.of(answered, held)) {
                    queue.forEach(sent -> sent.answer.completeExceptionally(why));
                }
                List.copyOf(underWay).forEach(sent -> sent.answer.completeExceptionally(why));
                ended.complete(why);
                if (closing != null) {
                    closing.completeExceptionally(why);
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
            calls.there(() -> stored.confirm(now));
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
                    breakIt(true);
                } else {
                    finishClose();
                }
            });
            return done;
        }

        @Override
        public CompletableFuture<LedgerMetadata> closeNow() {
            throw new UnsupportedOperationException("streams let their appends finish");
        }

        private void finishClose() {
            CompletableFuture<LedgerMetadata> done = closing;
            if (done == null || open > 0 || !ServiceCalls.alive(loop)) {
                return;
            }
            long ours = confirmed;
            calls.there(() -> {
                boolean elsewhere = stored.state == LedgerState.CLOSED && stored.entries.size() - 1 != ours;
                stored.close();
                LedgerMetadata metadata = stored.metadata();
                calls.back(loop, () -> {
                    ended.complete(null);
                    if (elsewhere) {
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
        public CompletableFuture<Void> rollAdvised() {
            return rollAdvised;
        }
    }

    /** For tests that look at what is stored. */
    Map<String, byte[]> custom(long ledger) {
        return ledgers.get(ledger).options.custom();
    }
}
