package io.daybook.migrate.source;

/**
 * A segment of a log.
 *
 * @param open whether the segment is in progress; {@code last}, {@code lastTxid} and {@code records} are then unknown
 * @param head the first position that is not truncated, which is in the next segment if this one is truncated whole
 * @param serialized the metadata in DistributedLog's format, from which the reader process opens the segment
 */
public record SourceSegment(
        long sequence, long ledger, boolean open, Dlsn head, Dlsn last, long lastTxid, int records, String serialized) {

    boolean truncated() {
        return head.segment() > sequence;
    }
}
