package io.daybook.migrate.source;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive records of one segment, without its control records.
 *
 * @param end if this is the last page, the start of the first entry that was not read; otherwise null
 */
public record SourcePage(
        List<SourceRecord> records, @Nullable Dlsn end) {}
