package io.daybook.proxy.client;

import io.daybook.base.Internal;
import io.daybook.base.config.ConfigProblems;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.config.Secret;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Loops;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsConfig;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.proxy.wire.ProxyTls;
import io.daybook.proxy.wire.TokenFile;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a client that connects to proxies.
 *
 * @param tokenFile the file with the token that is sent with each request; it may be replaced at any time. Null sends
 *     no token
 * @param tls the authorities that proxies are verified against, and the client's own certificate; null for plaintext
 * @param retryTimeout how long an operation is retried while proxies are unreachable or overloaded
 * @param queueSizeMax how many bytes of appends one writer holds before it rejects more with Throttled
 * @param targetBatchSize the size up to which appends are combined into one request
 * @param linger the longest time that a partial batch waits while requests are in flight; zero waits for a response
 * @param loops the number of event loop threads over which streams are spread
 */
public record ProxyClientConfig(
        @Nullable Path tokenFile,
        @Nullable TlsConfig tls,
        Duration retryTimeout,
        DataSize queueSizeMax,
        DataSize targetBatchSize,
        Duration linger,
        int loops) {
    private static final Duration DURATION_MAX = Duration.ofDays(365);

    /** Plaintext, without a token. */
    public static final ProxyClientConfig DEFAULT = new ProxyClientConfig(null, null);

    /**
     * Applications use {@link #builder}.
     *
     * @hidden
     */
    @Internal
    public ProxyClientConfig {
        Check.positive("retryTimeout", retryTimeout);
        Check.notNegative("linger", linger);
        Loops.checkClientCount(loops);
        Check.argument(
                retryTimeout.compareTo(DURATION_MAX) <= 0 && linger.compareTo(DURATION_MAX) <= 0,
                "retryTimeout and linger must not exceed 365 days, but are %s and %s",
                retryTimeout,
                linger);
        Check.argument(queueSizeMax.bytes() > 0, "queueSizeMax must be positive, but is %s", queueSizeMax);
        Check.argument(targetBatchSize.bytes() > 0, "targetBatchSize must be positive, but is %s", targetBatchSize);
    }

    /**
     * Creates a configuration with the default timeout and batching.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public ProxyClientConfig(@Nullable Path tokenFile, @Nullable TlsConfig tls) {
        this(
                tokenFile,
                tls,
                Duration.ofMinutes(1),
                DataSize.mebibytes(64),
                DataSize.kibibytes(128),
                Duration.ZERO,
                Loops.defaultClientCount());
    }

    /**
     * Reads the settings that apply to connections to proxies.
     *
     * @param client the section {@code client} of a configuration; invalid values are recorded there as problems
     * @return the configuration
     */
    public static ProxyClientConfig from(ConfigSection client) {
        ConfigSection proxy = client.section("proxy");
        ConfigSection stream = client.section("stream");
        Duration millisecond = Duration.ofMillis(1);
        DataSize kibibyte = DataSize.kibibytes(1);
        Duration giveUp = stream.duration("repair-give-up", DEFAULT.retryTimeout, millisecond, DURATION_MAX);
        return new ProxyClientConfig(
                tokenFile(proxy),
                tls(client),
                proxy.duration("retry-timeout", giveUp, millisecond, DURATION_MAX),
                stream.size("queue-size-max", DEFAULT.queueSizeMax, kibibyte, DataSize.gibibytes(1)),
                stream.size("target-batch-size", DEFAULT.targetBatchSize, kibibyte, DataSize.mebibytes(4)),
                stream.duration("linger", DEFAULT.linger, Duration.ZERO, Duration.ofSeconds(10)),
                client.integer("loops", DEFAULT.loops, 1, Loops.CLIENT_COUNT_MAX));
    }

    private static @Nullable Path tokenFile(ConfigSection proxy) {
        String file = proxy.text("token-file", "");
        try {
            return file.isEmpty() ? null : Path.of(file);
        } catch (InvalidPathException invalid) {
            proxy.problem("token-file", "'%s' is not a file name".formatted(file));
            return null;
        }
    }

    /**
     * Reads the TLS settings, and returns null for plaintext. If {@code client.tls.mode} is {@code required} and
     * {@code client.proxy.tls} has no authorities, the files of {@code client.tls} are used, so that the client never
     * falls back to plaintext.
     */
    private static @Nullable TlsConfig tls(ConfigSection client) {
        ConfigSection section = client.section("proxy").section("tls");
        TlsConfig forProxies = TlsConfig.from(section);
        ConfigSection general = client.section("tls");
        if (forProxies.authorities() != null && general.text("mode", "off").equals(TlsMode.REQUIRED.toString())) {
            // Connections to proxies use TLS, so the files in client.tls are not needed and may be incomplete.
            TlsConfig.from(general);
            return forProxies;
        }
        TlsSettings forBookies = TlsSettings.from(general, false);
        if (forProxies.authorities() != null) {
            return forProxies;
        }
        if (forProxies.certificate() != null) {
            section.problem(
                    "authorities", "is missing; name the file with the authorities that proxies are verified against");
        }
        return forBookies.mode() == TlsMode.REQUIRED ? forBookies.files() : null;
    }

    /**
     * Parses settings that are given as text.
     *
     * @param settings keys such as {@code client.proxy.token-file}, and their values
     * @return the configuration
     * @throws ConfigProblems if a key is unknown, a value is invalid, or a setting cannot be applied through a proxy
     * @throws IllegalArgumentException if a setting selects a cluster or a namespace
     */
    public static ProxyClientConfig of(Map<?, ?> settings) {
        return ProxySettings.parse(settings, ProxyClientConfig::from);
    }

    /**
     * Returns Armeria connections with this token and TLS, which the caller must close. Needs {@code armeria-grpc} on
     * the class path, which is not a dependency of the client.
     *
     * @deprecated the client does not use these connections; connect with {@code Daybook.connect}
     */
    @Deprecated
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
        private Duration retryTimeout;
        private DataSize queueSizeMax;
        private DataSize targetBatchSize;
        private Duration linger;
        private int loops;

        private Builder(ProxyClientConfig from) {
            tokenFile = from.tokenFile;
            tls = from.tls;
            retryTimeout = from.retryTimeout;
            queueSizeMax = from.queueSizeMax;
            targetBatchSize = from.targetBatchSize;
            linger = from.linger;
            loops = from.loops;
        }

        /**
         * Sets the file with the token that is sent with each request.
         *
         * @param tokenFile the file, or null to send no token
         * @return this builder
         */
        public Builder tokenFile(@Nullable Path tokenFile) {
            this.tokenFile = tokenFile;
            return this;
        }

        /**
         * Sets the certificates for connections to proxies.
         *
         * @param tls the certificate files, or null for plaintext
         * @return this builder
         */
        public Builder tls(@Nullable TlsConfig tls) {
            this.tls = tls;
            return this;
        }

        /**
         * Sets how long an operation is retried while proxies are unreachable or overloaded.
         *
         * @param retryTimeout the timeout, up to 365 days
         * @return this builder
         */
        public Builder retryTimeout(Duration retryTimeout) {
            this.retryTimeout = Objects.requireNonNull(retryTimeout, "retryTimeout must not be null");
            return this;
        }

        /**
         * Sets the capacity of each writer's queue.
         *
         * @param queueSizeMax the total size of the appends that have no result yet
         * @return this builder
         */
        public Builder queueSizeMax(DataSize queueSizeMax) {
            this.queueSizeMax = Objects.requireNonNull(queueSizeMax, "queueSizeMax must not be null");
            return this;
        }

        /**
         * Sets the size up to which appends are combined into one request.
         *
         * @param targetBatchSize the size
         * @return this builder
         */
        public Builder targetBatchSize(DataSize targetBatchSize) {
            this.targetBatchSize = Objects.requireNonNull(targetBatchSize, "targetBatchSize must not be null");
            return this;
        }

        /**
         * Sets the longest time that a partial batch waits while requests are in flight.
         *
         * @param linger the time; with zero, the batch waits until a response arrives
         * @return this builder
         */
        public Builder linger(Duration linger) {
            this.linger = Objects.requireNonNull(linger, "linger must not be null");
            return this;
        }

        /**
         * Sets the number of event loop threads over which streams are spread.
         *
         * @param loops the number, from 1 to 64
         * @return this builder
         */
        public Builder loops(int loops) {
            this.loops = loops;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public ProxyClientConfig build() {
            return new ProxyClientConfig(tokenFile, tls, retryTimeout, queueSizeMax, targetBatchSize, linger, loops);
        }
    }
}
