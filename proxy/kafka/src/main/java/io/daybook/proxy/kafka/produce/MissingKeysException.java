package io.daybook.proxy.kafka.produce;

import java.util.Arrays;
import java.util.List;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;

/** Refuses a batch for a compacted topic, and identifies its records without a key. */
final class MissingKeysException extends InvalidRecordException {
    private static final long serialVersionUID = 1;

    private final int[] indexes;

    MissingKeysException(List<Integer> indexes) {
        super("a compacted topic cannot accept a record without a key; set a key, or change cleanup.policy");
        this.indexes = indexes.stream().mapToInt(Integer::intValue).toArray();
    }

    /** Returns the entries by which a client tells the invalid records from the others of the batch. */
    List<BatchIndexAndErrorMessage> recordErrors() {
        return Arrays.stream(indexes)
                .mapToObj(index -> new BatchIndexAndErrorMessage().setBatchIndex(index))
                .toList();
    }
}
