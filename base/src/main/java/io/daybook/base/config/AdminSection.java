package io.daybook.base.config;

import io.daybook.base.seam.HostPort;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;

/**
 * The settings that the sections {@code admin} of bookies, proxies and janitors share. Invalid values are reported to
 * the section instead of being thrown.
 *
 * @param bind the address to listen on; port 0 selects a free port
 * @param names additional host names that the server accepts in the {@code Host} header
 * @param tls whether the server uses HTTPS
 */
public record AdminSection(HostPort bind, List<String> names, boolean tls) {
    /** A free loopback port. */
    public static final HostPort DEFAULT_BIND = new HostPort("127.0.0.1", 0);

    /** The values that turn a port off. YAML reads {@code off} as a boolean. */
    public static final Set<String> OFF = Set.of("off", "no", "none", "false");

    private static final int PORT_MAX = 65_535;

    /** Parses the section of a server that cannot be turned off. */
    public static AdminSection from(ConfigSection section) {
        return from(section, section.integer("port", DEFAULT_BIND.port(), 0, PORT_MAX));
    }

    /** Parses all settings except the port. */
    public static AdminSection from(ConfigSection section, int port) {
        String host = section.text("bind", DEFAULT_BIND.host());
        return new AdminSection(
                new HostPort(host.isEmpty() ? DEFAULT_BIND.host() : host, port),
                section.texts("names").stream().filter(name -> !name.isEmpty()).toList(),
                section.bool("tls", false));
    }

    /** Parses the port of a server that can be turned off. The result is empty if it is off or invalid. */
    public static OptionalInt optionalPort(ConfigSection section, String defaultValue) {
        String port = section.text("port", defaultValue);
        if (port.matches("[0-9]{1,5}") && Integer.parseInt(port) <= PORT_MAX) {
            return OptionalInt.of(Integer.parseInt(port));
        }
        if (!OFF.contains(port)) {
            section.problem("port", "is '%s', but must be a port number, 0 for a free port, or off".formatted(port));
        }
        return OptionalInt.empty();
    }
}
