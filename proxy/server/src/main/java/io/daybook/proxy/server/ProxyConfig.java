package io.daybook.proxy.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.seam.HostPort;
import io.daybook.proxy.access.AccessConfig;
import io.daybook.proxy.owned.Limits;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How a proxy runs.
 *
 * @param bind where to listen; port 0 takes any free one
 * @param advertised the host name under which other processes find it
 * @param limits how long streams stay with this proxy, and how fast they may grow
 * @param access which tokens callers show
 * @param tls how connections are encrypted
 * @param admin where operators are answered
 */
public record ProxyConfig(
        HostPort bind, String advertised, Limits limits, AccessConfig access, ServerTls tls, AdminSettings admin) {
    private static final Logger LOG = LoggerFactory.getLogger(ProxyConfig.class);
    private static final int PORT = 3180;
    static final Set<String> ANY_HOST = Set.of("0.0.0.0", "::", "[::]");

    /** On any free loopback port. */
    public static final ProxyConfig DEFAULT = new ProxyConfig(
            new HostPort("127.0.0.1", 0),
            "127.0.0.1",
            Limits.idle(Duration.ofMinutes(10)),
            AccessConfig.NONE,
            ServerTls.OFF,
            AdminSettings.DEFAULT);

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

    /** How long a stream stays with this proxy without an append. */
    public Duration idleRelease() {
        return limits.idleRelease();
    }

    /** Reads section {@code proxy}; problems are recorded there. */
    public static ProxyConfig from(ConfigSection section) {
        String bind = section.text("bind", "127.0.0.1");
        boolean plaintext = section.bool("unsafe-plaintext", false);
        ServerTls tls = ServerTls.from(section.section("tls"));
        if (!plaintext && !tls.on() && !new HostPort(bind, PORT).isLoopback()) {
            section.problem(
                    "bind",
                    "is %s, where others could listen in; set proxy.tls.certificate (docs/proxy.md), or allow it with unsafe-plaintext"
                            .formatted(bind));
        }
        AdminSettings admin = AdminSettings.from(section.section("admin"));
        if (!plaintext && !admin.bind().isLoopback()) {
            section.problem(
                    "admin.bind",
                    "is %s, and operators are answered in clear; leave it at 127.0.0.1, or allow it with unsafe-plaintext"
                            .formatted(admin.bind().host()));
        }
        String advertised = section.text("advertised", bind.isEmpty() ? "127.0.0.1" : bind);
        if (ANY_HOST.contains(advertised)) {
            advertised = thisMachine(advertised);
        } else if (!HostPort.isInUrl(new HostPort(advertised, PORT).toString())) {
            LOG.warn(
                    "proxy.advertised is '{}', which is no host: other proxies cannot reach this one; set it to a name or an address without a port",
                    advertised);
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
                admin);
    }

    /** Its name, or {@code otherwise} if it has none. */
    private static String thisMachine(String otherwise) {
        try {
            return InetAddress.getLocalHost().getHostName();
        } catch (UnknownHostException nameless) {
            LOG.warn(
                    "this machine has no name: set proxy.advertised, or other proxies cannot reach this one", nameless);
            return otherwise;
        }
    }

    private static long rate(ConfigSection section, String name) {
        return section.size(name, DataSize.bytes(0), DataSize.bytes(0), DataSize.gibibytes(1_000))
                .bytes();
    }

    public ProxyConfig withPort(int next) {
        return new ProxyConfig(new HostPort(bind.host(), next), advertised, limits, access, tls, admin);
    }

    public ProxyConfig withAccess(AccessConfig next) {
        return new ProxyConfig(bind, advertised, limits, next, tls, admin);
    }

    public ProxyConfig withTls(ServerTls next) {
        return new ProxyConfig(bind, advertised, limits, access, next, admin);
    }

    public ProxyConfig withAdmin(AdminSettings next) {
        return new ProxyConfig(bind, advertised, limits, access, tls, next);
    }

    public ProxyConfig withIdleRelease(Duration next) {
        return new ProxyConfig(
                bind,
                advertised,
                new Limits(next, limits.streamRate(), limits.totalRate(), limits.callerRate()),
                access,
                tls,
                admin);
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

        private Builder(ProxyConfig from) {
            bind = from.bind;
            advertised = from.advertised;
            limits = from.limits;
            access = from.access;
            tls = from.tls;
            admin = from.admin;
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

        /** Returns the configuration. The builder can be used again. */
        public ProxyConfig build() {
            return new ProxyConfig(bind, advertised, limits, access, tls, admin);
        }
    }
}
