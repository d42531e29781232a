package io.daybook.proxy.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.seam.HostPort;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a proxy's port for Kafka clients, from the section {@code proxy.kafka}.
 *
 * @param port the port to listen on, 0 for a free port, or -1 if the port is off
 * @param advertised the address that the port advertises to clients, or null for the proxy's advertised host and the
 *     bound port
 * @param autoCreate whether a request for the metadata of a missing topic may create the topic
 */
public record KafkaPortConfig(int port, @Nullable HostPort advertised, boolean autoCreate) {
    /** Opens no port. */
    public static final KafkaPortConfig OFF = at(-1);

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
        return new KafkaPortConfig(port, address, section.bool("auto-create", true));
    }
}
