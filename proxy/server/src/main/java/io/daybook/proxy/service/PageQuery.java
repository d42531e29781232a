package io.daybook.proxy.service;

import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import java.time.Duration;

/**
 * A request for one page of records.
 *
 * @param from where the page starts
 * @param options which missing records to skip, and whether to return stored batches
 * @param limit the most records to return; lowered to {@link ServiceLimits#RECORDS_MAX}
 * @param maxWait how long to wait for the first record if there is none; at most {@link ServiceLimits#WAIT_MAX}
 * @param minOffset the page is read once all records before this offset are readable. The request fails with
 *     OffsetBeyondTail if that takes longer than both {@code maxWait} and 5 s. Zero never waits.
 */
public record PageQuery(StartPosition from, ReaderOptions options, long limit, Duration maxWait, long minOffset) {}
