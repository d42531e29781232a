package io.daybook.relay;

import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;

/** A rule that holds back the matching frames until the test releases or drops them. The rule owns the held buffers. */
public final class HoldRule extends Rule {
    // Confined to the relay's event loop.
    private final ArrayDeque<Frame> frames;

    private record Frame(RelayLane lane, ByteBuf bytes) {}

    private HoldRule(BookieRelay relay, Match match, ArrayDeque<Frame> frames) {
        super(relay, match, (lane, bytes) -> {
            lane.adjustHeldBytes(bytes.readableBytes());
            return frames.add(new Frame(lane, bytes));
        });
        this.frames = frames;
    }

    static HoldRule of(BookieRelay relay, Match match) {
        return new HoldRule(relay, match, new ArrayDeque<>());
    }

    /** Returns the number of held frames. */
    public int size() {
        return relay.call(frames::size);
    }

    /** Forwards all held frames in arrival order, and removes the rule. */
    public void release() {
        relay.run(() -> {
            relay.remove(this);
            forwardOldest(frames.size());
        });
    }

    /** Forwards the {@code number} oldest held frames. */
    public void releaseOldest(int number) {
        relay.run(() -> forwardOldest(number));
    }

    /** Drops all held frames, and removes the rule. */
    public void drop() {
        relay.run(() -> {
            relay.remove(this);
            discardFrames();
        });
    }

    private void forwardOldest(int number) {
        for (int i = 0; i < number && !frames.isEmpty(); i++) {
            Frame frame = frames.remove();
            frame.lane.forward(frame.bytes);
            frame.lane.adjustHeldBytes(-frame.bytes.readableBytes());
        }
    }

    /** Drops all held frames. Must be called on the relay's event loop. */
    void discardFrames() {
        for (Frame frame = frames.poll(); frame != null; frame = frames.poll()) {
            int bytes = frame.bytes.readableBytes();
            frame.bytes.release();
            frame.lane.adjustHeldBytes(-bytes);
        }
    }
}
