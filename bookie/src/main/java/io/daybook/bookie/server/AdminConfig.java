package io.daybook.bookie.server;

import io.daybook.base.Internal;
import io.daybook.base.config.AdminSection;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import io.daybook.base.seam.HostPort;
import java.util.List;
import java.util.OptionalInt;

/**
 * The settings of a bookie's admin server: section {@code bookie.admin} of the configuration file. The code that starts
 * the bookie also starts the admin server. The bookie itself only publishes the address in its registration.
 *
 * @param on whether the admin server is enabled
 * @param bind the address to listen on; port 0 selects a free port, and is not published until {@link #listening} sets
 *     the actual port
 * @param names additional host names that the server accepts in the {@code Host} header
 * @param tls whether the server uses HTTPS, with the certificate of {@code bookie.tls}
 */
public record AdminConfig(boolean on, HostPort bind, List<String> names, boolean tls) {
    /** Enables the admin server on a free loopback port. */
    public static final AdminConfig DEFAULT = new AdminConfig(true, AdminSection.DEFAULT_BIND, List.of(), false);

    /**
     * Creates the settings with all components.
     *
     * @hidden
     */
    @Internal
    public AdminConfig {
        Check.argument(!names.contains(""), "a host name of the admin server is empty");
        names = List.copyOf(names);
    }

    /**
     * Creates the settings of a server without HTTPS.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public AdminConfig(boolean on, HostPort bind, List<String> names) {
        this(on, bind, names, false);
    }

    static AdminConfig from(ConfigSection section) {
        OptionalInt port = AdminSection.optionalPort(section, "0");
        AdminSection admin = AdminSection.from(section, port.orElse(0));
        return new AdminConfig(port.isPresent(), admin.bind(), admin.names(), admin.tls());
    }

    /** Returns a copy with the port that the server is actually bound to. */
    public AdminConfig listening(int port) {
        return new AdminConfig(on, new HostPort(bind.host(), port), names, tls);
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds an {@link AdminConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private boolean on;
        private HostPort bind;
        private List<String> names;
        private boolean tls;

        private Builder(AdminConfig from) {
            on = from.on;
            bind = from.bind;
            names = from.names;
            tls = from.tls;
        }

        /** Sets whether the admin server is started. */
        public Builder on(boolean on) {
            this.on = on;
            return this;
        }

        /** Sets the address to listen on; port 0 selects a free port. */
        public Builder bind(HostPort bind) {
            this.bind = bind;
            return this;
        }

        /** Sets additional host names that the server accepts in requests. */
        public Builder names(List<String> names) {
            this.names = List.copyOf(names);
            return this;
        }

        /** Sets whether the server uses HTTPS, with the bookie's certificate. */
        public Builder tls(boolean tls) {
            this.tls = tls;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a host name is empty
         */
        public AdminConfig build() {
            return new AdminConfig(on, bind, names, tls);
        }
    }
}
