package io.daybook.migrate.copy;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.migrate.source.Dlsn;
import io.daybook.migrate.source.SourceRecord;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.RecordHeader;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Converts the records of a log to those of a stream, and compares the two. */
final class CopiedRecords {
    private static final byte[] DLSN_HEADER = "dlsn".getBytes(UTF_8);

    /** Holds the original txid if it is below an earlier one, which DistributedLog allows within a segment. */
    private static final byte[] TXID_HEADER = "txid".getBytes(UTF_8);

    private CopiedRecords() {}

    /** Converts a record. {@code txid} is the largest txid of the log up to and including that record. */
    static LogRecord convert(SourceRecord source, long txid) {
        RecordHeader dlsn =
                new RecordHeader(DLSN_HEADER, source.dlsn().toString().getBytes(UTF_8));
        List<RecordHeader> headers = txid == source.txid()
                ? List.of(dlsn)
                : List.of(
                        dlsn,
                        new RecordHeader(
                                TXID_HEADER, Long.toString(source.txid()).getBytes(UTF_8)));
        return LogRecord.read(null, headers, source.payload()).withTxid(txid);
    }

    static boolean matches(SourceRecord source, ReadRecord copy) {
        return Arrays.equals(source.payload(), copy.content().value())
                && convert(source, copy.txid()).headers().equals(copy.content().headers());
    }

    /** Returns the position of a record in its log, or null if the record was not copied. */
    static @Nullable Dlsn dlsnOf(ReadRecord record) {
        List<RecordHeader> headers = record.content().headers();
        return headers.isEmpty() || !Arrays.equals(headers.get(0).name(), DLSN_HEADER)
                ? null
                : Dlsn.parse(new String(headers.get(0).value(), UTF_8));
    }
}
