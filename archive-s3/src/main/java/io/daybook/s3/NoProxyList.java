package io.daybook.s3;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The hosts that are reached without a web proxy, in the syntax of {@code NO_PROXY}. Loopback hosts are always among
 * them. No name is resolved, so an address range matches only a host that is written as an address.
 */
record NoProxyList(List<String> entries) {
    private static final Pattern RANGE = Pattern.compile("(.+)/(\\d{1,3})");
    private static final Pattern HOST_AND_PORT = Pattern.compile("([^:]+|\\[.+]):(\\d{1,5})");

    static NoProxyList parse(String text) {
        return new NoProxyList(Arrays.stream(text.toLowerCase(Locale.ROOT).split("[,|\\s]+"))
                .filter(entry -> !entry.isEmpty())
                .toList());
    }

    boolean contains(URI url) {
        String host = url.getHost().toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
        int port = url.getPort() >= 0 ? url.getPort() : url.getScheme().equals("https") ? 443 : 80;
        InetAddress address = literal(host);
        return host.equals("localhost")
                || (address != null && address.isLoopbackAddress())
                || entries.stream().anyMatch(entry -> matches(entry, host, address, port));
    }

    /** Returns a regular expression for each entry, which matches whole host names. */
    List<String> patterns() {
        return entries.stream().map(NoProxyList::pattern).toList();
    }

    private static boolean matches(String entry, String host, @Nullable InetAddress address, int port) {
        Matcher withPort = HOST_AND_PORT.matcher(entry);
        if (withPort.matches()) {
            return Integer.parseInt(withPort.group(2)) == port && matches(withPort.group(1), host, address, port);
        }
        if (entry.contains("*")) {
            return host.matches(pattern(entry));
        }
        if (address != null) {
            Matcher range = RANGE.matcher(entry);
            return range.matches()
                    ? isInRange(address, literal(range.group(1)), Integer.parseInt(range.group(2)))
                    : address.equals(literal(entry));
        }
        String domain = entry.replaceAll("^\\.|\\.$", "");
        return host.equals(domain) || host.endsWith("." + domain);
    }

    private static String pattern(String entry) {
        return Arrays.stream(entry.split("\\*", -1)).map(Pattern::quote).collect(Collectors.joining(".*"));
    }

    private static boolean isInRange(InetAddress address, @Nullable InetAddress network, int prefixBits) {
        if (network == null || network.getAddress().length != address.getAddress().length) {
            return false;
        }
        BigInteger difference = new BigInteger(1, address.getAddress()).xor(new BigInteger(1, network.getAddress()));
        return difference.bitLength() <= address.getAddress().length * Byte.SIZE - prefixBits;
    }

    /** Returns null if the text is not an IP address. */
    private static @Nullable InetAddress literal(String text) {
        try {
            return InetAddress.ofLiteral(text);
        } catch (IllegalArgumentException name) {
            return null;
        }
    }
}
