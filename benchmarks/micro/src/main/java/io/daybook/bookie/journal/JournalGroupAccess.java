package io.daybook.bookie.journal;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.DurableLog.Kind;
import io.netty.buffer.ByteBuf;

/** Gives benchmarks access to the package-private encoder of journal groups, without a running journal. */
public final class JournalGroupAccess {
    private static final int MASK = 0x5AD7_00D5;

    private final GroupBuffer buffer;
    private final Loop caller;
    private final DurableLog.Completion completion = failure -> {};

    private int sequence;
    private long offset = JournalFormat.FILE_HEADER;

    /**
     * Creates an encoder for groups of up to {@code size} bytes, whose entries are appended from the loop
     * {@code caller}.
     */
    public JournalGroupAccess(int size, Loop caller) {
        this.buffer = new GroupBuffer(size);
        this.caller = caller;
    }

    /** Copies an entry into the current group, and takes ownership of {@code payload}. */
    public void add(long ledgerId, long entryId, ByteBuf payload) {
        var append = new PendingAppend(Kind.ENTRY, ledgerId, entryId, payload, caller, completion);
        buffer.add(append, sequence + buffer.records(), MASK);
        // In production, the payload is released when the append's completion is reported.
        append.releasePayload();
    }

    /** Finishes the current group, and returns the number of bytes that would be written. */
    public int seal() {
        JournalPosition at = new JournalPosition(1, offset);
        int first = sequence;
        sequence += buffer.records();
        ByteBuf bytes = buffer.seal(at, first, at, MASK);
        int length = bytes.readableBytes();
        bytes.release();
        offset += length;
        return length;
    }
}
