package io.daybook.stream.record;

/** How the frame of a producer that numbers its records relates to that producer's appends. */
public enum FrameEnd {
    /** Appends may begin and end anywhere in the frame. */
    UNKNOWN(0),
    /** The frame is a whole append, or the last part of one. */
    APPEND(RecordFormat.FLAG_APPEND_ENDS),
    /** The frame is a part of an append that continues in the producer's next frame. */
    PART(RecordFormat.FLAG_APPEND_CONTINUES);

    final int flag;

    FrameEnd(int flag) {
        this.flag = flag;
    }

    /** Returns the value that applies to all frames of a batch. */
    public static FrameEnd of(BatchHeader header) {
        if ((header.flags() & APPEND.flag) != 0) {
            return APPEND;
        }
        return (header.flags() & PART.flag) != 0 ? PART : UNKNOWN;
    }
}
