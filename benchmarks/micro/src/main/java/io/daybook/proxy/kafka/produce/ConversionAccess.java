package io.daybook.proxy.kafka.produce;

import io.daybook.stream.StreamConfig;
import io.daybook.stream.record.EncodedRecords;
import io.daybook.stream.record.RecordParts;
import org.apache.kafka.common.record.internal.MemoryRecords;

/** Gives benchmarks access to the package-private conversion of a producer's batch. */
public final class ConversionAccess {
    private static final short VERSION = 9;

    private final BatchRules rules;

    public ConversionAccess(String compressionType) {
        rules = new BatchRules(StreamConfig.DEFAULT.withEventTimes(true), 1 << 20, false, true, compressionType);
    }

    /** Converts a batch that fits into one part. */
    public EncodedRecords convert(MemoryRecords batch) {
        var converted = (BatchConversion.Converted)
                BatchConversion.convert(batch, VERSION, rules, RecordParts.Standing.NONE, Long.MAX_VALUE);
        return converted.records().parts().get(0);
    }
}
