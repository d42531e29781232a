package io.daybook.sim;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * One direction of a connection. It tracks the frames that are queued at the sender, in flight, or delivered but
 * unread, and keeps them in order.
 */
final class SimPipe extends SimEvent {
    // The connection becomes unwritable when the queued bytes exceed the high watermark, and writable again when they
    // fall below the low watermark.
    private static final int HIGH_WATERMARK_BYTES = 64 << 10;
    private static final int LOW_WATERMARK_BYTES = 32 << 10;

    private final SimWorld world;
    private final SimLink link;
    private final SimConn from;
    private final SimConn to;
    private final long windowBytes;
    private final ArrayDeque<ByteBuf> outbox = new ArrayDeque<>();
    private final ArrayDeque<Segment> inFlight = new ArrayDeque<>();
    private long queuedBytes;
    // The bytes that are in flight, or have arrived but are unread.
    private long unreadBytes;
    private long lastArrival;
    private boolean writable = true;
    private boolean flushScheduled;
    private @Nullable SimEvent timeout;

    /** A frame in flight and its arrival time. A null frame marks the end of the stream. */
    record Segment(@Nullable ByteBuf frame, long at) {}

    SimPipe(SimWorld world, SimLink link, SimConn from, SimConn to) {
        this.world = world;
        this.link = link;
        this.from = from;
        this.to = to;
        this.windowBytes = world.isExploring() ? world.schedule().magnitude(4 << 10, 1 << 20) : 256 << 10;
    }

    long queuedBytes() {
        return queuedBytes;
    }

    boolean writable() {
        return writable;
    }

    /** Takes ownership of {@code frame}, and sends it at the end of the sender's current loop pass. */
    void send(ByteBuf frame) {
        outbox.add(frame);
        queuedBytes += frame.readableBytes();
        if (writable && queuedBytes > HIGH_WATERMARK_BYTES) {
            writable = false;
            from.notifyWritable(false);
        }
        if (!flushScheduled) {
            flushScheduled = true;
            from.loop().afterPass(this::flush);
        }
    }

    /** Sends all queued frames regardless of the window, followed by the end of the stream. */
    void sendEnd() {
        for (ByteBuf frame = outbox.poll(); frame != null; frame = outbox.poll()) {
            transmit(frame);
        }
        queuedBytes = 0;
        transmit(null);
    }

    /** Discards the queued frames, and sends the end of the stream after the frames in flight. */
    void endUnsent() {
        releaseOutbox();
        transmit(null);
    }

    /** Opens the window after the receiver has consumed {@code bytes}. */
    void consumed(int bytes) {
        unreadBytes -= bytes;
        if (!from.isClosed()) {
            pump();
        }
    }

    /** Discards all frames that have not arrived yet. */
    void drop() {
        world.remove(this);
        if (timeout != null) {
            world.remove(timeout);
        }
        releaseOutbox();
        for (Segment segment : inFlight) {
            if (segment.frame != null) {
                segment.frame.release();
            }
        }
        inFlight.clear();
    }

    /** Sends a connection reset to the receiver. */
    void sendReset() {
        if (blocked()) {
            link.whenUp(this::sendReset);
        } else {
            world.after(link.delay(), false, () -> {
                if (blocked()) {
                    link.whenUp(this::sendReset);
                } else {
                    to.fail("connection reset by peer");
                }
            });
        }
    }

    /** Delivers the oldest frame in flight. */
    @Override
    void fire() {
        if (blocked()) {
            stall();
            return;
        }
        Segment segment = inFlight.poll();
        ByteBuf frame = segment.frame;
        if (frame == null) {
            world.note(link.name(), "end", 0, 0);
        } else {
            world.note(link.name(), "frame", frame.readableBytes(), digest(frame));
        }
        if (!to.isClosed()) {
            to.arrived(segment);
        } else if (frame != null) {
            frame.release();
            to.respondWithReset();
        }
        Segment next = inFlight.peek();
        if (next != null) {
            world.add(this, Math.max(0, next.at - world.now()));
        }
    }

    private void releaseOutbox() {
        for (ByteBuf frame : outbox) {
            frame.release();
        }
        outbox.clear();
        queuedBytes = 0;
    }

    private void flush() {
        flushScheduled = false;
        if (!from.isClosed()) {
            pump();
        }
    }

    private void pump() {
        while (!outbox.isEmpty()) {
            int size = outbox.peek().readableBytes();
            if (unreadBytes > 0 && unreadBytes + size > windowBytes) {
                break;
            }
            queuedBytes -= size;
            unreadBytes += size;
            transmit(outbox.poll());
            if (world.injects(SimFault.CONNECTION_BREAK, world.faults().connectionBreak)) {
                breakConnection();
                return;
            }
        }
        if (!writable && queuedBytes < LOW_WATERMARK_BYTES) {
            writable = true;
            from.notifyWritable(true);
        }
    }

    private void transmit(@Nullable ByteBuf frame) {
        lastArrival = Math.max(lastArrival + 1, world.now() + link.delay());
        inFlight.add(new Segment(frame, lastArrival));
        if (inFlight.size() == 1) {
            world.add(this, lastArrival - world.now());
        }
    }

    private void breakConnection() {
        world.note(link.name(), "break", 0, 0);
        boolean oneSided = world.injects(SimFault.HALF_OPEN, world.faults().halfOpen);
        SimConn first = world.chaos().flip() ? from : to;
        first.fail("connection reset by the network");
        if (!oneSided) {
            (first == from ? to : from).fail("connection reset by the network");
        }
    }

    private boolean blocked() {
        return link.isCut() || to.node().poweredOff();
    }

    private void stall() {
        link.whenUp(this::resume);
        if (timeout == null && !from.isClosed()) {
            timeout = world.after(world.schedule().between(15_000_000_000L, 60_000_000_000L), true, () -> {
                if (!from.isClosed()) {
                    from.fail("connection timed out");
                }
            });
        }
    }

    private void resume() {
        if (timeout != null) {
            world.remove(timeout);
            timeout = null;
        }
        if (!inFlight.isEmpty() && !isScheduled()) {
            world.add(this, link.delay());
        }
    }

    private static long digest(ByteBuf frame) {
        long digest = frame.readableBytes();
        int end = Math.min(frame.readableBytes(), 64) & ~7;
        for (int i = 0; i < end; i += 8) {
            digest = Long.rotateLeft((digest ^ frame.getLong(frame.readerIndex() + i)) * 0x9E3779B97F4A7C15L, 31);
        }
        return digest;
    }
}
