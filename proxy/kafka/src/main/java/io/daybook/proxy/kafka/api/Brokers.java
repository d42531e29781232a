package io.daybook.proxy.kafka.api;

import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Node;

/**
 * The proxies that have a port for Kafka clients. Unless a method takes a {@link Listener}, it returns their internal
 * addresses.
 *
 * <p>Thread safety: thread-safe. The methods respond from memory.
 */
public interface Brokers {

    /** Returns the id by which clients recognize the cluster. Each namespace has its own. */
    String clusterId();

    /** Returns this proxy. */
    Node self();

    /** Returns all brokers, including this proxy. */
    List<Node> all();

    /** Returns a broker with the address of one of its listeners, or nothing if it lacks that listener. */
    Optional<Node> on(Listener listener, Node broker);

    /** Returns the brokers that have a listener, with its addresses. */
    default List<Node> all(Listener listener) {
        return all().stream().flatMap(broker -> on(listener, broker).stream()).toList();
    }

    /** Returns the proxy with a URL, or nothing if it is not registered or has no Kafka port. */
    Optional<Node> at(String url);

    /**
     * Returns the broker to which clients should send their writes to a stream: its owner, or else the proxy that
     * should become the owner. Returns nothing if the owner is a proxy without a Kafka port.
     *
     * @param owner the address of the stream's owner, or empty if it has none
     */
    Optional<Node> leader(String stream, String owner);

    /**
     * Returns the broker in {@code rack} to which this proxy should send a consumer of a partition (KIP-392). Returns
     * nothing if this proxy is in that rack, does not lead the partition, or lists no healthy replica there.
     */
    Optional<Node> readReplica(Topic.Partition partition, int replicationFactor, String rack);
}
