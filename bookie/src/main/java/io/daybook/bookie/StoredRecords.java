package io.daybook.bookie;

import io.daybook.base.error.Check;
import io.daybook.ledger.protocol.Records;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;

/**
 * A sequence of entries of one ledger in their stored format, which {@link Records} iterates over.
 *
 * @param count the number of entries
 * @param bytes the records; owned by this object. The buffer may be composite, and may share memory with a cache, which
 *     never modifies that memory
 */
public record StoredRecords(int count, ByteBuf bytes) {

    /** An empty sequence. */
    public static final StoredRecords NONE = new StoredRecords(0, Unpooled.EMPTY_BUFFER);

    public StoredRecords {
        Check.argument(count >= 0, "count must not be negative, but is %s", count);
    }

    /** Extracts the entry bodies and releases {@code bytes}. The caller must release each body. */
    public List<ByteBuf> bodies() {
        List<ByteBuf> bodies = new ArrayList<>(count);
        Records records = new Records(bytes);
        while (records.next()) {
            bodies.add(records.body());
        }
        bytes.release();
        return bodies;
    }

    /** Releases the bytes. */
    public void release() {
        bytes.release();
    }
}
