package io.daybook.ledger.metadata.zookeeper;

import io.daybook.base.Internal;
import io.daybook.base.config.Secret;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Threads;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaException.Kind;
import io.daybook.base.tls.TlsContexts;
import io.daybook.base.tls.TlsException;
import io.daybook.ledger.metadata.MetadataSecurity;
import io.daybook.ledger.metadata.SaslSettings;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.JdkSslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.security.auth.login.Configuration;
import javax.security.auth.login.LoginContext;
import javax.security.auth.login.LoginException;
import org.apache.zookeeper.DaybookTlsSocket;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.common.X509Util;
import org.apache.zookeeper.common.ZKConfig;
import org.jspecify.annotations.Nullable;

/**
 * Applies {@link MetadataSecurity} to connections to ZooKeeper. Every connection gets its configuration or its socket
 * from this class. It sets no system property, so clients in one JVM can have different settings.
 *
 * <p>Thread safety: may be called from any thread.
 *
 * @hidden
 */
@Internal
public final class ZooKeeperConnector implements AutoCloseable {
    /** Limits the response that lists the children of one node. */
    private static final int RESPONSE_BYTES_MAX = 64 << 20;

    private final SaslSettings sasl;
    private final @Nullable TlsContexts tls;
    private final TlsFailures failures;
    private final String passwordSection = PasswordLogins.newSection();

    private ZooKeeperConnector(MetadataSecurity security, @Nullable TlsContexts tls) {
        this.sasl = security.sasl();
        this.tls = tls;
        this.failures = new TlsFailures(security.tls().files());
    }

    /**
     * Reads the files that {@code security} names, and starts to watch the TLS files for renewals.
     *
     * @param security the TLS and SASL settings
     * @throws MetaException of kind REFUSED if a file or the JAAS section cannot be used
     */
    public static ZooKeeperConnector open(MetadataSecurity security) {
        ZooKeeperConnector connector;
        try {
            connector = new ZooKeeperConnector(
                    security,
                    security.tls().on() ? TlsContexts.open(security.tls().files(), "db-zookeeper") : null);
        } catch (TlsException unusable) {
            throw new MetaException(Kind.REFUSED, "cannot use metadata.tls: " + unusable.getMessage(), unusable);
        }
        try {
            connector.clientConfig();
            return connector;
        } catch (IOException unusable) {
            connector.close();
            throw new MetaException(Kind.REFUSED, String.valueOf(unusable.getMessage()), unusable);
        }
    }

