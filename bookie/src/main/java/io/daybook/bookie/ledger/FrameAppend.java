package io.daybook.bookie.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.DurableLog;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;

/**
 * Combines the add groups of one request frame into as few journal appends as possible. Accepted groups that are
 * adjacent in the frame share one append, even if they belong to different ledgers.
 *
 * <p>Used on one loop, while the frame is being dispatched to the ledgers.
 */
public final class FrameAppend {
    private static final int INITIAL_CAPACITY = 4;

    // Borrowed from the caller.
    private final ByteBuf frame;
    private final Loop loop;
    private final DurableLog log;
    private final ExplicitLac.Queue explicitLacs;

    // The byte range of the collected groups within the frame.
    private int from;
    private int to;
    private int entries;
    private int count;
    private AddGroup[] groups = new AddGroup[INITIAL_CAPACITY];
    private long[] lacs = new long[INITIAL_CAPACITY];

    FrameAppend(ByteBuf frame, Loop loop, DurableLog log, ExplicitLac.Queue explicitLacs) {
        this.frame = frame;
        this.loop = loop;
        this.log = log;
        this.explicitLacs = explicitLacs;
    }

    /**
     * Adds a group whose entries are already in the write cache. Its LAC, {@code lac}, is applied by {@link #append}.
     */
    void add(AddGroup group, long lac) {
        int start = group.entries().readerIndex();
        if (count > 0 && start != to) {
            append();
        }
        if (count == groups.length) {
            groups = Arrays.copyOf(groups, count * 2);
            lacs = Arrays.copyOf(lacs, count * 2);
        }
        from = count == 0 ? start : from;
        to = group.entries().writerIndex();
        entries += group.count;
        lacs[count] = lac;
        groups[count++] = group;
        group.drop();
    }

    /**
     * Appends the collected groups to the journal, and then raises their ledgers' LAC. The LAC comes second because
     * completing long polls can take a while.
     */
    public void append() {
        if (count == 0) {
            return;
        }
        AddGroup[] appended = groups;
        long[] confirmed = lacs;
        int number = count;
        ByteBuf bytes = frame.retainedSlice(from, to - from);
        int records = entries;
        groups = new AddGroup[INITIAL_CAPACITY];
        lacs = new long[INITIAL_CAPACITY];
        entries = 0;
        count = 0;
        log.appendAll(bytes, records, loop, failure -> {
            for (int i = 0; i < number; i++) {
                appended[i].done(failure);
            }
        });
        explicitLacs.appendAll();
        for (int i = 0; i < number; i++) {
            appended[i].ledger().raiseLac(confirmed[i]);
        }
    }
}
