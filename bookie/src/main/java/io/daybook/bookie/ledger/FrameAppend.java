package io.daybook.bookie.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.DurableLog;
import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Combines the add groups of one request frame into as few journal appends as possible. Accepted groups that are
 * adjacent in the frame share one append, even if they belong to different ledgers.
 *
 * <p>Used on one loop, while the frame is being dispatched to the ledgers.
 */
public final class FrameAppend {
    // Borrowed from the caller.
    private final ByteBuf frame;
    private final @Nullable ByteBuffer view;
    private final Loop loop;
    private final DurableLog log;
    private final ExplicitLac.Queue explicitLacs;

    // The byte range of the collected groups within the frame.
    private int from;
    private int to;
    private int entries;
    // The collected groups, as a linked list.
    private @Nullable AddGroup first;
    private @Nullable AddGroup last;

    FrameAppend(ByteBuf frame, Loop loop, DurableLog log, ExplicitLac.Queue explicitLacs) {
        this.frame = frame;
        this.view = EntryCheck.viewOf(frame);
        this.loop = loop;
        this.log = log;
        this.explicitLacs = explicitLacs;
    }

    /** Returns the frame's view for {@link EntryCheck}. */
    @Nullable
    ByteBuffer view() {
        return view;
    }

    /**
     * Adds a group whose entries are already in the write cache. Its LAC, {@code lac}, is applied by {@link #append}.
     */
    void add(AddGroup group, long lac) {
        int start = group.entries().readerIndex();
        if (last != null && start != to) {
            append();
        }
        if (last == null) {
            first = group;
            from = start;
        } else {
            last.next = group;
        }
        last = group;
        to = group.entries().writerIndex();
        entries += group.count;
        group.lac = lac;
        group.drop();
    }

    /**
     * Appends the collected groups to the journal, and then raises their ledgers' LAC. The LAC comes second because
     * completing long polls can take a while.
     */
    public void append() {
        AddGroup appended = first;
        if (appended == null) {
            return;
        }
        ByteBuf bytes = frame.retainedSlice(from, to - from);
        int records = entries;
        first = null;
        last = null;
        entries = 0;
        log.appendAll(bytes, records, loop, failure -> {
            for (AddGroup group = appended; group != null; group = group.next) {
                group.done(failure);
            }
        });
        explicitLacs.appendAll();
        for (AddGroup group = appended; group != null; group = group.next) {
            group.ledger().raiseLac(group.lac);
        }
    }
}
