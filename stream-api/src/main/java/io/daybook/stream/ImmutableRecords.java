package io.daybook.stream;

import io.daybook.base.Internal;
import java.util.List;

/**
 * Marks a list of records that cannot change, so that a writer can keep it without copying it. Copying a list of encoded
 * records would decode them.
 *
 * @hidden
 */
@Internal
public interface ImmutableRecords {
    /** Returns {@code records} if it is marked as immutable, and otherwise an immutable copy. */
    static List<LogRecord> copyOf(List<LogRecord> records) {
        return records instanceof ImmutableRecords ? records : List.copyOf(records);
    }
}
