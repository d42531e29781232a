package io.daybook.ledger.client;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.AddOutcomes;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Records;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.transport.Bookies;
import io.daybook.ledger.transport.UnreachableException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * In-memory bookies that respond after a short delay, without disks or a wire protocol. Their public fields inject
 * faults. The {@link Bookies} of several loops in one simulated world share an instance.
 */
public final class FakeBookies {
    private static final long LATENCY_NANOS = 100_000;

    public final Map<BookieId, Fake> fakes = new LinkedHashMap<>();
    public boolean callsThrow;
    // Sending a group add of this ledger throws an exception.
    public long throwsFor = -1;
    // The buffers of those groups, each retained once more.
    public final List<ByteBuf> thrown = new ArrayList<>();

    public Fake fake(BookieId id) {
        return fakes.computeIfAbsent(id, x -> new Fake());
    }

    public Fake fake(String id) {
        return fake(new BookieId(id));
    }

    public Link of(Loop loop) {
        return new Link(loop);
    }

    /** The data and fault settings of one bookie. */
    public static final class Fake {
        public final Map<Long, Ledger> ledgers = new TreeMap<>();
        // Whether requests fail.
        public boolean down;
        // A larger add closes the connection without a response, as on an Apache BookKeeper bookie.
        int disconnectAboveBytes = Integer.MAX_VALUE;
        // The number of upcoming adds that are lost together with their connection.
        int resets;
        // Whether requests time out.
        public boolean silent;
        // The number of upcoming fencing requests that are lost.
        public int missesFences;
        // Whether a force reports success without syncing anything.
        public boolean forceSkipsSync;
        public Status addStatus = Status.OK;
        public long latencyNanos = LATENCY_NANOS;
        // The bytes of adds that were received and have no response yet.
        public long inFlightBytes;
        // Whether some of those adds have timed out.
        boolean hasTimedOutAdds;
        public int reads;
        public int batchReads;
        public int stridedReads;
        // The number of requests, including those without a response.
        public int calls;
        // The size of the largest strided read response, in bytes.
        public int largestResponse;
        // The number of bytes to cut from the end of each strided read response.
        public int truncateResponsesBy;
        // The records of the last strided read response.
        public ByteBuf lastRecords = Unpooled.EMPTY_BUFFER;
        public int polls;

        /** Whether long polls are rejected with BUSY. */
        public boolean rejectsPolls;

        int lacsWritten;
        int forces;
        public int groups;
        // How many times the bookie loses its fence right after it reports an entry absent.
        int crashesAfterAbsent;
        // The number of the current connection.
        int connection = 1;
        // Each element undoes one add that was acknowledged from memory.
        private final List<Runnable> unforced = new ArrayList<>();
        final List<Runnable> parked = new ArrayList<>();

        public Ledger ledger(long id) {
            return ledgers.computeIfAbsent(id, x -> new Ledger());
        }

        /**
         * Crashes and restarts immediately, losing the adds that were acknowledged from memory and not forced (X23).
         */
        public void crash() {
            unforced.forEach(Runnable::run);
            unforced.clear();
            connection++;
        }

        public void forget(long ledger, long entry) {
            ledger(ledger).entries.remove(entry);
        }

        /** Flips a bit in a stored entry. */
        public void damage(long ledger, long entry) {
            byte[] bytes = ledger(ledger).entries.get(entry);
            bytes[bytes.length - 1] ^= 1;
        }

        private void wake() {
            List<Runnable> woken = new ArrayList<>(parked);
            parked.clear();
            woken.forEach(Runnable::run);
        }
    }

    public static final class Ledger {
        public final TreeMap<Long, byte[]> entries = new TreeMap<>();
        public boolean fenced;
        long lac = -1;
        byte[] lacPacket = {};
    }

    public final class Link implements Bookies {
        private final Loop loop;

        Link(Loop loop) {
            this.loop = loop;
        }

