package io.daybook.benchmarks.failover;

/**
 * Kafka's Java client, for one topic and one group. It is implemented by {@code adapters/KafkaFailover.java}, because
 * this module does not depend on Kafka. All methods block, and are for use by one thread.
 */
public interface TopicClient {
    /** Waits for the brokers, and creates the topic. */
    void create(LoadSession session);

    /** Creates the topic, with the broker at {@code port} as the leader of all partitions. */
    void createLedBy(int port);

    /** Starts a producer, and a consumer if the topic has one. */
    void start(LoadSession session);

    /** Returns the port of the group's coordinator. */
    int coordinatorPort();

    /** Waits until all replicas of stock brokers are in sync, and returns each partition to its preferred leader. */
    void restoreLeaders(LoadSession session);

    /** Verifies all stored records and committed offsets. */
    void readBack(LoadSession session);
}
