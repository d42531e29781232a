package io.daybook.zookeeper;

import io.daybook.base.tls.PeerName;
import io.daybook.base.tls.TlsContexts;
import io.netty.util.NetUtil;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a certificate belongs to a member of the ensemble. Members can change any metadata, so a certificate
 * from the right authority is not sufficient.
 *
 * <ul>
 *   <li>The certificate must be valid for a server, also when the peer has opened the connection.
 *   <li>If it has a Daybook identity, that must be of the kind {@code zookeeper} and of this cluster. A bookie on a
 *       member's host is therefore rejected.
 *   <li>On an outgoing connection, it must name the host to which this member has connected.
 *   <li>On an incoming connection, a certificate without a Daybook identity must name the host of some member. The
 *       peer's address is not examined, because that would need reverse DNS.
 * </ul>
 */
final class MemberTrust extends X509ExtendedTrustManager {
    private static final Logger LOG = LoggerFactory.getLogger(MemberTrust.class);
    // The type numbers of subject alternative names (RFC 5280).
    private static final int DNS_NAME = 2;
    private static final int IP_ADDRESS = 7;
    // The key exchange algorithm that the JDK reports for TLS 1.3.
    private static final String TLS_13 = "UNKNOWN";

    private final TlsContexts contexts;
    private final List<MemberAddress> members;
    private volatile String lastRejection = "";

    MemberTrust(TlsContexts contexts, List<MemberAddress> members) {
        this.contexts = contexts;
        this.members = members;
    }

    /** Refuses to start with a certificate that the other members would reject. */
    void checkOwnCertificate(String host) {
        X509Certificate certificate = contexts.credentials().chain().get(0);
        try {
            checkIdentity(certificate, host);
        } catch (CertificateException unsuitable) {
            throw new MetadataServerException.Refused(
                    "zookeeper.tls.certificate cannot be used in the ensemble: %s; issue one with 'daybook tls init DIR zookeeper/NAME@%s'"
                            .formatted(unsuitable.getMessage(), host),
                    unsuitable);
        }
    }

    /** @param host the host that the certificate must name, or null if the peer has opened the connection */
    private void check(X509Certificate[] chain, @Nullable String host) throws CertificateException {
        try {
            contexts.trust().checkServerTrusted(chain, TLS_13);
            checkIdentity(chain[0], host);
        } catch (CertificateException rejected) {
            String message = "rejected %s as a member of the ZooKeeper ensemble: %s"
                    .formatted(chain[0].getSubjectX500Principal().getName(), rejected.getMessage());
            if (!message.equals(lastRejection)) {
                lastRejection = message;
                LOG.warn("{}", message);
            }
            throw rejected;
        }
    }

    private void checkIdentity(X509Certificate certificate, @Nullable String host) throws CertificateException {
        PeerName peer = PeerName.of(certificate);
        PeerName own = contexts.credentials().name();
        if (peer != null && !peer.kind().equals(PeerName.ZOOKEEPER)) {
            throw new CertificateException("the certificate belongs to %s, not to a ZooKeeper server".formatted(peer));
        }
        if (peer != null && own != null && !peer.cluster().equals(own.cluster())) {
            throw new CertificateException("the certificate belongs to the cluster '%s'".formatted(peer.cluster()));
        }
        Collection<List<?>> names = Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.of());
        if (host != null && !includes(names, host)) {
            throw new CertificateException("the certificate is not valid for the host " + host);
        }
        if (host == null && peer == null && members.stream().noneMatch(member -> includes(names, member.host()))) {
            throw new CertificateException("the certificate is not valid for any host in zookeeper.servers");
        }
    }

    /** Matches a host against subject alternative names. A wildcard stands for exactly the first label (RFC 9525). */
    static boolean includes(Collection<List<?>> names, String host) {
        byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
        String name = host.replaceFirst("\\.$", "");
        String wildcard = name.replaceFirst("^[^.]+\\.", "*.");
        for (List<?> each : names) {
            if (each.get(1) instanceof String value
                    && (address != null
                            ? each.get(0).equals(IP_ADDRESS)
                                    && Arrays.equals(address, NetUtil.createByteArrayFromIpAddressString(value))
                            : each.get(0).equals(DNS_NAME)
                                    && (value.equalsIgnoreCase(name) || value.equalsIgnoreCase(wildcard)))) {
                return true;
            }
        }
        return false;
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        // This is the configured name or address. Unlike getHostName, it involves no reverse lookup.
        check(chain, ((InetSocketAddress) socket.getRemoteSocketAddress()).getHostString());
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkServerTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException("the host name of a member cannot be verified without its socket");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        check(chain, null);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        check(chain, null);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        check(chain, null);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return contexts.trust().getAcceptedIssuers();
    }
}