        @Override
        public <R extends Response> Promise<R> call(
                BookieId bookie, Request request, Class<R> answer, Duration timeout) {
            if (callsThrow) {
                throw new IllegalStateException("planted: no call can be sent");
            }
            Promise<R> promise = loop.promise();
            Fake fake = fake(bookie);
            fake.calls++;
            boolean lost = request instanceof Request.Read read && read.fence() && fake.missesFences-- > 0;
            if (fake.silent || lost) {
                request.release();
                loop.schedule(timeout.toNanos(), () -> promise.completeExceptionally(unreachable(bookie, "is silent")));
                return promise;
            }
            loop.schedule(fake.latencyNanos, () -> {
                if (fake.down) {
                    request.release();
                    promise.completeExceptionally(unreachable(bookie, "is down"));
                } else if (request instanceof Request.Read poll && poll.longPoll()) {
                    fake.polls++;
                    poll(fake, poll, response -> reply(promise, answer, response));
                } else {
                    reply(promise, answer, handle(fake, request));
                }
            });
            return promise;
        }

        private <R extends Response> void reply(Promise<R> promise, Class<R> answer, Response response) {
            if (!promise.complete(answer.cast(response))) {
                response.release();
            }
        }

        void poll(Fake fake, Request.Read poll, java.util.function.Consumer<Response> reply) {
            if (fake.rejectsPolls) {
                reply.accept(Response.Read.failed(poll.tag(), Status.BUSY, poll.ledgerId(), -1));
                return;
            }
            Ledger ledger = fake.ledgers.get(poll.ledgerId());
            if (ledger == null) {
                reply.accept(Response.Read.failed(poll.tag(), Status.NO_SUCH_LEDGER, poll.ledgerId(), -1));
                return;
            }
            boolean[] done = new boolean[1];
            Runnable finish = () -> {
                if (!done[0]) {
                    done[0] = true;
                    if (!poll.piggyback()) {
                        reply.accept(handle(fake, poll));
                        return;
                    }
                    byte[] entry = ledger.lac > poll.previousLac() ? ledger.entries.get(poll.previousLac() + 1) : null;
                    reply.accept(new Response.Read(
                            poll.tag(),
                            Status.OK,
                            poll.ledgerId(),
                            entry == null ? -1 : poll.previousLac() + 1,
                            entry == null ? null : Unpooled.copiedBuffer(entry),
                            ledger.lac,
                            Response.Read.ABSENT));
                }
            };
            if (ledger.lac > poll.previousLac()) {
                finish.run();
            } else {
                fake.parked.add(new Runnable() {
                    @Override
                    public void run() {
                        if (ledger.lac > poll.previousLac() || ledger.fenced) {
                            finish.run();
                        } else if (!done[0]) {
                            fake.parked.add(this);
                        }
                    }
                });
                loop.schedule(poll.timeoutMillis() * 1_000_000, finish);
            }
        }

        private Response strided(Fake fake, Request.StridedRead strided) {
            fake.stridedReads++;
            Ledger ledger = fake.ledger(strided.ledgerId());
            ByteBuf records = Unpooled.buffer();
            int count = 0;
            for (long id = strided.firstEntry(); count < strided.countMax(); id += strided.stride()) {
                byte[] entry = ledger.entries.get(id);
                if (entry == null || count > 0 && records.readableBytes() + 20 + entry.length > strided.bytesMax()) {
                    break;
                }
                Records.writeHead(records, strided.ledgerId(), id, entry.length);
                records.writeBytes(entry);
                count++;
            }
            if (count == 0) {
                records.release();
                return Response.StridedRead.failed(
                        strided.tag(), Status.NO_SUCH_ENTRY, strided.ledgerId(), strided.firstEntry());
            }
            fake.largestResponse = Math.max(fake.largestResponse, records.readableBytes());
            records.writerIndex(records.writerIndex() - fake.truncateResponsesBy);
            fake.lastRecords = records;
            return new Response.StridedRead(
                    strided.tag(), Status.OK, strided.ledgerId(), strided.firstEntry(), count, records);
        }

