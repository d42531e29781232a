package io.daybook.proxy.service;

import io.daybook.stream.Records;
import io.daybook.stream.StreamId;

/**
 * The records in a range of offsets.
 *
 * @param stream the stream that was read
 * @param records the records, possibly none
 * @param next the offset at which the next page starts
 * @param tail the end of the stream, as far as this proxy knows; at least {@code next}
 */
public record Page(StreamId stream, Records records, long next, long tail) {}
