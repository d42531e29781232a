package io.daybook.base.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * A trust manager whose certificate authorities can be replaced at run time. It applies the JDK's PKIX validation, and
 * also rejects keys that are too short. Thread-safe.
 */
final class PeerTrust extends X509ExtendedTrustManager {
    // Null if no authorities are configured, in which case no certificate is trusted.
    private volatile @Nullable X509ExtendedTrustManager delegate;
    // The connections whose client certificate must have an identity. An entry ends with its connection.
    private final Set<SSLEngine> identityRequired =
            Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    /** Makes the handshake of {@code engine} fail if the client presents a certificate without an identity. */
    void requireIdentity(SSLEngine engine) {
        identityRequired.add(engine);
    }

    /** Replaces the trusted certificate authorities. */
    void setAuthorities(List<X509Certificate> authorities) {
        delegate = authorities.isEmpty() ? null : createTrustManager(authorities);
    }

    private static X509ExtendedTrustManager createTrustManager(List<X509Certificate> authorities) {
        try {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (int i = 0; i < authorities.size(); i++) {
                store.setCertificateEntry("authority-" + i, authorities.get(i));
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            for (TrustManager each : factory.getTrustManagers()) {
                if (each instanceof X509ExtendedTrustManager extended) {
                    return extended;
                }
            }
            throw new TlsException("this JVM has no trust manager for X.509 certificates", null);
        } catch (IOException | GeneralSecurityException failure) {
            throw new TlsException("the authorities cannot be used: " + failure.getMessage(), failure);
        }
    }

    private X509ExtendedTrustManager delegateFor(X509Certificate[] chain) throws CertificateException {
        X509ExtendedTrustManager current = delegate;
        if (current == null) {
            throw new CertificateException("no authorities are configured, so no certificate is trusted");
        }
        for (X509Certificate each : chain) {
            if (TlsCredentials.isWeak(each.getPublicKey())) {
                throw new CertificateException(
                        "the key of " + each.getSubjectX500Principal().getName() + " is too short");
            }
        }
        return current;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        delegateFor(chain).checkClientTrusted(chain, type, engine);
        String problem = identityRequired.contains(engine) ? PeerName.principalProblem(chain[0]) : null;
        if (problem != null) {
            throw new CertificateException(problem);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        delegateFor(chain).checkServerTrusted(chain, type, engine);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        delegateFor(chain).checkClientTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        delegateFor(chain).checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        delegateFor(chain).checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        delegateFor(chain).checkServerTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        X509ExtendedTrustManager current = delegate;
        return current == null ? new X509Certificate[0] : current.getAcceptedIssuers();
    }
}
