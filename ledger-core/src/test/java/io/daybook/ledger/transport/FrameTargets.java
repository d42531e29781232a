package io.daybook.ledger.transport;

import io.daybook.base.seam.TransportException;
import io.daybook.fuzz.Target;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.List;

/** The fuzz targets of {@link FrameSplitter}. */
public final class FrameTargets {
    private static final int FRAME_BYTES_MAX = 5 << 20;

    private FrameTargets() {}

    public static List<Target> all() {
        byte[] twoFrames = {0, 0, 0, 2, 5, 6, 0, 0, 0, 1, 9};
        byte[] incompleteFrame = {16, 0, 1, 0, 0, 7, 7, 7, 7};
        return List.of(Target.of(
                "frames", FrameTargets::split, TransportException.class, List.of(twoFrames, incompleteFrame)));
    }

    /**
     * Checks that the input yields the same frames whether it arrives whole or in pieces. Its first byte sets the piece
     * size.
     */
    private static void split(byte[] input) {
        String whole = frames(input, Math.max(1, input.length));
        String pieces = frames(input, Math.max(1 + input.length / 256, input.length == 0 ? 0 : input[0] & 0xFF));
        if (!whole.equals(pieces)) {
            throw new AssertionError("whole input gave %s, but chunked input gave %s".formatted(whole, pieces));
        }
    }

    private static String frames(byte[] input, int piece) {
        UnfinishedFrames unfinished = new UnfinishedFrames(FRAME_BYTES_MAX);
        FrameSplitter splitter =
                new FrameSplitter(FRAME_BYTES_MAX, PooledByteBufAllocator.DEFAULT, unfinished, bytes -> {});
        StringBuilder frames = new StringBuilder();
        try {
            for (int at = 0; at < input.length; at += piece) {
                ByteBuf in = Unpooled.wrappedBuffer(Arrays.copyOfRange(input, at, Math.min(input.length, at + piece)));
                for (ByteBuf frame = splitter.next(in); frame != null; frame = splitter.next(in)) {
                    frames.append(frame.readableBytes())
                            .append(':')
                            .append(frame.hashCode())
                            .append(' ');
                    frame.release();
                }
                in.release();
                if (splitter.heldBytes() > 16 * input.length + 1024) {
                    throw new AssertionError("the splitter buffers %d bytes, but received at most %d"
                            .formatted(splitter.heldBytes(), input.length));
                }
            }
        } finally {
            splitter.close();
        }
        return frames.toString();
    }
}
