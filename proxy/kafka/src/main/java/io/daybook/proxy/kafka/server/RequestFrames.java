package io.daybook.proxy.kafka.server;

import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.kafka.server.Disconnect.Reason;
import io.daybook.proxy.kafka.server.ProduceSplitter.Part;
import io.daybook.proxy.memory.MemoryBudget;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.transport.RequestMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the bytes of a connection into frames, within the memory budget for requests.
 *
 * <p>While memory is plentiful, the buffer of a frame grows with the bytes that have arrived, so a client cannot occupy
 * the budget by declaring a size. While memory is scarce, a frame waits until all of it fits. Frames that may still
 * have to wait thus hold at most half of the budget, and cannot block each other permanently. A frame that is
 * larger than those of clients with default settings stays out of the budget's queue and retries instead, so that a few
 * slow senders of such frames cannot hold up all other requests.
 *
 * <p>A Produce request above {@link ServiceLimits#REQUEST_BYTES_MAX} becomes one frame for each of its batches.
 *
 * <p>Frames are on the heap and are not pooled, because a handler may still use one after its connection has closed.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class RequestFrames implements AutoCloseable {
    /** A request up to this size is served even while the budget is exhausted, if no other request is in flight. */
    static final int FREE_BYTES = 4 << 10;

    /** The longest wait for memory. It is generous, because closing a connection drops records sent with acks=0. */
    static final Duration MEMORY_TIMEOUT = Duration.ofMinutes(10);

    // The API key, the version, the correlation id and the length of the client id.
    private static final int HEADER_BYTES_MIN = 10;
    private static final int QUEUED_BYTES_MAX = 2 << 20;
    private static final Duration RETRY_INTERVAL = Duration.ofMillis(20);
    private static final int GROWTH_FACTOR = 16;
    private static final int TLS_HANDSHAKE_PREFIX = 0x1603;
    private static final byte[] EMPTY = {};

    /** A request without its size field, or the batch of {@code part}. The receiver must close {@code memory}. */
    record Frame(
            ByteBuffer bytes, Reservation memory, @Nullable Part part) {
        short apiKey() {
            return part == null ? bytes.getShort(0) : ApiKeys.PRODUCE.id;
        }
    }

    private final MemoryBudget budget;
    private final AnnouncedApis apis;
    private final Loop loop;
    private final Runnable resume;
    private final Consumer<Disconnect> disconnect;
    private final ArrayDeque<ByteBuf> unread = new ArrayDeque<>();
    private @Nullable ProduceSplitter splitter;

    // The state of the current frame.
    private @Nullable Part part;
    private int sizeFieldBytes;
    private int size;
    private byte[] body = EMPTY;
    private int filled;
    private Reservation memory;
    private boolean fullyReserved;
    private boolean light;
    private @Nullable Reservation awaited;
    private Loop.@Nullable Timer retry;
    private @Nullable Deadline retryDeadline;

    /**
     * @param resume called when {@link #poll} can continue after a wait for memory
     * @param disconnect closes the connection; called on any thread
     */
    RequestFrames(
            MemoryBudget budget, AnnouncedApis apis, Loop loop, Runnable resume, Consumer<Disconnect> disconnect) {
        this.budget = budget;
        this.apis = apis;
        this.loop = loop;
        this.resume = resume;
        this.disconnect = disconnect;
        this.memory = budget.newReservation();
    }

    /** Takes ownership of received bytes. */
    void add(ByteBuf input) {
        if (input.isReadable()) {
            unread.add(input);
        } else {
            input.release();
        }
    }

    /** Returns whether bytes were received that {@link #poll} has not consumed. */
    boolean hasUnread() {
        return !unread.isEmpty();
    }

    /** Returns whether a frame has begun, and only the client keeps it from being complete. */
    boolean awaitsClient() {
        return isWithinRequest() && unread.isEmpty();
    }

    /** Returns whether the current frame waits for memory. */
    boolean awaitsMemory() {
        return awaited != null || retry != null;
    }

    /** Returns whether {@link #poll} has consumed some, but not all, of a request. */
    boolean isWithinRequest() {
        return sizeFieldBytes > 0;
    }

    /** Returns whether the next frame is a part of a large Produce request. */
    boolean isSplitting() {
        return splitter != null;
    }

    /**
     * Returns the next frame, or null if more bytes or more memory are needed.
     *
     * @param alone whether the connection has no request in flight
     * @param bareToken whether the frame is a SASL token, which has no request header
     * @throws Disconnect if the size of the frame is not valid, or the frame has waited too long for memory
     */
    @Nullable
    Frame poll(int sizeMax, boolean alone, boolean bareToken) {
        while (!awaitsMemory()) {
            // The last part of a split request may need no further input.
            ByteBuf input = unread.isEmpty() ? Unpooled.EMPTY_BUFFER : unread.getFirst();
            if (splitter != null && part == null) {
                part = splitter.poll(input);
                if (part != null) {
                    begin(part.batchBytes());
                }
            } else if (unread.isEmpty()) {
                return null;
            } else if (sizeFieldBytes < Integer.BYTES) {
                readSizeByte(input, sizeMax, bareToken);
            } else if (filled < body.length || grow(input.readableBytes(), alone)) {
                copy(input);
            }
            if (!unread.isEmpty() && !input.isReadable()) {
                unread.removeFirst().release();
            }
            if (filled == size && (filled > 0 || part != null)) {
                return finish();
            }
            if (unread.isEmpty()) {
                return null;
            }
        }
        return null;
    }

    private void readSizeByte(ByteBuf input, int sizeMax, boolean bareToken) {
        size = size << 8 | input.readUnsignedByte();
        if (++sizeFieldBytes < Integer.BYTES) {
            return;
        }
        checkSize(bareToken ? Math.min(sizeMax, ServiceLimits.REQUEST_BYTES_MAX) : sizeMax, bareToken);
        if (size <= ServiceLimits.REQUEST_BYTES_MAX) {
            begin(size);
        } else {
            long affordable = budget.capacity() / 2 / RequestMemory.COPIES;
            splitter = new ProduceSplitter(size, Math.max(ServiceLimits.REQUEST_BYTES_MAX, affordable), apis);
        }
    }

    private void begin(int frameBytes) {
        size = frameBytes;
        light = budget.demand().add(this, size) && splitter == null;
        memory.expedite(light);
    }

    private void checkSize(int sizeMax, boolean bareToken) {
        if (size >>> 16 == TLS_HANDSHAKE_PREFIX) {
            throw new Disconnect(
                    Reason.MALFORMED, "the client uses TLS, but the port does not; check its security.protocol");
        }
        if (size < (bareToken ? 1 : HEADER_BYTES_MIN)) {
            String expected = bareToken ? "SASL token" : "Kafka request";
            throw new Disconnect(Reason.MALFORMED, "%d is not the size of a %s".formatted(size, expected));
        }
        if (size > sizeMax) {
            String advice = sizeMax < ServiceLimits.REQUEST_BYTES_MAX
                    ? " before authentication; check the client's security.protocol and the size of its token"
                    : "; lower the client's max.request.size (message.max.bytes in librdkafka)";
            throw new Disconnect(
                    Reason.OVERSIZED, "a request has %d bytes, but the limit is %d%s".formatted(size, sizeMax, advice));
        }
    }

    private void copy(ByteBuf input) {
        int length = Math.min(input.readableBytes(), body.length - filled);
        input.readBytes(body, filled, length);
        filled += length;
        if (filled < size) {
            watchForStall();
        }
    }

    private void watchForStall() {
        memory.awaitClient(() -> disconnect.accept(
                new Disconnect(Reason.TIMEOUT, "the client stalled within a request while memory was scarce")));
    }

    /** Enlarges the buffer, or starts to wait for memory and returns false. */
    private boolean grow(int arrived, boolean alone) {
        int capacity = size;
        if (!fullyReserved && !(alone && size <= FREE_BYTES)) {
            int proportional = (int) Math.min(size, (long) GROWTH_FACTOR * (filled + arrived));
            if (memory.tryResizeIfPlentiful(charge(proportional))) {
                capacity = proportional;
            } else if (!(size > QUEUED_BYTES_MAX
                    ? memory.tryResizeUnqueued(charge(size), MemoryBudget.Unqueued.RETRIES)
                    : memory.tryResize(charge(size)))) {
                memory.clientDone();
                if (size > QUEUED_BYTES_MAX) {
                    retryLater();
                } else {
                    awaitMemory();
                }
                return false;
            }
        }
        retryDeadline = null;
        body = Arrays.copyOf(body, capacity);
        return true;
    }

    private void retryLater() {
        if (retryDeadline == null) {
            retryDeadline = Deadline.after(loop.clock(), MEMORY_TIMEOUT);
        } else if (retryDeadline.remainingNanos(loop.clock()) <= 0) {
            throw overloaded();
        }
        retry = loop.schedule(RETRY_INTERVAL.toNanos(), () -> {
            retry = null;
            resume.run();
        });
    }

    private Disconnect overloaded() {
        return new Disconnect(
                Reason.OVERLOADED, String.valueOf(memory.rejection().getMessage()));
    }

    // The callback handles every outcome of the wait.
    @SuppressWarnings("FutureReturnValueIgnored")
    private void awaitMemory() {
        // A reservation holds nothing while it waits, so a second one waits for the part that is missing.
        Reservation missing = budget.newReservation();
        awaited = missing;
        missing.expedite(light);
        missing.reserve(charge(size) - memory.bytes(), MEMORY_TIMEOUT, loop).thenAccept(granted -> {
            if (awaited != missing) {
                return;
            }
            if (!granted) {
                disconnect.accept(overloaded());
                return;
            }
            memory.absorb(missing);
            awaited = null;
            fullyReserved = true;
            resume.run();
        });
    }

    private static long charge(int bytes) {
        return (long) RequestMemory.COPIES * bytes;
    }

    private Frame finish() {
        memory.clientDone();
        Frame frame = new Frame(ByteBuffer.wrap(body), memory, part);
        if (part == null || part.isLast()) {
            splitter = null;
            sizeFieldBytes = 0;
        }
        part = null;
        size = 0;
        body = EMPTY;
        filled = 0;
        memory = budget.newReservation();
        fullyReserved = false;
        return frame;
    }

    /** Discards the unread bytes and the current frame. Idempotent. */
    @Override
    public void close() {
        unread.forEach(ByteBuf::release);
        unread.clear();
        body = EMPTY;
        if (retry != null) {
            retry.cancel();
        }
        Reservation missing = awaited;
        awaited = null;
        if (missing != null) {
            missing.close();
        }
        memory.close();
    }
}
