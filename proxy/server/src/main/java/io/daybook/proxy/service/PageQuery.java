package io.daybook.proxy.service;

import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import java.time.Duration;

/**
 * A request for one page of records.
 *
 * @param from the start position
 * @param options which kinds of gaps to skip, and whether to return stored batches
 * @param limit the maximum number of records; capped at {@link ServiceLimits#RECORDS_MAX}
 * @param maxWait how long to wait for the first record if there is none; at most {@link ServiceLimits#WAIT_MAX}
 * @param minOffset delays the read until all records before this offset are readable; 0 for no delay. The request fails
 *     with OffsetBeyondTail if the delay exceeds max({@code maxWait}, 5 s).
 */
public record PageQuery(StartPosition from, ReaderOptions options, long limit, Duration maxWait, long minOffset) {}
