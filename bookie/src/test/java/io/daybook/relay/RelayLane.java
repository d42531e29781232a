package io.daybook.relay;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Forwards one direction of a relayed connection. Confined to the relay's event loop.
 *
 * <p>The lane stops reading while more than {@link #QUEUED_BYTES_MAX} bytes are waiting to be written, or while the
 * relay's rules hold too many bytes. When the sender closes its channel, the lane delivers the remaining frames and
 * then closes the receiver's channel.
 */
final class RelayLane extends ChannelInboundHandlerAdapter {
    private static final int QUEUED_BYTES_MAX = 256 << 10;
    private static final int LENGTH_SIZE = 4;
    private static final int FRAME_MAX = 64 << 20;
    private static final long COALESCE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final long SPLIT_DELAY_NANOS = TimeUnit.MICROSECONDS.toNanos(500);

    private final BookieRelay relay;
    private final RelayedConnection connection;
    private final Direction direction;
    private final Channel from;
    private @Nullable Channel to;

    // Bytes that have been read but do not yet form a complete frame.
    private @Nullable ByteBuf partialFrame;
    // Set after an invalid length prefix. From then on, bytes are forwarded without framing.
    private boolean raw;
    // The chunks waiting to be written, ordered by delivery time.
    private final ArrayDeque<Chunk> sendQueue = new ArrayDeque<>();
    private final Set<Delayed> delayed = new LinkedHashSet<>();
    private long lastDueNanos;
    private boolean drainScheduled;
    private boolean flushScheduled;
    // Bytes that have passed the rules but have not yet been written to the socket.
    private long queuedBytes;
    // Bytes that rules are holding back or delaying.
    private long heldBytes;
    private boolean stalled;
    private boolean senderClosed;
    private boolean receiverClosed;

    private record Chunk(long dueNanos, ByteBuf bytes, boolean separateWrite) {}

    /** A delayed frame. The wrapper gives it identity semantics, because {@code ByteBuf} compares by content. */
    private static final class Delayed {
        private final ByteBuf frame;

        Delayed(ByteBuf frame) {
            this.frame = frame;
        }
    }

    RelayLane(BookieRelay relay, RelayedConnection connection, Direction direction, Channel from) {
        this.relay = relay;
        this.connection = connection;
        this.direction = direction;
        this.from = from;
        this.lastDueNanos = relay.nanos();
    }

    void open(Channel receiver) {
        to = receiver;
        from.read();
    }

    // ---- reading

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf read = (ByteBuf) message;
        if (silent() || receiverClosed) {
            read.release();
            return;
        }
        if (partialFrame == null) {
            partialFrame = read;
        } else {
            ByteBuf joined = relay.allocator().buffer(partialFrame.readableBytes() + read.readableBytes());
            joined.writeBytes(partialFrame).writeBytes(read);
            partialFrame.release();
            read.release();
            partialFrame = joined;
        }
        ByteBuf frame = next();
        while (frame != null) {
            onFrame(frame);
            frame = next();
        }
    }

    /** Returns the next complete frame including its length prefix, or null if more bytes are needed. */
    private @Nullable ByteBuf next() {
        ByteBuf in = partialFrame;
        if (in == null) {
            return null;
        }
        int readable = in.readableBytes();
        int size = readable;
        if (!raw && readable >= LENGTH_SIZE) {
            int length = in.getInt(in.readerIndex());
            raw = length <= 0 || length > FRAME_MAX;
            size = raw ? readable : LENGTH_SIZE + length;
        } else if (!raw) {
            size = LENGTH_SIZE;
        }
        if (readable < size || readable == 0) {
            if (readable == 0) {
                in.release();
                partialFrame = null;
            }
            return null;
        }
        return in.readRetainedSlice(size);
    }

    private void onFrame(ByteBuf frame) {
        if (raw) {
            forward(frame);
            return;
        }
        FrameInfo info = connection.reader().read(direction, frame);
        if (!relay.applyRules(this, info, frame)) {
            forward(frame);
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
        readUnlessFull();
    }

    private void readUnlessFull() {
        stalled = queuedBytes > QUEUED_BYTES_MAX || relay.isHeldLimitExceeded();
        if (!stalled) {
            from.read();
        }
    }

    /** Resumes reading if back-pressure had stopped it and the buffers have drained. */
    void resumeReading() {
        if (stalled) {
            readUnlessFull();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        senderClosed = true;
        connection.onClosed(direction);
        closeIfDrained();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        // A reset by one peer reaches the other peer as a normal close.
        context.close();
    }

    private boolean silent() {
        return connection.frozen() || relay.silent(direction);
    }

    // ---- writing

    /** Forwards a frame with the speed and chunking of this direction. Takes ownership of the buffer. */
    void forward(ByteBuf frame) {
        Channel receiver = to;
        if (receiverClosed || receiver == null) {
            frame.release();
            return;
        }
        queuedBytes += frame.readableBytes();
        Chunking chunking = relay.chunking(direction);
        long due = Math.max(lastDueNanos, relay.deliveryTimeNanos(direction, frame.readableBytes()));
        if (chunking instanceof Chunking.None
                && sendQueue.isEmpty()
                && relay.speed(direction).isUnlimited()) {
            write(receiver, frame);
            flushSoon(receiver);
        } else if (chunking instanceof Chunking.Bytes) {
            int size = frame.readableBytes();
            for (int i = 0; i < size; i++) {
                queue(due, frame.readRetainedSlice(1), true);
            }
            frame.release();
        } else if (chunking instanceof Chunking.At at && at.at() < frame.readableBytes()) {
            queue(due, frame.readRetainedSlice(at.at()), true);
            queue(due + SPLIT_DELAY_NANOS, frame, true);
        } else if (chunking instanceof Chunking.Coalesced) {
            queue((due / COALESCE_NANOS + 1) * COALESCE_NANOS, frame, false);
        } else {
            queue(due, frame, true);
        }
    }

    private void queue(long dueNanos, ByteBuf bytes, boolean separateWrite) {
        sendQueue.add(new Chunk(dueNanos, bytes, separateWrite));
        lastDueNanos = dueNanos;
        drainLater();
    }

    private void drainLater() {
        Chunk first = sendQueue.peek();
        if (first != null && !drainScheduled) {
            drainScheduled = true;
            long delay = Math.max(0, first.dueNanos - relay.nanos());
            relay.schedule(delay, this::drain);
        }
    }

    /** Sends all queued chunks immediately. Called when the link speed changes. */
    void sendQueuedNow() {
        List<Chunk> waiting = List.copyOf(sendQueue);
        sendQueue.clear();
        lastDueNanos = relay.nanos();
        waiting.forEach(chunk -> sendQueue.add(new Chunk(lastDueNanos, chunk.bytes, chunk.separateWrite)));
        drain();
    }

    private void drain() {
        drainScheduled = false;
        Channel receiver = to;
        if (receiverClosed || receiver == null) {
            return;
        }
        long now = relay.nanos();
        ByteBuf coalesced = null;
        for (Chunk chunk = sendQueue.peek(); chunk != null && chunk.dueNanos - now <= 0; chunk = sendQueue.peek()) {
            sendQueue.remove();
            if (chunk.separateWrite) {
                write(receiver, chunk.bytes);
                // Flushes immediately, so that the chunk gets its own system call.
                receiver.flush();
            } else {
                coalesced = coalesced == null ? relay.allocator().buffer() : coalesced;
                coalesced.writeBytes(chunk.bytes);
                chunk.bytes.release();
            }
        }
        if (coalesced != null) {
            write(receiver, coalesced);
            receiver.flush();
        }
        drainLater();
    }

    private void write(Channel receiver, ByteBuf bytes) {
        int size = bytes.readableBytes();
        receiver.write(bytes).addListener((ChannelFuture written) -> {
            queuedBytes -= size;
            resumeReading();
            closeIfDrained();
        });
    }

    private void flushSoon(Channel receiver) {
        if (!flushScheduled) {
            flushScheduled = true;
            relay.execute(() -> {
                flushScheduled = false;
                receiver.flush();
            });
        }
    }

    /**
     * Forwards the first {@code bytes} bytes of a frame and then closes the connection. Takes ownership of the buffer.
     */
    void forwardTruncated(ByteBuf frame, int bytes) {
        Channel receiver = to;
        if (receiverClosed || receiver == null) {
            frame.release();
            return;
        }
        receiver.writeAndFlush(frame.readRetainedSlice(Math.min(bytes, frame.readableBytes())))
                .addListener(written -> connection.close());
        frame.release();
    }

    /** Forwards a frame after a delay, during which other frames may overtake it. Takes ownership of the buffer. */
    void forwardLater(ByteBuf frame, long delayNanos) {
        Delayed waiting = new Delayed(frame);
        delayed.add(waiting);
        adjustHeldBytes(frame.readableBytes());
        relay.schedule(delayNanos, () -> {
            if (delayed.remove(waiting)) {
                int bytes = frame.readableBytes();
                forward(frame);
                adjustHeldBytes(-bytes);
            }
        });
    }

    /** Adds {@code bytes}, which may be negative, to the number of bytes that rules hold back from this lane. */
    void adjustHeldBytes(int bytes) {
        heldBytes += bytes;
        relay.adjustHeldBytes(bytes);
        closeIfDrained();
    }

    void reset() {
        connection.reset();
    }

    // ---- closing

    /** Closes the receiver's channel if the sender has closed and no frames remain to be delivered. */
    void closeIfDrained() {
        Channel receiver = to;
        if (senderClosed && !receiverClosed && queuedBytes == 0 && heldBytes == 0 && receiver != null && !silent()) {
            receiver.close();
        }
    }

    /** Discards all undelivered frames after the receiver has closed its channel. */
    void onReceiverClosed() {
        receiverClosed = true;
        release();
        if (!senderClosed) {
            // Keeps reading in order to detect when the sender closes. Any data that arrives is dropped.
            from.read();
        }
    }

    void release() {
        sendQueue.forEach(chunk -> chunk.bytes.release());
        sendQueue.clear();
        for (Delayed waiting : delayed) {
            int bytes = waiting.frame.readableBytes();
            waiting.frame.release();
            heldBytes -= bytes;
            relay.adjustHeldBytes(-bytes);
        }
        delayed.clear();
        if (partialFrame != null) {
            partialFrame.release();
            partialFrame = null;
        }
    }
}
