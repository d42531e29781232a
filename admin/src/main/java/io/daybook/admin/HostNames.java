package io.daybook.admin;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The host names under which an HTTP server responds. Checking them prevents DNS rebinding, in which a web page points
 * its own name at the server in order to read the responses. Immutable.
 */
public final class HostNames {
    private final Set<String> names = new HashSet<>(Set.of("localhost", "127.0.0.1", "::1"));

    /** Accepts the loopback names, the address at which a request arrives, and {@code additional}. */
    public HostNames(List<String> additional) {
        additional.forEach(name -> names.add(normalize(name)));
    }

    /** Returns whether a request with the Host header {@code authority}, received at {@code local}, is accepted. */
    boolean accepts(String authority, InetAddress local) {
        String host = hostOf(authority);
        return names.contains(host) || host.equals(NetUtil.toAddressString(local));
    }

    /** Returns whether the page with the Origin header {@code origin} was loaded from {@code authority} itself. */
    static boolean isSameOrigin(String origin, String authority) {
        return origin.equalsIgnoreCase("http://" + authority) || origin.equalsIgnoreCase("https://" + authority);
    }

    /** Returns the normalized host of a Host header, without its port. */
    static String hostOf(String authority) {
        int colon = authority.lastIndexOf(':');
        return normalize(colon < 0 || authority.endsWith("]") ? authority : authority.substring(0, colon));
    }

    /** Returns a name in lower case, or the canonical form of an IP address. */
    public static String normalize(String host) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        return address == null ? host.toLowerCase(Locale.ROOT) : NetUtil.bytesToIpAddress(address);
    }
}
