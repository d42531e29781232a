package io.daybook.proxy.service;

import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import java.util.OptionalLong;

/**
 * A request to follow a stream.
 *
 * @param from the start position
 * @param options which kinds of gaps to skip, and whether to return stored batches
 * @param limit the maximum number of records per page; capped at {@link ServiceLimits#RECORDS_MAX}
 * @param until if present, the reader ends before this offset
 * @param toTail whether the reader stops at the stream's tail as of the time when the reader was opened, or later if
 *     compaction overtakes it
 * @param bytesMax a page ends with the record or batch that reaches this size; capped at
 *     {@link ServiceLimits#LIVE_PAGE_BYTES_MAX}
 */
public record FollowQuery(
        StartPosition from, ReaderOptions options, long limit, OptionalLong until, boolean toTail, long bytesMax) {
    /** Creates a query with pages of the default size. */
    public FollowQuery(StartPosition from, ReaderOptions options, long limit, OptionalLong until, boolean toTail) {
        this(from, options, limit, until, toTail, ServiceLimits.LIVE_PAGE_BYTES_MAX);
    }

    /** Follows a stream until it is sealed, and fails if records are missing. */
    public static FollowQuery of(StartPosition from, long limit) {
        return new FollowQuery(from, ReaderOptions.DEFAULT, limit, OptionalLong.empty(), false);
    }
}