        Response handle(Fake fake, Request request) {
            if (request instanceof Request.Read read) {
                fake.reads++;
                Ledger ledger = read.fence() ? fake.ledger(read.ledgerId()) : fake.ledgers.get(read.ledgerId());
                if (ledger == null) {
                    return Response.Read.failed(read.tag(), Status.NO_SUCH_LEDGER, read.ledgerId(), read.entryId());
                }
                if (read.fence()) {
                    ledger.fenced = true;
                    fake.wake();
                }
                byte[] entry = read.entryId() == -1
                        ? ledger.entries.isEmpty()
                                ? null
                                : ledger.entries.lastEntry().getValue()
                        : ledger.entries.get(read.entryId());
                return entry == null
                        ? Response.Read.failed(read.tag(), Status.NO_SUCH_ENTRY, read.ledgerId(), read.entryId())
                        : new Response.Read(
                                read.tag(),
                                Status.OK,
                                read.ledgerId(),
                                read.entryId(),
                                Unpooled.copiedBuffer(entry),
                                ledger.lac,
                                Response.Read.ABSENT);
            }
            if (request instanceof Request.BatchRead batch) {
                fake.batchReads++;
                List<ByteBuf> found = new ArrayList<>();
                long bytes = 0;
                Ledger ledger = fake.ledger(batch.ledgerId());
                for (long id = batch.firstEntry(); found.size() < batch.countMax(); id++) {
                    byte[] entry = ledger.entries.get(id);
                    if (entry == null || !found.isEmpty() && bytes + entry.length > batch.bytesMax()) {
                        break;
                    }
                    bytes += entry.length;
                    found.add(Unpooled.copiedBuffer(entry));
                }
                return new Response.BatchRead(
                        batch.tag(),
                        found.isEmpty() ? Status.NO_SUCH_ENTRY : Status.OK,
                        batch.ledgerId(),
                        batch.firstEntry(),
                        batch.requestId(),
                        found);
            }
            if (request instanceof Request.StridedRead strided) {
                return strided(fake, strided);
            }
            if (request instanceof Request.ReadLac read) {
                Ledger ledger = fake.ledger(read.ledgerId());
                boolean nothing = ledger.entries.isEmpty() && ledger.lacPacket.length == 0;
                return new Response.ReadLac(
                        read.tag(),
                        nothing ? Status.NO_SUCH_ENTRY : Status.OK,
                        read.ledgerId(),
                        ledger.lacPacket.length == 0 ? null : Unpooled.copiedBuffer(ledger.lacPacket),
                        ledger.entries.isEmpty()
                                ? null
                                : Unpooled.copiedBuffer(
                                        ledger.entries.lastEntry().getValue()));
            }
            if (request instanceof Request.WriteLac write) {
                Ledger ledger = fake.ledger(write.ledgerId());
                ledger.lacPacket = new byte[write.body().readableBytes()];
                write.body().readBytes(ledger.lacPacket);
                ledger.lac = Math.max(ledger.lac, write.lac());
                write.release();
                fake.lacsWritten++;
                fake.wake();
                return new Response.WriteLac(write.tag(), Status.OK, write.ledgerId());
            }
            if (request instanceof Request.Force force) {
                fake.forces++;
                if (!fake.forceSkipsSync) {
                    fake.unforced.clear();
                }
                return new Response.Force(force.tag(), Status.OK, force.ledgerId());
            }
            if (request instanceof Request.Add add) {
                byte[] bytes = new byte[add.body().readableBytes()];
                add.body().readBytes(bytes);
                add.release();
                return new Response.Add(
                        add.tag(),
                        store(fake, add.ledgerId(), add.entryId(), bytes, add.recovery()),
                        add.ledgerId(),
                        add.entryId());
            }
            throw new IllegalArgumentException("no fake of " + request);
        }

        private Status store(Fake fake, long ledgerId, long entryId, byte[] bytes, boolean recovery) {
            Ledger ledger = fake.ledger(ledgerId);
            if (fake.addStatus != Status.OK) {
                return fake.addStatus;
            }
            if (ledger.fenced && !recovery) {
                return Status.FENCED;
            }
            ledger.entries.put(entryId, bytes);
            ledger.lac = Math.max(ledger.lac, EntryHeader.lastAddConfirmed(Unpooled.wrappedBuffer(bytes)));
            fake.wake();
            return Status.OK;
        }

