package io.daybook.proxy.client;

import io.daybook.base.config.ConfigProblems;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.Secret;
import io.daybook.base.error.Check;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsConfig;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.proxy.wire.ProxyTls;
import io.daybook.proxy.wire.TokenFile;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * How a program reaches proxies: section {@code client.proxy} of a configuration file.
 *
 * @param tokenFile holds the token that goes with each request, and may get another one at any time; null: none does
 * @param tls the authorities by which it knows proxies, and its own certificate if it has one; null: no TLS
 */
public record ProxyClientConfig(
        @Nullable Path tokenFile, @Nullable TlsConfig tls) {
    private static final String SECTION = "proxy";
    private static final Pattern SELECTS_STREAMS = Pattern.compile("(.*\\.)?(namespace|stream-root)|metadata\\.uri");

    /** Without a token or TLS. */
    public static final ProxyClientConfig DEFAULT = new ProxyClientConfig(null, null);

    /** Reads what is of interest in section {@code client}; problems are recorded there. */
    public static ProxyClientConfig from(ConfigSection client) {
        ConfigSection section = client.section(SECTION);
        String file = section.text("token-file", "");
        TlsConfig tls = TlsConfig.from(section.section("tls"));
        if (tls.certificate() != null && tls.authorities() == null) {
            section.section("tls").problem("authorities", "is missing; name the file by which proxies are known");
        }
        try {
            return new ProxyClientConfig(file.isEmpty() ? null : Path.of(file), tls.authorities() == null ? null : tls);
        } catch (InvalidPathException noPath) {
            section.problem("token-file", "'%s' is no name of a file".formatted(file));
            return DEFAULT;
        }
    }

    /**
     * The settings that a program gives as text, such as {@code client.proxy.token-file}. Those of ledger clients are left alone.
     *
     * @throws ConfigProblems names what is wrong
     * @throws IllegalArgumentException if a setting selects a cluster or a namespace
     */
    public static ProxyClientConfig of(Map<?, ?> settings) {
        Map<Object, Object> ours = new LinkedHashMap<>();
        settings.forEach((key, value) -> {
            if (String.valueOf(key).startsWith("client." + SECTION + ".")) {
                ours.put(key, value);
            }
            Check.argument(
                    !SELECTS_STREAMS.matcher(String.valueOf(key)).matches(),
                    "%s cannot be set for a daybook:// address: a proxy serves the cluster and namespace that it was started with",
                    key);
        });
        ConfigTree tree = ConfigTree.of("client settings", ours);
        ProxyClientConfig config = from(tree.section("client"));
        tree.check();
        return config;
    }

    /** The connections that it asks for, to be closed by the caller. Fails with TlsException if a file cannot be used. */
    public ProxyLinks links() {
        Supplier<@Nullable Secret> token =
                tokenFile == null ? () -> null : new TokenFile(tokenFile, SystemClock.INSTANCE);
        return tls == null ? ProxyLinks.plain(token) : ProxyLinks.over(ProxyTls.open(tls), token);
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link ProxyClientConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private @Nullable Path tokenFile;
        private @Nullable TlsConfig tls;

        private Builder(ProxyClientConfig from) {
            tokenFile = from.tokenFile;
            tls = from.tls;
        }

        /** Sets the file with the token that is sent with each request, or null to send none. */
        public Builder tokenFile(@Nullable Path tokenFile) {
            this.tokenFile = tokenFile;
            return this;
        }

        /** Sets the certificates for connections to proxies, or null for plaintext. */
        public Builder tls(@Nullable TlsConfig tls) {
            this.tls = tls;
            return this;
        }

        /** Returns the configuration. The builder can be used again. */
        public ProxyClientConfig build() {
            return new ProxyClientConfig(tokenFile, tls);
        }
    }
}
