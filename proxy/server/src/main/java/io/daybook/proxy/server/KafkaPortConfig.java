package io.daybook.proxy.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import io.daybook.base.seam.HostPort;
import io.daybook.namespace.Topics;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a proxy's port for Kafka clients, from the section {@code proxy.kafka}.
 *
 * @param port the port to listen on, 0 for a free port, or -1 if the port is off
 * @param advertised the address that the port advertises to clients, or null for the proxy's advertised host and the
 *     bound port
 * @param autoCreate whether a request for the metadata of a missing topic may create the topic
 * @param defaultPartitions the number of partitions of a topic that is created automatically or without a number
 */
public record KafkaPortConfig(int port, @Nullable HostPort advertised, boolean autoCreate, int defaultPartitions) {
    /** Opens no port. */
    public static final KafkaPortConfig OFF = at(-1);

    public KafkaPortConfig {
        Check.argument(
                defaultPartitions >= 1 && defaultPartitions <= Topics.PARTITIONS_MAX,
                "the default number of partitions is %s but must be 1 to %s",
                defaultPartitions,
                Topics.PARTITIONS_MAX);
    }

    /** Creates settings with one partition by default. The parameters are the components of this record. */
    public KafkaPortConfig(int port, @Nullable HostPort advertised, boolean autoCreate) {
        this(port, advertised, autoCreate, 1);
    }

    /** Returns the default settings for a port. */
    public static KafkaPortConfig at(int port) {
        return new KafkaPortConfig(port, null, true);
    }

    /** Returns whether the proxy opens the port. */
    public boolean on() {
        return port >= 0;
    }

    static KafkaPortConfig from(ConfigSection section) {
        int port = section.integer("port", -1, -1, 65_535);
        String advertised = section.text("advertised", "");
        HostPort address = null;
        try {
            address = advertised.isEmpty() ? null : HostPort.parse(advertised);
        } catch (IllegalArgumentException malformed) {
            section.problem("advertised", "is '%s', but must be HOST:PORT".formatted(advertised));
        }
        return new KafkaPortConfig(
                port,
                address,
                section.bool("auto-create", true),
                section.integer("default-partitions", 1, 1, Topics.PARTITIONS_MAX));
    }
}
