package io.daybook.base.tls;

import io.daybook.base.error.Check;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.Nullable;

/**
 * Who a certificate belongs to, as the URI in it says: {@code daybook://<cluster>/<kind>/<name>}.
 *
 * @param cluster name of the cluster, which its authority chose
 * @param kind {@code bookie}, {@code client} or {@code proxy}
 * @param name a bookie's id, or the name of a program or person
 */
public record PeerName(String cluster, String kind, String name) {
    public static final String BOOKIE = "bookie";
    public static final String CLIENT = "client";
    public static final String PROXY = "proxy";

    private static final int URI_NAME = 6; // type of an alternative name, RFC 5280
    private static final Pattern FORM =
            Pattern.compile("daybook://([A-Za-z0-9._-]{1,100})/(bookie|client|proxy)/([A-Za-z0-9._:-]{1,200})");

    public PeerName {
        String uri = "daybook://%s/%s/%s".formatted(cluster, kind, name);
        Check.argument(
                FORM.matcher(uri).matches(),
                "'%s' names no peer: it is daybook://<cluster>/bookie, client or proxy/<name>, of letters, digits, '.', '_', '-' and ':'",
                uri);
    }

    /** The peer that {@code uri} names, or null if it is no such URI. */
    public static @Nullable PeerName parse(String uri) {
        Matcher parts = FORM.matcher(uri);
        return parts.matches() ? new PeerName(parts.group(1), parts.group(2), parts.group(3)) : null;
    }

    /** The peer that {@code certificate} names, or null if it has no such URI, as those made for BookKeeper have none. */
    public static @Nullable PeerName of(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            if (names == null) {
                return null;
            }
            for (List<?> name : names) {
                PeerName peer = name.get(0).equals(URI_NAME) ? parse((String) name.get(1)) : null;
                if (peer != null) {
                    return peer;
                }
            }
            return null;
        } catch (CertificateParsingException unreadable) {
            return null; // then it names nobody
        }
    }

    /**
     * The identity that access rules know the owner of {@code certificate} by: {@code <kind>/<name>} of its URI, without one {@code subject/} and its common name,
     * or null if it has neither.
     */
    public static @Nullable String identity(X509Certificate certificate) {
        PeerName peer = of(certificate);
        return peer != null ? peer.toString() : commonName(certificate);
    }

    private static @Nullable String commonName(X509Certificate certificate) {
        try {
            for (Rdn part : new LdapName(certificate.getSubjectX500Principal().getName()).getRdns()) {
                if (part.getType().equalsIgnoreCase("CN")) {
                    return "subject/" + part.getValue();
                }
            }
            return null;
        } catch (InvalidNameException unreadable) {
            return null;
        }
    }

    /** The URI that a certificate holds. */
    public String uri() {
        return "daybook://%s/%s/%s".formatted(cluster, kind, name);
    }

    /** As access rules write it, such as {@code bookie/b1}. */
    @Override
    public String toString() {
        return kind + "/" + name;
    }
}
