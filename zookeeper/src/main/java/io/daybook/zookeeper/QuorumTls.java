package io.daybook.zookeeper;

import io.daybook.base.tls.TlsContexts;
import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Gives ZooKeeper the SSL context for the connections between members. The context uses the current files of a
 * {@link TlsContexts} for each handshake, so that renewed certificates need no restart.
 *
 * <p>ZooKeeper instantiates this class by name, on whichever of a member's threads first needs a socket. Those threads
 * inherit the member's context from the thread that called {@link #runWith}.
 */
public final class QuorumTls implements Supplier<SSLContext> {
    // Kept short, because resuming a session does not validate the certificate again.
    private static final int SESSION_SECONDS = 300;
    private static final InheritableThreadLocal<SSLContext> CONTEXT = new InheritableThreadLocal<>();

    @Override
    public SSLContext get() {
        return Objects.requireNonNull(CONTEXT.get(), "this thread does not belong to a member with TLS");
    }

    /** Runs {@code startMember}, which must create all threads of the member, directly or through other threads. */
    static <T> T runWith(TlsContexts contexts, ZooKeeperConfig config, Callable<T> startMember) throws Exception {
        System.setProperty("zookeeper.ssl.quorum.context.supplier.class", QuorumTls.class.getName());
        System.setProperty("zookeeper.ssl.quorum.enabledProtocols", "TLSv1.3");
        MemberTrust trust = new MemberTrust(contexts, config.servers());
        trust.checkOwnCertificate(config.self().host());
        SSLContext context = SSLContext.getInstance("TLSv1.3");
        context.init(new KeyManager[] {new CurrentKey(contexts)}, new TrustManager[] {trust}, null);
        context.getClientSessionContext().setSessionTimeout(SESSION_SECONDS);
        context.getServerSessionContext().setSessionTimeout(SESSION_SECONDS);
        CONTEXT.set(context);
        try {
            return startMember.call();
        } finally {
            CONTEXT.remove();
        }
    }

    /** Offers the one key that is currently loaded. The JDK checks whether its algorithm suits the handshake. */
    private static final class CurrentKey extends X509ExtendedKeyManager {
        private static final String ALIAS = "member";

        private final TlsContexts contexts;

        CurrentKey(TlsContexts contexts) {
            this.contexts = contexts;
        }

        @Override
        public String[] getClientAliases(String keyType, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String[] getServerAliases(String keyType, Principal[] issuers) {
            return new String[] {ALIAS};
        }

        @Override
        public String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        @Override
        public String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
            return ALIAS;
        }

        @Override
        public X509Certificate[] getCertificateChain(String alias) {
            return contexts.credentials().chain().toArray(X509Certificate[]::new);
        }

        @Override
        public @Nullable PrivateKey getPrivateKey(String alias) {
            return contexts.credentials().key();
        }
    }
}
