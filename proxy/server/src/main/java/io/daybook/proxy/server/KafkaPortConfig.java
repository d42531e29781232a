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
 * @param sasl whether authentication is on, and the port accepts SASL, even if the proxy has no token keys
 * @param external a second listener for clients in another network, or null
 */
public record KafkaPortConfig(
        int port,
        @Nullable HostPort advertised,
        boolean autoCreate,
        int defaultPartitions,
        boolean sasl,
        @Nullable Listener external) {
    /** Opens no port. */
    public static final KafkaPortConfig OFF = at(-1);

    /**
     * The settings of a listener.
     *
     * @param port the port to listen on, or 0 for a free port
     * @param advertised the address that its clients get, or null for the proxy's advertised host and the bound port
     */
    public record Listener(int port, @Nullable HostPort advertised) {}

    public KafkaPortConfig {
        Check.argument(
                defaultPartitions >= 1 && defaultPartitions <= Topics.PARTITIONS_MAX,
                "the default number of partitions is %s but must be 1 to %s",
                defaultPartitions,
                Topics.PARTITIONS_MAX);
    }

    /** Creates settings with one listener. The parameters are the components of this record. */
    public KafkaPortConfig(int port, @Nullable HostPort advertised, boolean autoCreate, int defaultPartitions) {
        this(port, advertised, autoCreate, defaultPartitions, false, null);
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

    /** Returns a copy that requires authentication, and accepts SASL, even without token keys. */
    public KafkaPortConfig withSasl(boolean next) {
        return new KafkaPortConfig(port, advertised, autoCreate, defaultPartitions, next, external);
    }

    /** Returns a copy with a second listener, or without one if {@code next} is null. */
    public KafkaPortConfig withExternal(@Nullable Listener next) {
        return new KafkaPortConfig(port, advertised, autoCreate, defaultPartitions, sasl, next);
    }

    static KafkaPortConfig from(ConfigSection section) {
        int port = section.integer("port", -1, -1, 65_535);
        boolean sasl = section.bool("sasl", false);
        if (sasl && port < 0) {
            section.problem("sasl", "is true, but users log in only to the Kafka port; set proxy.kafka.port");
        }
        return new KafkaPortConfig(
                port,
                advertised(section),
                section.bool("auto-create", true),
                section.integer("default-partitions", 1, 1, Topics.PARTITIONS_MAX),
                sasl,
                external(section.section("external"), port));
    }

    private static @Nullable Listener external(ConfigSection section, int mainPort) {
        int port = section.integer("port", -1, -1, 65_535);
        HostPort advertised = advertised(section);
        if (port < 0 && advertised != null) {
            section.problem("advertised", "has no effect without proxy.kafka.external.port; set that too");
        } else if (port >= 0 && mainPort < 0) {
            section.problem("port", "has no effect without proxy.kafka.port; set that too");
        } else if (port >= 0 && section.text("advertised", "").isEmpty()) {
            section.problem(
                    "advertised", "is required; set it to the HOST:PORT at which external clients reach this proxy");
        } else if (port > 0 && port == mainPort) {
            section.problem("port", "is the same as proxy.kafka.port; choose another port");
        }
        return port < 0 ? null : new Listener(port, advertised);
    }

    private static @Nullable HostPort advertised(ConfigSection section) {
        String advertised = section.text("advertised", "");
        try {
            return advertised.isEmpty() ? null : HostPort.parse(advertised);
        } catch (IllegalArgumentException malformed) {
            section.problem("advertised", "is '%s', but must be HOST:PORT".formatted(advertised));
            return null;
        }
    }
}
