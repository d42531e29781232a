package io.daybook.base.tls;

import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Netty's contexts for the files of a {@link TlsConfig}, renewed within two seconds after the files change; connections that exist stay as they are.
 *
 * <p>What changed is used only when all files together are valid: until then the set before stays in use, and the log says why. The contents decide, not the
 * times of the files. Ask for a context at each new connection, and keep none.
 *
 * <p><b>Threads.</b> Has one of its own for files and the arithmetic of handshakes. All methods are safe from any.
 */
public final class TlsContexts implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(TlsContexts.class);

    private static final Duration LOOK_EVERY = Duration.ofSeconds(2);
    private static final Duration WARN_BEFORE = Duration.ofDays(14);
    private static final Duration WARN_EVERY = Duration.ofDays(1);
    private static final long SESSION_SECONDS = 300; // a session may be resumed without a new look at the certificate
    private static final String[] NEW_ONLY = {"TLSv1.3"};
    private static final String[] NEW_AND_OLD = {"TLSv1.3", "TLSv1.2"};

    private final TlsConfig config;
    private final Clock clock;
    private final ThreadLoop loop;
    private final PeerTrust trust = new PeerTrust();

    private volatile Current current;
    private @Nullable String complaint; // this and below: the loop only
    private long warnedNanos;
    private boolean warned;

    /** What is in use. */
    private record Current(
            TlsFiles files,
            TlsCredentials credentials,
            @Nullable SslContext server,
            SslContext client) {}

    private TlsContexts(TlsConfig config, Clock clock, TlsFiles files, TlsCredentials credentials, ThreadLoop loop) {
        this.config = config;
        this.clock = clock;
        this.loop = loop;
        this.current = contexts(files, credentials);
    }

    /**
     * Reads the files and goes on watching them. Blocks for reading. Fails with {@link TlsException}, which names the file.
     *
     * @param name of the thread, such as {@code db}
     */
    public static TlsContexts open(TlsConfig config, String name) {
        return open(config, name, SystemClock.INSTANCE);
    }

    static TlsContexts open(TlsConfig config, String name, Clock clock) {
        TlsFiles files = TlsFiles.read(config);
        TlsCredentials credentials = files.credentials();
        ThreadLoop loop = ThreadLoop.start(name + "-tls", SystemClock.INSTANCE);
        TlsContexts contexts;
        try {
            contexts = new TlsContexts(config, clock, files, credentials, loop);
        } catch (TlsException refused) {
            loop.close();
            throw refused;
        }
        loop.execute(() -> {
            String doubt = credentials.refusedByOwnAuthorities(contexts.now());
            if (doubt != null && !credentials.authorities().isEmpty()) {
                LOG.warn(
                        "peers with the authorities of {} refuse the {}: {}", config.authorities(), credentials, doubt);
            }
            contexts.lookAgain();
        });
        return contexts;
    }

    private Current contexts(TlsFiles files, TlsCredentials credentials) {
        String[] versions = config.oldVersions() ? NEW_AND_OLD : NEW_ONLY;
        try {
            SslContextBuilder client = SslContextBuilder.forClient().endpointIdentificationAlgorithm("HTTPS");
            SslContext server = null;
            if (credentials.key() != null) {
                client.keyManager(credentials.key(), credentials.chain());
                server = common(SslContextBuilder.forServer(credentials.key(), credentials.chain()), versions)
                        .clientAuth(ClientAuth.NONE)
                        .build();
            }
            SslContext opening = common(client, versions).build();
            trust.believe(credentials.authorities()); // last, since nothing may change if one of these is refused
            return new Current(files, credentials, server, opening);
        } catch (SSLException | IllegalArgumentException refused) {
            throw new TlsException("the %s cannot be used: %s".formatted(credentials, refused.getMessage()), refused);
        }
    }

    private SslContextBuilder common(SslContextBuilder builder, String... versions) {
        return builder.sslProvider(SslProvider.JDK)
                .trustManager(trust)
                .protocols(versions)
                .sessionTimeout(SESSION_SECONDS);
    }

    /**
     * For connections that others open. It asks them for no certificate: whoever wants one says so to the engine of the connection.
     *
     * @throws TlsException if there is no certificate to show
     */
    public SslContext server() {
        SslContext server = current.server;
        if (server == null) {
            throw new TlsException("a server needs a certificate with its key; set certificate", null);
        }
        return server;
    }

    /** For connections that this process opens; a handler made with host and port verifies the host. */
    public SslContext client() {
        return current.client;
    }

    /** The keys and certificates in use. */
    public TlsCredentials credentials() {
        return current.credentials;
    }

    /** Believes whom the authorities in use at the moment of a handshake vouch for. */
    public X509ExtendedTrustManager trust() {
        return trust;
    }

    /** Where the arithmetic of handshakes is best done: it takes a millisecond, which connections on a loop would wait. */
    public Executor executor() {
        return loop;
    }

    // ---- watching; on the loop

    private void lookAgain() {
        look();
        loop.schedule(LOOK_EVERY.toNanos(), this::lookAgain);
    }

    /** Uses what the files say now, if it is valid. */
    void look() {
        Current before = current;
        try {
            TlsFiles files = TlsFiles.read(config);
            if (!files.sameAs(before.files)) {
                change(before, files);
            }
            complaint = null;
        } catch (TlsException unusable) {
            if (!Objects.equals(complaint, unusable.getMessage())) {
                complaint = unusable.getMessage();
                LOG.error(
                        "the {} stays in use, since what replaces it is not valid: {}", before.credentials, complaint);
            }
        }
        warnOfExpiry();
    }

    private void change(Current before, TlsFiles files) {
        TlsCredentials next = files.credentials();
        Instant now = now();
        Instant expiry = next.expiry();
        if (expiry != null && expiry.isBefore(now)) {
            throw new TlsException("the %s expired at %s".formatted(next, expiry), null);
        }
        String refused = next.refusedByOwnAuthorities(now);
        if (refused != null && before.credentials.refusedByOwnAuthorities(now) == null) {
            throw new TlsException("the %s does not lead to the authorities: %s".formatted(next, refused), null);
        }
        current = contexts(files, next);
        warned = false;
        LOG.info("the {} is in use now, until {}", next, expiry);
    }

    private void warnOfExpiry() {
        Instant expiry = current.credentials.expiry();
        long nanos = clock.nanos();
        if (expiry == null
                || now().plus(WARN_BEFORE).isBefore(expiry)
                || (warned && nanos - warnedNanos < WARN_EVERY.toNanos())) {
            return;
        }
        warned = true;
        warnedNanos = nanos;
        LOG.warn(
                "the {} {} at {}; replace the file, the process need not restart",
                current.credentials,
                expiry.isBefore(now()) ? "expired" : "expires",
                expiry);
    }

    private Instant now() {
        return Instant.ofEpochMilli(clock.millis());
    }

    /** Ends the thread. Contexts that are in use stay valid. */
    @Override
    public void close() {
        loop.close();
    }
}
