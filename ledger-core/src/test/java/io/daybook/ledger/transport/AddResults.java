package io.daybook.ledger.transport;

import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the results of adds, in order. */
final class AddResults {
    record Result(long entryId, Status status, @Nullable UnreachableException failure) {}

    final List<Result> ends = new ArrayList<>();
    boolean inCall;
    boolean toldInCall;

    /** Returns a listener for a group whose first entry is {@code first}. */
    Bookies.AddListener of(long first) {
        return (bookie, from, to, status, failure) -> {
            toldInCall |= inCall;
            for (int i = from; i < to; i++) {
                ends.add(new Result(first + i, status, failure));
            }
        };
    }

    /** Creates a group of consecutive entries of one ledger, starting at {@code first}, with the given sizes. */
    static Request.GroupAdd group(long ledgerId, long first, int... sizes) {
        ByteBuf entries = Unpooled.buffer();
        for (int i = 0; i < sizes.length; i++) {
            entries.writeInt(sizes[i]).writeLong(ledgerId).writeLong(first + i).writeZero(sizes[i] - 16);
        }
        return new Request.GroupAdd(Tag.V2, new byte[20], sizes.length, entries);
    }
}
