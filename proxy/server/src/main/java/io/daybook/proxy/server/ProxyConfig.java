package io.daybook.proxy.server;

import io.daybook.base.config.AdminSection;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.base.error.Check;
import io.daybook.base.seam.HostPort;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.owned.Limits;
import io.netty.handler.ssl.ClientAuth;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings of a proxy, from the section {@code proxy}.
 *
 * @param bind the address to listen on; port 0 selects a free port
 * @param advertised the host under which other processes reach the proxy
 * @param limits the idle timeout and the rate limits of streams
 * @param access the settings for token authentication
 * @param tls the TLS settings
 * @param admin the settings of the admin port
 * @param origins the accepted host names and CORS origins
 * @param memory the memory limit for requests, responses and readers; capped according to the JVM's limits
 * @param kafka the settings of the port for Kafka clients
 * @param failureTimeout how long a proxy can be silent before the others take its streams; zero waits for its metadata session
 */
public record ProxyConfig(
        HostPort bind,
        String advertised,
        Limits limits,
        AccessConfig access,
        ServerTls tls,
        AdminSettings admin,
        OriginConfig origins,
        DataSize memory,
        KafkaPortConfig kafka,
        Duration failureTimeout) {
    private static final Duration FAILURE_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration FAILURE_TIMEOUT_MIN = Duration.ofMillis(500);
    private static final Duration FAILURE_TIMEOUT_MAX = Duration.ofMinutes(1);
    private static final DataSize MEMORY_MAX = DataSize.gibibytes(1024);
    private static final Logger LOG = LoggerFactory.getLogger(ProxyConfig.class);
    private static final int PORT = 3180;
    static final Set<String> ANY_HOST = Set.of("0.0.0.0", "::", "[::]");

    /** Listens on a free loopback port, without authentication or TLS. */
    public static final ProxyConfig DEFAULT = new ProxyConfig(
            new HostPort("127.0.0.1", 0),
            "127.0.0.1",
            Limits.idle(Duration.ofMinutes(10)),
            AccessConfig.NONE,
            ServerTls.OFF,
            AdminSettings.DEFAULT,
            OriginConfig.DEFAULT,
            MEMORY_MAX,
            KafkaPortConfig.OFF,
            FAILURE_TIMEOUT);

    /** @throws IllegalArgumentException if the failure timeout is neither zero nor between 500 ms and one minute */
    public ProxyConfig {
        Check.argument(
                failureTimeout.isZero() || isInRange(failureTimeout),
                "the failure timeout must be zero, or between 500 ms and one minute, but is %s",
                failureTimeout);
    }

    /**
     * Creates a configuration with the default failure timeout.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public ProxyConfig(
            HostPort bind,
            String advertised,
            Limits limits,
            AccessConfig access,
            ServerTls tls,
            AdminSettings admin,
            OriginConfig origins,
            DataSize memory,
            KafkaPortConfig kafka) {
        this(bind, advertised, limits, access, tls, admin, origins, memory, kafka, FAILURE_TIMEOUT);
    }

    /**
     * Creates a configuration without a port for Kafka clients.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public ProxyConfig(
            HostPort bind,
            String advertised,
            Limits limits,
            AccessConfig access,
            ServerTls tls,
            AdminSettings admin,
            OriginConfig origins,
            DataSize memory) {
        this(bind, advertised, limits, access, tls, admin, origins, memory, KafkaPortConfig.OFF);
    }

    /**
     * Creates a configuration without additional hosts or CORS origins.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public ProxyConfig(
            HostPort bind, String advertised, Limits limits, AccessConfig access, ServerTls tls, AdminSettings admin) {
        this(bind, advertised, limits, access, tls, admin, OriginConfig.DEFAULT, MEMORY_MAX);
    }

    /**
     * Creates a configuration without authentication or TLS.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public ProxyConfig(HostPort bind, String advertised, Limits limits) {
        this(bind, advertised, limits, AccessConfig.NONE, ServerTls.OFF, AdminSettings.DEFAULT);
    }

    /**
     * Creates a configuration without authentication, TLS or rate limits.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public ProxyConfig(HostPort bind, String advertised, Duration idleRelease) {
        this(bind, advertised, Limits.idle(idleRelease));
    }

    /** Returns how long the proxy keeps owning a stream without an append. */
    public Duration idleRelease() {
        return limits.idleRelease();
    }

    /** Parses the section {@code proxy}. Invalid values are reported to {@code section} instead of being thrown. */
    public static ProxyConfig from(ConfigSection section) {
        String bind = section.text("bind", "127.0.0.1");
        boolean plaintext = section.bool("unsafe-plaintext", false);
        ServerTls tls = ServerTls.from(section.section("tls"));
        if (!plaintext && !tls.on() && !new HostPort(bind, PORT).isLoopback()) {
            section.problem(
                    "bind",
                    "is %s, which would expose plaintext traffic to the network; set proxy.tls.certificate (docs/operate/proxy-access.md), or allow it with unsafe-plaintext"
                            .formatted(bind));
        }
        AdminSettings admin = AdminSettings.from(section.section("admin"));
        if (admin.tls() && !tls.on()) {
            section.problem("admin.tls", "is true, but the proxy has no certificate; set proxy.tls.certificate");
        }
        if (!plaintext && !admin.tls() && !admin.bind().isLoopback()) {
            section.problem(
                    "admin.bind",
                    "is %s, but the admin port is plaintext; leave it at 127.0.0.1, set proxy.admin.tls, or allow it with unsafe-plaintext"
                            .formatted(admin.bind().host()));
        }
        String advertised = section.text("advertised", bind.isEmpty() ? "127.0.0.1" : bind);
        if (ANY_HOST.contains(advertised)) {
            advertised = localHostName(advertised);
        } else if (!HostPort.isInUrl(new HostPort(advertised, PORT).toString())) {
            LOG.warn(
                    "proxy.advertised is '{}', which is not a host: other proxies cannot reach this one; set it to a name or an address without a port",
                    advertised);
        }
        OriginConfig origins = OriginConfig.from(section);
        if (origins.corsOrigins().contains(OriginConfig.ANY) && tls.clients() != ClientAuth.NONE) {
            section.problem(
                    "cors.origins", "is *, so any web page could use a browser's client certificate; list the origins");
        }
        return new ProxyConfig(
                new HostPort(bind.isEmpty() ? "127.0.0.1" : bind, section.integer("port", PORT, 0, 65_535)),
                advertised,
                new Limits(
                        section.duration(
                                "idle-release",
                                DEFAULT.limits.idleRelease(),
                                Duration.ofMillis(10),
                                Duration.ofDays(365)),
                        rate(section, "stream-rate"),
                        rate(section, "total-rate"),
                        rate(section, "caller-rate")),
                AccessConfig.from(section.section("tokens")),
                tls,
                admin,
                origins,
                MEMORY_MAX,
                KafkaPortConfig.from(section.section("kafka")),
                parseFailureTimeout(section));
    }

    private static Duration parseFailureTimeout(ConfigSection section) {
        String text = section.text("failure-timeout", Durations.format(FAILURE_TIMEOUT));
        return AdminSection.OFF.contains(text.strip().toLowerCase(Locale.ROOT))
                ? Duration.ZERO
                : section.duration("failure-timeout", FAILURE_TIMEOUT, FAILURE_TIMEOUT_MIN, FAILURE_TIMEOUT_MAX);
    }

    private static boolean isInRange(Duration failureTimeout) {
        return failureTimeout.compareTo(FAILURE_TIMEOUT_MIN) >= 0 && failureTimeout.compareTo(FAILURE_TIMEOUT_MAX) <= 0;
    }

    /** Returns the host name of this machine, or {@code fallback} if it cannot be resolved. */
    private static String localHostName(String fallback) {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException unresolved) {
            LOG.warn(
                    "cannot resolve this machine's host name: set proxy.advertised, or other proxies cannot reach this one",
                    unresolved);
            return fallback;
        }
    }

    private static long rate(ConfigSection section, String name) {
        return section.size(name, DataSize.bytes(0), DataSize.bytes(0), DataSize.gibibytes(1_000))
                .bytes();
    }

    public ProxyConfig withPort(int next) {
        return toBuilder().bind(new HostPort(bind.host(), next)).build();
    }

    public ProxyConfig withAccess(AccessConfig next) {
        return toBuilder().access(next).build();
    }

    public ProxyConfig withTls(ServerTls next) {
        return toBuilder().tls(next).build();
    }

    public ProxyConfig withAdmin(AdminSettings next) {
        return toBuilder().admin(next).build();
    }

    public ProxyConfig withIdleRelease(Duration next) {
        return toBuilder()
                .limits(new Limits(next, limits.streamRate(), limits.totalRate(), limits.callerRate()))
                .build();
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link ProxyConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private HostPort bind;
        private String advertised;
        private Limits limits;
        private AccessConfig access;
        private ServerTls tls;
        private AdminSettings admin;
        private OriginConfig origins;
        private DataSize memory;
        private KafkaPortConfig kafka;
        private Duration failureTimeout;

        private Builder(ProxyConfig from) {
            bind = from.bind;
            advertised = from.advertised;
            limits = from.limits;
            access = from.access;
            tls = from.tls;
            admin = from.admin;
            origins = from.origins;
            memory = from.memory;
            kafka = from.kafka;
            failureTimeout = from.failureTimeout;
        }

        /** Sets the address to listen on; port 0 selects a free port. */
        public Builder bind(HostPort bind) {
            this.bind = bind;
            return this;
        }

        /** Sets the host under which other processes reach the proxy. */
        public Builder advertised(String advertised) {
            this.advertised = advertised;
            return this;
        }

        /** Sets the idle timeout and the rate limits of streams. */
        public Builder limits(Limits limits) {
            this.limits = limits;
            return this;
        }

        /** Sets which tokens the proxy accepts. */
        public Builder access(AccessConfig access) {
            this.access = access;
            return this;
        }

        /** Sets the encryption of connections. */
        public Builder tls(ServerTls tls) {
            this.tls = tls;
            return this;
        }

        /** Sets the configuration of the admin server. */
        public Builder admin(AdminSettings admin) {
            this.admin = admin;
            return this;
        }

        /** Sets the accepted host names and CORS origins. */
        public Builder origins(OriginConfig origins) {
            this.origins = origins;
            return this;
        }

        /** Sets the limit for requests, responses and readers in memory. */
        public Builder memory(DataSize memory) {
            this.memory = memory;
            return this;
        }

        /**
         * Sets the settings of the port for Kafka clients.
         *
         * @param kafka the settings
         * @return this builder
         */
        public Builder kafka(KafkaPortConfig kafka) {
            this.kafka = kafka;
            return this;
        }

        /**
         * Sets how long a proxy can be silent before the others take its streams.
         *
         * @param failureTimeout 500 ms to one minute, or zero to wait for the end of its metadata session
         * @return this builder
         */
        public Builder failureTimeout(Duration failureTimeout) {
            this.failureTimeout = failureTimeout;
            return this;
        }

        /** Returns the configuration. The builder can be used again. */
        public ProxyConfig build() {
            return new ProxyConfig(
                    bind, advertised, limits, access, tls, admin, origins, memory, kafka, failureTimeout);
        }
    }
}
