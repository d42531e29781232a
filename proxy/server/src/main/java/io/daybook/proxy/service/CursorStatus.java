package io.daybook.proxy.service;

import io.daybook.stream.CursorInfo;

/**
 * A cursor and its distance from the end of its stream.
 *
 * @param cursor the stored state of the cursor
 * @param lag the number of offsets between the cursor and the committed tail, without accepted losses; never negative
 */
public record CursorStatus(CursorInfo cursor, long lag) {}