        @Override
        public void add(BookieId bookie, Request.GroupAdd group, Duration timeout, AddListener listener) {
            Fake fake = fake(bookie);
            if (ledgers(group).contains(throwsFor)) {
                thrown.add(group.entries().retain());
                throw new IllegalStateException("planted: groups of ledger " + throwsFor + " cannot be sent");
            }
            int count = group.count();
            int size = group.entries().readableBytes();
            List<byte[]> bodies = new ArrayList<>();
            EntryGroup walk = new EntryGroup(group.entries());
            while (walk.next()) {
                bodies.add(ByteBufUtil.getBytes(group.entries()));
            }
            group.release();
            if (fake.silent) {
                loop.schedule(
                        timeout.toNanos(),
                        () -> listener.onAdds(
                                bookie, 0, count, Status.UNKNOWN_STATE, unreachable(bookie, "is silent")));
                return;
            }
            fake.inFlightBytes += size;
            fake.groups++;
            loop.schedule(fake.latencyNanos, () -> {
                fake.inFlightBytes -= size;
                if (fake.down) {
                    listener.onAdds(bookie, 0, count, Status.UNKNOWN_STATE, unreachable(bookie, "is down"));
                    return;
                }
                boolean tooLarge = bodies.stream().anyMatch(body -> body.length > fake.disconnectAboveBytes);
                if (tooLarge || fake.resets-- > 0) {
                    var hungUp = new UnreachableException(true, true, bookie + " closed the connection", null);
                    listener.onAdds(bookie, 0, count, Status.UNKNOWN_STATE, hungUp);
                    return;
                }
                Status[] each = bodies.stream()
                        .map(body -> {
                            ByteBuf entry = Unpooled.wrappedBuffer(body);
                            return store(fake, EntryHeader.ledgerId(entry), EntryHeader.entryId(entry), body, false);
                        })
                        .toArray(Status[]::new);
                AddOutcomes outcomes = AddOutcomes.of(each);
                int from = 0;
                for (int run = 0; run < outcomes.runs(); run++) {
                    listener.onAdds(bookie, from, outcomes.end(run), each[from], null);
                    from = outcomes.end(run);
                }
            });
        }

        private static Set<Long> ledgers(Request.GroupAdd group) {
            Set<Long> ledgers = new LinkedHashSet<>();
            EntryGroup walk = new EntryGroup(group.entries());
            while (walk.next()) {
                ledgers.add(EntryHeader.ledgerId(group.entries()));
            }
            walk.rewind();
            return ledgers;
        }

        @Override
        public <R extends Response> Promise<Traced<R>> callTraced(
                BookieId bookie, Request request, Class<R> answer, Duration timeout) {
            Fake fake = fake(bookie);
            int number = fake.connection;
            Promise<Traced<R>> traced = loop.promise();
            Futures.whenDone(call(bookie, request, answer, timeout), loop, (response, failure) -> {
                if (response == null || fake.connection != number) {
                    traced.completeExceptionally(
                            failure != null ? failure : unreachable(bookie, "lost its connection"));
                    return;
                }
                if (request instanceof Request.Add add && response.status() == Status.OK) {
                    fake.unforced.add(() -> fake.forget(add.ledgerId(), add.entryId()));
                }
                if (request instanceof Request.Read && response.status() != Status.OK && fake.crashesAfterAbsent > 0) {
                    fake.crashesAfterAbsent--;
                    fake.crash();
                    // The fence was not on disk yet.
                    fake.ledger(response.ledgerId()).fenced = false;
                }
                traced.complete(new Traced<>(response, number));
            });
            return traced;
        }

        @Override
        public Promise<Response.Force> force(BookieId bookie, long ledgerId, int connection, Duration timeout) {
            Fake fake = fake(bookie);
            if (fake.connection != connection) {
                Promise<Response.Force> promise = loop.promise();
                loop.execute(() -> promise.completeExceptionally(unreachable(bookie, "lost its connection")));
                return promise;
            }
            return call(bookie, new Request.Force(Tag.V2, ledgerId), Response.Force.class, timeout);
        }

        @Override
        public long outstandingBytes(BookieId bookie) {
            return fake(bookie).inFlightBytes;
        }

        @Override
        public boolean hasTimedOutAdds(BookieId bookie) {
            return fake(bookie).hasTimedOutAdds;
        }

        private UnreachableException unreachable(BookieId bookie, String why) {
            return new UnreachableException(true, bookie + " " + why, null);
        }
    }
}
