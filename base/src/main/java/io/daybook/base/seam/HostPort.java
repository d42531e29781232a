package io.daybook.base.seam;

import java.util.regex.Pattern;

/**
 * A network address that consists of a host and a port.
 *
 * @param host a host name or IP address; an IPv6 address has no brackets
 * @param port the port, from 0 to 65535; when listening, 0 selects any free port
 */
public record HostPort(String host, int port) {
    private static final Pattern LOOPBACK = Pattern.compile("127\\.[0-9]{1,3}\\.[0-9]{1,3}\\.[0-9]{1,3}");

    private static final Pattern IN_URL =
            Pattern.compile("(\\[[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*]|[^:/,?#\\s]+):[0-9]{1,5}");

    public HostPort {
        if (host.isEmpty()) {
            throw new IllegalArgumentException("a host name is missing before port " + port);
        }
        if (port < 0 || port > 65_535) {
            throw new IllegalArgumentException("port " + port + " is not between 0 and 65535");
        }
    }

    /**
     * Parses {@code host:port}. An IPv6 address may be enclosed in brackets.
     *
     * @param text the address, in which the port follows the last colon
     * @throws IllegalArgumentException if the text is not of that form
     */
    public static HostPort parse(String text) {
        int colon = text.lastIndexOf(':');
        try {
            if (colon > 0) {
                String host = text.substring(0, colon);
                if (host.startsWith("[") && host.endsWith("]")) {
                    host = host.substring(1, host.length() - 1);
                }
                return new HostPort(host, Integer.parseInt(text.substring(colon + 1)));
            }
        } catch (NumberFormatException notAPort) {
            // The exception is thrown below.
        }
        throw new IllegalArgumentException("'" + text + "' is not of the form host:port");
    }

    /** Returns whether {@code text} is exactly a host and port in URL syntax, such as {@code 10.0.0.7:3180}. */
    public static boolean isInUrl(String text) {
        return IN_URL.matcher(text).matches();
    }

    /** Returns whether the host is {@code localhost} or a loopback address. Names are not resolved. */
    public boolean isLoopback() {
        return host.equals("localhost")
                || host.equals("::1")
                || host.equals("[::1]")
                || LOOPBACK.matcher(host).matches();
    }

    @Override
    public String toString() {
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
    }
}
