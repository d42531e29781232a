package io.daybook.differential;

import java.util.Arrays;

/** The exemptions of the comparison. Each quotes a line of "Differences from Kafka" in docs/reference/kafka.md. */
public enum ListedDifference {
    TRANSACTIONS("There are no transactions", absentCalls(".*(TXN|TRANSACTIONS).*")),
    OTHER_GROUPS("Share groups, streams groups", absentCalls(".*SHARE_.*|STREAMS_GROUP_.*")),
    CREDENTIALS("Kerberos, delegation tokens", absentCalls(".*_DELEGATION_TOKEN")),
    /** {@link AclSequence} creates no such ACL. */
    ACL_HOSTS("ACLs for one host", ""),
    /** {@link AclSequence} denies nothing to all principals that its administrator needs. */
    SUPER_USERS("has no super users", ""),
    /** {@link AclCalls} compares only the operations that Daybook has, without IdempotentWrite. */
    AUTHORIZED_OPERATIONS("authorized operations of groups and the cluster", ""),
    ADMIN_CALLS(
            "calls for quota changes, producer state, config resources and paged topic descriptions",
            absentCalls("ALTER_CLIENT_QUOTAS|DESCRIBE_PRODUCERS|LIST_CONFIG_RESOURCES|DESCRIBE_TOPIC_PARTITIONS")),
    REPLICA_CALLS(
            "calls that manage replicas, leaders and controllers",
            absentCalls("ALTER_REPLICA_LOG_DIRS|ELECT_LEADERS|.*_RAFT_VOTER|DESCRIBE_QUORUM"
                    + "|UNREGISTER_(BROKER|CONTROLLER)|UPDATE_FEATURES")),
    LEADER_EPOCHS("Leader epochs", absentCalls("OFFSET_FOR_LEADER_EPOCH") + "|leader epoch: Kafka 0, Daybook -1"),
    VERSIONS(
            "newest versions of some calls",
            "versions of (ALTER_PARTITION_REASSIGNMENTS|API_VERSIONS|DESCRIBE_CLUSTER|DESCRIBE_GROUPS"
                    + "|FIND_COORDINATOR|INIT_PRODUCER_ID|METADATA|OFFSET_COMMIT|OFFSET_FETCH|PRODUCE)"
                    + ": Kafka (\\d+) to \\d+, Daybook \\2 to \\d+"),
    SYNC("Every acknowledgement is synced", "default of flush.(ms|messages): .*"),
    SEGMENT_AGE("those of segments, are the namespace's", "default of segment.ms: .*"),
    PARTITIONS("at most 500 partitions", refused("501 partitions", "INVALID_PARTITIONS")),
    LEADING_DOT("cannot start with a dot", refused("leading dot", "INVALID_TOPIC_EXCEPTION")),
    LARGE_RECORD("a record has at most 4 MiB", refused("9 MiB record", "MESSAGE_TOO_LARGE")),
    REPLICAS(
            "[replication factor](#brokers-and-leaders) does not affect storage",
            accepted("more replicas than brokers")),
    CONFIG_RANGES("have other ranges", accepted("small segments|no in-sync replica") + "|type of segment.bytes: .*"),
    OLD_CONFIGS(
            "many have no effect",
            "(default|type) of message.(downconversion.enable|format.version|timestamp.difference.max.ms): Kafka absent.*"),
    FUTURE_TIMESTAMP(
            "future timestamps", accepted("future timestamp") + "|default of message.timestamp.after.max.ms: .*"),
    LARGE_BATCH("above `max.message.bytes`", accepted("large batch of small records")),
    COMPACTED_TRUNCATION("DeleteRecords on a compacted topic", accepted("truncating a compacted topic")),
    SLOW_READ("can leave a slow partition", ".* records: Kafka enough, Daybook only \\d+ after a slow read"),
    /** {@link FetchSteps} pauses before each fetch, so no observation is exempt. */
    NEWEST_RECORDS("the newest records to a later fetch", ""),
    SLOW_STORAGE(
            "**Slow storage** causes retriable errors",
            "retry of (FETCH|LIST_OFFSETS|.* NOT_COORDINATOR).* with slow storage"),
    UNKNOWN_PRODUCER("A forgotten producer", "retry of an unknown producer after NOT_ENOUGH_REPLICAS.*"),
    /** {@link ProduceSteps} retries only the batches that a stock client would. */
    OLDER_RETRIES("Retries of older or divided batches", ""),
    /** {@link OffsetSteps} does not request it after a deletion. */
    LARGEST_TIMESTAMP("the largest excludes deleted records", ""),
    /** {@link TopicSteps} waits for a size. */
    SIZES("sizes in [log directories](#brokers-and-leaders) can lag", ""),
    DUPLICATE_TIME("a duplicate's append time", ".* duplicate has an append time: Kafka true, Daybook false"),
    APPEND_TIME(
            "keeps that type and refuses null header values",
            refused("null header value", "INVALID_RECORD") + "|" + refused("change to CreateTime", "INVALID_CONFIG")),
    EMPTY_ELEMENT("appending an empty value to a list config", accepted("empty element")),
    SPELLING("keep their spelling", "spelling: Kafka false, Daybook FALSE"),
    OFFSETS_TOPIC("the topic `__consumer_offsets`", refused("offsets topic", "UNKNOWN_TOPIC_OR_PARTITION")),
    LOG_START("lack the log start offset", ".* log start in Produce: Kafka \\d+, Daybook -1"),
    /** {@link GroupSteps} deletes such groups before a restart, so no observation is exempt. */
    UNUSED_GROUP("without members and offsets can disappear", ""),
    MISSING_TIMESTAMP("A missing one becomes the append time", "timestamp is missing: Kafka true, Daybook false"),
    /** {@link FetchSteps} applies the size limit. */
    RESPONSES("can be [uncompressed](#compression) or smaller", "fetched codec: Kafka gzip, Daybook none");

    private final String quote;
    private final String pattern;

    ListedDifference(String quote, String pattern) {
        this.quote = quote;
        this.pattern = pattern;
    }

    private static String absentCalls(String names) {
        return "call (" + names + "): Kafka offered, Daybook absent";
    }

    private static String accepted(String cases) {
        return "(" + cases + ") error: Kafka [A-Z_]+, Daybook NONE";
    }

    private static String refused(String name, String error) {
        return name + " error: Kafka NONE, Daybook " + error;
    }

    public String quote() {
        return quote;
    }

    static boolean permits(String difference) {
        return Arrays.stream(values()).anyMatch(listed -> difference.matches(listed.pattern));
    }
}
