package io.daybook.s3;

import java.net.URI;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the routes to a store in the environment variables and system properties of a process.
 *
 * <p>The first route follows the conventions of curl and the JDK. The AWS SDK by itself reads only the settings for
 * HTTP, and applies them to HTTPS too. Installations rely on that, for example with an internal store and an
 * {@code HTTPS_PROXY} that is meant for other programs. The SDK's route is therefore the second one, if it differs.
 */
final class WebProxySettings {
    private static final Logger LOG = LoggerFactory.getLogger(WebProxySettings.class);

    private final Map<String, String> environment;
    private final Properties properties;

    WebProxySettings(Map<String, String> environment, Properties properties) {
        this.environment = environment;
        this.properties = properties;
    }

    /** Returns one or two routes, the preferred one first. */
    List<S3Route> routes(URI url) {
        if (exclusions().contains(url)) {
            return List.of(S3Route.DIRECT);
        }
        S3Route preferred = conventionalRoute(url.getScheme());
        S3Route fallback = sdkRoute();
        if (preferred.proxy() == null && fallback.proxy() != null) {
            // An unusable setting must not send requests around a proxy that works.
            LOG.warn("connecting to {} {} instead of {}", url, fallback, preferred);
            return List.of(fallback);
        }
        return Objects.equals(preferred.proxy(), fallback.proxy()) ? List.of(preferred) : List.of(preferred, fallback);
    }

    /** {@code NO_PROXY} does not apply if {@code http.proxyHost} is set, as in the SDK. */
    NoProxyList exclusions() {
        boolean fromProperties = !property("http.proxyHost").isEmpty();
        return NoProxyList.parse(property("http.nonProxyHosts") + "," + (fromProperties ? "" : variable("no_proxy")));
    }

    private S3Route conventionalRoute(String scheme) {
        return Stream.of(fromProperties(scheme), fromProperties("http"), fromVariable(scheme), fromVariable("http"))
                .filter(Objects::nonNull)
                .findFirst()
                .orElse(S3Route.DIRECT);
    }

    private S3Route sdkRoute() {
        if (Stream.of("proxyHost", "proxyPort", "proxyUser", "proxyPassword", "nonProxyHosts")
                .anyMatch(name -> !property("http." + name).isEmpty())) {
            return Objects.requireNonNullElse(fromProperties("http"), S3Route.DIRECT);
        }
        // The SDK needs a scheme but connects in plaintext whatever it is, and does not decode the password.
        String url = variable("http_proxy");
        WebProxy proxy = url.contains("://") ? WebProxy.parse(url.replaceFirst("(?i)^https:", "http:")) : null;
        return proxy == null ? S3Route.DIRECT : S3Route.through(proxy, spelling("http_proxy"));
    }

    private @Nullable S3Route fromProperties(String scheme) {
        String host = property(scheme + ".proxyHost");
        if (host.isEmpty()) {
            return null;
        }
        String port = property(scheme + ".proxyPort");
        WebProxy address = WebProxy.parse((host.matches("[\\p{XDigit}.]*:.*:[\\p{XDigit}.]*") ? "[" + host + "]" : host)
                + ":"
                + (!port.isEmpty() ? port : scheme.equals("https") ? "443" : "80"));
        return address == null
                ? new S3Route(null, "directly (%1$s.proxyHost or %1$s.proxyPort is malformed)".formatted(scheme))
                : S3Route.through(
                        new WebProxy(
                                address.host(),
                                address.port(),
                                property(scheme + ".proxyUser"),
                                property(scheme + ".proxyPassword")),
                        scheme + ".proxyHost");
    }

    private @Nullable S3Route fromVariable(String scheme) {
        String name = scheme + "_proxy";
        if (variable(name).isEmpty()) {
            return null;
        }
        WebProxy proxy = WebProxy.parse(variable(name));
        return proxy == null
                ? new S3Route(null, "directly (%s does not have the form http://HOST:PORT)".formatted(spelling(name)))
                : S3Route.through(proxy.decoded(), spelling(name));
    }

    private String property(String name) {
        return properties.getProperty(name, "").strip();
    }

    private String variable(String name) {
        return environment.getOrDefault(spelling(name), "").strip();
    }

    /** The variable in lower case takes precedence, even if it is empty. */
    private String spelling(String name) {
        return environment.containsKey(name) ? name : name.toUpperCase(Locale.ROOT);
    }
}
