package io.daybook.proxy.service;

import io.daybook.stream.AppendResult;
import io.daybook.stream.StreamId;

/**
 * The result of an append.
 *
 * @param stream the id of the stream in which the records were stored
 * @param result the offsets and timestamp of the records
 */
public record Appended(StreamId stream, AppendResult result) {}
