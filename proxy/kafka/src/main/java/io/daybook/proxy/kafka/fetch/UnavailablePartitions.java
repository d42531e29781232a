package io.daybook.proxy.kafka.fetch;

import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reports unavailable partitions in a way that does not stall a client's other partitions. kafkajs discards a response
 * in which any partition has an error, and backs off. With its versions of Fetch, such a partition therefore only has
 * unknown offsets. An occasional error still makes the client look for another leader.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class UnavailablePartitions {
    static final long ERROR_INTERVAL_NANOS = 10_000_000_000L;
    private static final short STORAGE_ERROR_VERSION_MIN = 12;

    // When the responses began to have unavailable partitions without an error.
    private OptionalLong sinceNanos = OptionalLong.empty();

    /**
     * Replaces {@code KAFKA_STORAGE_ERROR} in the results of one fetch, if its version requires that.
     *
     * @param sharedOutage whether no other proxy can do better. After an error, kafkajs would rejoin its group, and wait
     *     for the offsets of all partitions.
     */
    void adapt(Collection<PartitionData> results, short version, boolean sharedOutage, long nowNanos) {
        if (version >= STORAGE_ERROR_VERSION_MIN) {
            return;
        }
        List<PartitionData> unavailable = results.stream()
                .filter(result -> result.errorCode() == Errors.KAFKA_STORAGE_ERROR.code())
                .toList();
        long since = sinceNanos.orElse(nowNanos);
        boolean errorDue = !sharedOutage && nowNanos - since >= ERROR_INTERVAL_NANOS;
        Errors error = errorDue ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.NONE;
        unavailable.forEach(result -> result.setErrorCode(error.code()));
        sinceNanos = errorDue || unavailable.isEmpty() ? OptionalLong.empty() : OptionalLong.of(since);
    }
}
