package io.daybook.proxy.kafka.metadata;

import io.daybook.base.seam.HostPort;
import io.daybook.proxy.kafka.api.Brokers;
import io.daybook.stream.ProducerSequence;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Node;

/** The brokers that this proxy knows, which is only itself. */
final class RegisteredBrokers implements Brokers {
    private final Node self;

    RegisteredBrokers(HostPort address) {
        this.self = new Node(
                (int) ProducerSequence.idOf(address.toString()) & ((1 << 30) - 1), address.host(), address.port());
    }

    @Override
    public String clusterId() {
        return "daybook";
    }

    @Override
    public Node self() {
        return self;
    }

    @Override
    public List<Node> all() {
        return List.of(self);
    }

    @Override
    public Optional<Node> leader(String stream, String owner) {
        return Optional.of(self);
    }
}
