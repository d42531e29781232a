package io.daybook.migrate.source;

/** A record of a log, as DistributedLog's readers return it. */
public record SourceRecord(Dlsn dlsn, long txid, byte[] payload) {
    /** The txid of the marker that ends a log. DistributedLog refuses it in other records. */
    static final long END_OF_STREAM_TXID = Long.MAX_VALUE;
}
