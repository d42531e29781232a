package io.daybook.proxy.server;

import io.daybook.admin.HostNames;
import io.daybook.admin.OriginFilter;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import io.netty.util.NetUtil;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The host names that a proxy accepts, and the web origins that may use it. In both lists, {@code *} allows any value.
 *
 * @param hosts the accepted values of the Host header, without port, in addition to the proxy's own names. If the list
 *     is empty, a proxy that is not bound to a loopback address accepts any host.
 * @param corsOrigins the origins of other sites whose pages may send requests, such as {@code https://app.example}
 */
public record OriginConfig(List<String> hosts, List<String> corsOrigins) {
    static final String ANY = OriginFilter.ANY;

    private static final Pattern HOST = Pattern.compile("[a-z0-9_.-]+");
    private static final Pattern ORIGIN =
            Pattern.compile("([a-z][a-z0-9+.-]*)://([a-z0-9_.-]+|\\[[0-9a-f:]+])(:[0-9]{1,5})?/?");

    /** Allows no additional hosts and no other origins. */
    public static final OriginConfig DEFAULT = new OriginConfig(List.of(), List.of());

    public OriginConfig {
        hosts = hosts.stream().map(OriginConfig::host).toList();
        corsOrigins = corsOrigins.stream().map(OriginConfig::origin).toList();
    }

    /**
     * Parses {@code proxy.allowed-hosts} and {@code proxy.cors.origins}. Invalid values are reported to {@code section}
     * instead of being thrown.
     */
    static OriginConfig from(ConfigSection section) {
        return new OriginConfig(
                read(section, "allowed-hosts", OriginConfig::host),
                read(section.section("cors"), "origins", OriginConfig::origin));
    }

    private static List<String> read(ConfigSection section, String key, UnaryOperator<String> parser) {
        try {
            return section.texts(key).stream().map(parser).toList();
        } catch (IllegalArgumentException invalid) {
            section.problem(key, String.valueOf(invalid.getMessage()));
            return List.of();
        }
    }

    private static String host(String text) {
        String host = HostNames.normalize(text);
        Check.argument(
                host.equals(ANY) || HOST.matcher(host).matches() || NetUtil.isValidIpV6Address(host),
                "'%s' is not a host name or address; write it without scheme, port or wildcard, such as logs.example",
                text);
        return host;
    }

    /** Returns the origin as browsers send it: in lower case, without a default port or a trailing slash. */
    private static String origin(String text) {
        if (text.equals(ANY)) {
            return text;
        }
        Matcher parts = ORIGIN.matcher(text.toLowerCase(Locale.ROOT));
        Check.argument(
                parts.matches(),
                "'%s' is not an origin; write scheme, host and port without path or wildcard, such as"
                        + " https://app.example:8443",
                text);
        String scheme = parts.group(1);
        String port = parts.group(3);
        boolean implied = port == null
                || (scheme.equals("http") && port.equals(":80"))
                || (scheme.equals("https") && port.equals(":443"));
        return scheme + "://" + parts.group(2) + (implied ? "" : port);
    }
}
