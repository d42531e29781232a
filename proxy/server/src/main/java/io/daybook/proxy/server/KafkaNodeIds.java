package io.daybook.proxy.server;

import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.seam.HostPort;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.ProcessRegistry;
import io.daybook.namespace.ProcessRegistry.Registration;
import io.daybook.stream.ProducerSequence;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The ids by which Kafka clients know proxies. An id is a hash of the advertised address, so it survives a restart. */
public final class KafkaNodeIds {
    private static final Logger LOG = LoggerFactory.getLogger(KafkaNodeIds.class);

    /** The Java client numbers its connection to a coordinator {@code Integer.MAX_VALUE - id}, so ids stay below 2^30. */
    private static final int ID_MASK = (1 << 30) - 1;

    private static final Backoff BACKOFF = Backoff.fixed(Duration.ofMillis(200));

    private KafkaNodeIds() {}

    /**
     * Returns the node id of a proxy.
     *
     * @param kafkaAddress the advertised {@code host:port} of its Kafka port
     */
    public static int of(String kafkaAddress) {
        return (int) ProducerSequence.idOf(kafkaAddress) & ID_MASK;
    }

    /**
     * Waits until no other proxy has the id or the external address of this one. Fails with IllegalArgumentException if another proxy keeps it.
     *
     * @param url the URL of this proxy. A registration with this URL is left over from before a restart.
     * @param sessionTimeout how long the registration of a killed proxy remains. That proxy may be a predecessor with
     *     another URL, so a collision counts only if it lasts longer.
     */
    static Promise<Void> awaitFree(
            ProcessRegistry registry,
            String url,
            HostPort address,
            @Nullable HostPort external,
            Duration sessionTimeout,
            Loop loop) {
        String own = address.toString();
        Deadline deadline = Deadline.after(loop.clock(), sessionTimeout.multipliedBy(2));
        return check(registry, url, own, external, loop).recoverWith(IllegalArgumentException.class, collision -> {
            LOG.warn("waiting for the registration of another proxy to expire: {}", collision.getMessage());
            return Retry.<Void>until(
                    loop,
                    deadline,
                    BACKOFF,
                    IllegalArgumentException.class::isInstance,
                    () -> check(registry, url, own, external, loop));
        });
    }

    /** Publishes the Kafka addresses after {@link #awaitFree}. Fails with IllegalArgumentException if another proxy has the same id. */
    static Promise<Void> publish(
            ProcessRegistry registry, String url, HostPort address, @Nullable HostPort external, Loop loop) {
        String own = address.toString();
        // The internal address makes this proxy a broker, which external clients must then be able to reach.
        return (external == null
                        ? loop.<Void>completed(null)
                        : loop.<Void>adopt(registry.publishKafkaExternalAddress(external.toString())))
                .thenCompose(done -> loop.<Void>adopt(registry.publishKafkaAddress(own)))
                // Two proxies that start together can both pass the first check.
                .thenCompose(published -> check(registry, url, own, external, loop));
    }

    private static Promise<Void> check(
            ProcessRegistry registry, String url, String own, @Nullable HostPort external, Loop loop) {
        return loop.<List<Registration>>adopt(registry.registrations()).thenAccept(all -> {
            for (Registration other : all) {
                if (external != null
                        && other.kafkaExternalAddress().equals(external.toString())
                        && !other.address().equals(url)) {
                    throw new IllegalArgumentException(
                            "the proxy at %s already has the external Kafka address %s; set proxy.kafka.external.advertised to another address, different for each proxy"
                                    .formatted(other.address(), external));
                }
                String address = other.kafkaAddress();
                if (!address.isEmpty() && !other.address().equals(url) && of(address) == of(own)) {
                    throw new IllegalArgumentException(
                            ("the Kafka address %s gives node id %d, which the proxy at %s has with the address %s;"
                                            + " set proxy.kafka.advertised to another address, different for each proxy")
                                    .formatted(own, of(own), other.address(), address));
                }
            }
        });
    }
}
