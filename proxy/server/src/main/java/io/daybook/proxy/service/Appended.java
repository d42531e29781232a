package io.daybook.proxy.service;

import io.daybook.stream.AppendResult;
import io.daybook.stream.StreamId;

/**
 * The result of an append.
 *
 * @param stream the stream that has the records
 * @param result their offsets
 */
public record Appended(StreamId stream, AppendResult result) {}
