package io.daybook.proxy.ends;

/**
 * The end of a stream.
 *
 * @param offset an offset after every record that was acknowledged before the request, if it is {@code certain}
 * @param certain false if a direct writer owns the stream, and so may have acknowledged later records
 */
public record End(long offset, boolean certain) {}
