package io.daybook.proxy.access;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.error.Check;
import io.daybook.proxy.token.IssuerClient;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings for token authentication, from the section {@code proxy.tokens}.
 *
 * @param keys the files with verification keys
 * @param audience the required {@code aud} claim
 * @param lifeMax the longest accepted lifetime of a token
 * @param issuer the required {@code iss} claim, or empty. If neither {@code keys} nor {@code jwksUrl} is set, the keys
 *     are discovered from this URL.
 * @param jwksUrl the URL of a JWK set, or null
 * @param authorities the CA certificates for connections to the identity provider, or null for the JVM's defaults
 * @param refreshInterval how often the provider's keys are downloaded
 * @param ticketLife the longest lifetime of a {@link Ticket}
 * @param credential a file with the bearer token for downloads from the identity provider, or null
 */
public record AccessConfig(
        List<Path> keys,
        String audience,
        Duration lifeMax,
        String issuer,
        @Nullable URI jwksUrl,
        @Nullable Path authorities,
        Duration refreshInterval,
        Duration ticketLife,
        @Nullable Path credential) {
    private static final String SECURE_URL = "must be an https URL, or an http URL of a loopback address";
    private static final Duration LIFETIME_LIMIT = Duration.ofDays(366);

    /** The configuration that disables token authentication. */
    public static final AccessConfig NONE = new AccessConfig(List.of(), "daybook", Duration.ofHours(24));

    public AccessConfig {
        keys = List.copyOf(keys);
        Check.argument(!audience.isBlank(), "audience is empty; name the cluster, such as daybook");
        Check.argument(jwksUrl == null || IssuerClient.isSecureUrl(jwksUrl.toString()), "jwksUrl %s", SECURE_URL);
        Check.argument(
                issuer.isEmpty() || jwksUrl != null || !keys.isEmpty() || isDiscoverable(issuer),
                "issuer %s",
                SECURE_URL);
        Check.positive("refreshInterval", refreshInterval);
        Check.positive("ticketLife", ticketLife);
    }

    /** Creates a configuration that downloads keys without a credential. */
    public AccessConfig(
            List<Path> keys,
            String audience,
            Duration lifeMax,
            String issuer,
            @Nullable URI jwksUrl,
            @Nullable Path authorities,
            Duration refreshInterval,
            Duration ticketLife) {
        this(keys, audience, lifeMax, issuer, jwksUrl, authorities, refreshInterval, ticketLife, null);
    }

    /** Creates a configuration with keys from files, and without an issuer check. */
    public AccessConfig(List<Path> keys, String audience, Duration lifeMax) {
        this(keys, audience, lifeMax, "", null, null, Duration.ofMinutes(1), Duration.ofHours(1));
    }

    /** Parses the settings. Invalid values are reported to {@code section} instead of being thrown. */
    public static AccessConfig from(ConfigSection section) {
        List<Path> keys = section.paths("keys", NONE.keys);
        if (keys.stream().anyMatch(key -> key.startsWith("https:") || key.startsWith("http:"))) {
            section.problem("keys", "lists files; set proxy.tokens.jwks-url or proxy.tokens.issuer to a URL");
        }
        String issuer = section.text("issuer", "");
        String url = section.text("jwks-url", "");
        URI jwksUrl = IssuerClient.isSecureUrl(url) ? URI.create(url) : null;
        if (!url.isEmpty() && jwksUrl == null) {
            section.problem("jwks-url", SECURE_URL);
        }
        if (!issuer.isEmpty() && jwksUrl == null && keys.isEmpty() && !isDiscoverable(issuer)) {
            section.problem("issuer", SECURE_URL + ", unless proxy.tokens.keys or proxy.tokens.jwks-url is set");
            issuer = "";
        }
        Path authorities = section.path("authorities", Path.of(""));
        Path credential = section.path("download-credential", Path.of(""));
        String audience = section.text("audience", NONE.audience);
        if (audience.isBlank()) {
            section.problem("audience", "is empty; name the cluster, such as daybook");
            audience = NONE.audience;
        }
        AccessConfig config = new AccessConfig(
                keys,
                audience,
                section.duration("life-max", NONE.lifeMax, Duration.ofMinutes(1), LIFETIME_LIMIT),
                issuer,
                jwksUrl,
                authorities.toString().isEmpty() ? null : authorities,
                section.duration("refresh-interval", NONE.refreshInterval, Duration.ofSeconds(1), Duration.ofDays(1)),
                section.duration("ticket-life", NONE.ticketLife, Duration.ofSeconds(1), Duration.ofDays(1)),
                credential.toString().isEmpty() ? null : credential);
        if (config.credential != null && !config.downloadsKeys()) {
            section.problem(
                    "download-credential", "has no effect, because no keys are downloaded; set proxy.tokens.jwks-url");
        }
        if (config.authorities != null && !config.downloadsKeys()) {
            section.problem("authorities", "has no effect, because no keys are downloaded; set proxy.tokens.jwks-url");
        }
        return config;
    }

    private static boolean isDiscoverable(String issuer) {
        return IssuerClient.isSecureUrl(issuer) && !issuer.contains("?") && !issuer.contains("#");
    }

    /** Returns whether any source of keys is configured. */
    public boolean acceptsTokens() {
        return !keys.isEmpty() || downloadsKeys();
    }

    /** Returns whether keys are downloaded from an identity provider. */
    boolean downloadsKeys() {
        return jwksUrl != null || (!issuer.isEmpty() && keys.isEmpty());
    }
}