    /**
     * Returns the configuration for one ZooKeeper handle, with the current SASL password.
     *
     * @throws IOException if the password file or the JAAS section cannot be used
     */
    public ZKClientConfig clientConfig() throws IOException {
        ZKClientConfig config = tls == null ? new PlainConfig() : new EncryptedConfig(tls);
        config.setProperty(ZKConfig.JUTE_MAXBUFFER, Integer.toString(RESPONSE_BYTES_MAX));
        // ZooKeeperWatches registers all watches again after a reconnection.
        config.setProperty(ZKClientConfig.DISABLE_AUTO_WATCH_RESET, "true");
        if (sasl.on()) {
            configureSasl(config);
        } else if (config.isSaslClientEnabled() && !hasJaasSection(jaasSection(config))) {
            // With SASL enabled, ZooKeeper makes a reverse DNS lookup before each connection, even without a login.
            config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "false");
        }
        return config;
    }

    private void configureSasl(ZKClientConfig config) throws IOException {
        config.setProperty(ZKClientConfig.ENABLE_CLIENT_SASL_KEY, "true");
        // In its FIPS mode, which is the default, ZooKeeper refuses DIGEST-MD5.
        config.setProperty(X509Util.FIPS_MODE_PROPERTY, "false");
        String user = sasl.user();
        Path passwordFile = sasl.passwordFile();
        if (user != null && passwordFile != null) {
            PasswordLogins.put(passwordSection, user, readPassword(passwordFile));
            config.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, passwordSection);
            // DIGEST-MD5 does not use the principal, but without one ZooKeeper derives it by a reverse DNS lookup.
            config.setProperty(ZKClientConfig.ZOOKEEPER_SERVER_PRINCIPAL, "zookeeper");
            return;
        }
        config.setProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, sasl.jaasSection());
        config.setProperty(ZKClientConfig.ZK_SASL_CLIENT_CANONICALIZE_HOSTNAME, "false");
        if (sasl.serverPrincipal() != null) {
            config.setProperty(ZKClientConfig.ZOOKEEPER_SERVER_PRINCIPAL, sasl.serverPrincipal());
        }
        if (!hasJaasSection(jaasSection(config))) {
            throw new IOException(
                    "metadata.sasl.jaas-section is '%s', but the JVM's JAAS configuration has no such section; name its file with -Djava.security.auth.login.config=FILE"
                            .formatted(sasl.jaasSection()));
        }
    }

    private static Secret readPassword(Path file) throws IOException {
        try {
            return Secret.in(file);
        } catch (IOException unreadable) {
            throw new IOException("cannot use metadata.sasl.password-file " + FileReason.of(unreadable), unreadable);
        }
    }

    private static String jaasSection(ZKClientConfig config) {
        return config.getProperty(ZKClientConfig.LOGIN_CONTEXT_NAME_KEY, ZKClientConfig.LOGIN_CONTEXT_NAME_KEY_DEFAULT);
    }

    private static boolean hasJaasSection(String name) throws IOException {
        try {
            return Configuration.getConfiguration().getAppConfigurationEntry(name) != null;
        } catch (SecurityException unreadable) {
            throw new IOException("cannot read the JVM's JAAS configuration: " + unreadable.getMessage(), unreadable);
        }
    }

    /**
     * Opens a blocking socket for a four-letter command. With TLS, the server's certificate has been verified.
     *
     * @param server the server's client port
     * @param timeout the timeout for connecting, and for each read
     * @throws IOException if the connection or the handshake fails
     */
    public Socket openSocket(HostPort server, Duration timeout) throws IOException {
        int millis = Math.toIntExact(timeout.toMillis());
        Socket socket = new Socket();
        try {
            socket.connect(new InetSocketAddress(server.host(), server.port()), millis);
            socket.setSoTimeout(millis);
            if (tls == null) {
                return socket;
            }
            JdkSslContext context = (JdkSslContext) tls.client();
            SSLSocket encrypted = (SSLSocket)
                    context.context().getSocketFactory().createSocket(socket, server.host(), server.port(), true);
            // The engine has the configured protocol versions and host name verification.
            encrypted.setSSLParameters(context.newEngine(ByteBufAllocator.DEFAULT, server.host(), server.port())
                    .getSSLParameters());
            encrypted.startHandshake();
            return encrypted;
        } catch (IOException failure) {
            socket.close();
            throw failure;
        }
    }

    /**
     * Tries the login of the configured JAAS section, because ZooKeeper's client only logs why that has failed.
     *
     * @return a future that completes on another thread with the reason, or with null if there is no such failure
     */
    static CompletableFuture<@Nullable String> findJaasFailure(SaslSettings sasl) {
        String section = sasl.jaasSection();
        if (section == null) {
            return CompletableFuture.completedFuture(null);
        }
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        LoginContext login = new LoginContext(section);
                        login.login();
                        login.logout();
                        return null;
                    } catch (LoginException failure) {
                        return "the login with the JAAS section '%s' has failed (%s); check its principal and keytab"
                                .formatted(
                                        section,
                                        String.valueOf(failure.getMessage()).strip());
                    }
                },
                Threads.threadPerTask("db-zookeeper-probe"));
    }

    /** Returns whether the settings name a SASL login, without which no connection may be used. */
    boolean requiresSasl() {
        return sasl.on();
    }

    TlsFailures failures() {
        return failures;
    }

    @Override
    public void close() {
        PasswordLogins.remove(passwordSection);
        if (tls != null) {
            tls.close();
        }
    }

    /**
     * ZooKeeper's client configuration. Copying the system properties into it initializes TLS and reads the JDK's trust
     * store, which is slow, so that step is skipped if none of ZooKeeper's properties is set.
     */
    private static class PlainConfig extends ZKClientConfig {
        @Override
        protected void handleBackwardCompatibility() {
            if (System.getProperties().stringPropertyNames().stream()
                    .anyMatch(name -> name.startsWith("zookeeper.") || name.equals(JGSS_NATIVE))) {
                super.handleBackwardCompatibility();
            }
        }
    }

    private final class EncryptedConfig extends PlainConfig implements DaybookTlsSocket.Engines {
        private final TlsContexts contexts;

        EncryptedConfig(TlsContexts contexts) {
            this.contexts = contexts;
            setProperty(ZOOKEEPER_CLIENT_CNXN_SOCKET, DaybookTlsSocket.class.getName());
            // A system property must not make ZooKeeper add a second TLS layer.
            setProperty(SECURE_CLIENT, "false");
        }

        /** The certificate must name the host as the URI does. {@code getHostString} makes no reverse DNS lookup. */
        @Override
        public SSLEngine newEngine(InetSocketAddress server) {
            return contexts.client().newEngine(ByteBufAllocator.DEFAULT, server.getHostString(), server.getPort());
        }

        @Override
        public void onAccepted(InetSocketAddress server) {
            failures.onAccepted(server);
        }

        @Override
        public void onFailed(InetSocketAddress server, boolean handshakeDone, Throwable cause) {
            failures.onFailed(server, handshakeDone, cause);
        }
    }
}
