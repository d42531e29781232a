package io.daybook.base.tls;

import io.daybook.base.error.Check;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The identity in a Daybook certificate, which is stored as a subject alternative name of the form
 * {@code daybook://<cluster>/<kind>/<name>}.
 *
 * @param cluster the name of the cluster, as chosen by its certificate authority
 * @param kind {@code bookie}, {@code client}, {@code proxy} or {@code zookeeper}
 * @param name the id of a bookie, or the name of a program or person
 */
public record PeerName(String cluster, String kind, String name) {
    public static final String BOOKIE = "bookie";
    public static final String CLIENT = "client";
    public static final String PROXY = "proxy";
    public static final String ZOOKEEPER = "zookeeper";

    // The type number of a URI subject alternative name (RFC 5280).
    private static final int URI_NAME = 6;
    private static final Pattern URI_PATTERN = Pattern.compile(
            "daybook://([A-Za-z0-9._-]{1,100})/(bookie|client|proxy|zookeeper)/([A-Za-z0-9._:-]{1,200})");

    // The authority keeps a URI apart from the subjects of tokens, such as system:serviceaccount:NAMESPACE:NAME.
    private static final Pattern FOREIGN_URI = Pattern.compile("(?!(?i)daybook:)[A-Za-z][A-Za-z0-9+.-]*://\\p{Graph}+");
    private static final String SUBJECT_PREFIX = "subject/";

    public PeerName {
        String uri = "daybook://%s/%s/%s".formatted(cluster, kind, name);
        Check.argument(
                URI_PATTERN.matcher(uri).matches(),
                "'%s' is not a valid peer name: expected daybook://<cluster>/<bookie, client, proxy or zookeeper>/<name>, with letters, digits, '.', '_', '-' and ':'",
                uri);
    }

    /** Parses an identity URI, or returns null if {@code uri} is not one. */
    public static @Nullable PeerName parse(String uri) {
        Matcher parts = URI_PATTERN.matcher(uri);
        return parts.matches() ? new PeerName(parts.group(1), parts.group(2), parts.group(3)) : null;
    }

    /** Returns the identity in {@code certificate}, or null if it has none, like certificates issued for BookKeeper. */
    public static @Nullable PeerName of(X509Certificate certificate) {
        return uris(certificate).stream()
                .flatMap(uri -> Stream.ofNullable(parse(uri)))
                .findFirst()
                .orElse(null);
    }

    private static List<String> uris(X509Certificate certificate) {
        try {
            Collection<List<?>> names = certificate.getSubjectAlternativeNames();
            return names == null
                    ? List.of()
                    : names.stream()
                            .filter(name -> name.get(0).equals(URI_NAME))
                            .map(name -> (String) name.get(1))
                            .distinct()
                            .toList();
        } catch (CertificateParsingException unreadable) {
            // Unparsable names give no identity.
            return List.of();
        }
    }

    /**
     * Returns the identity that a bookie's rules match for {@code certificate}. This is {@code <kind>/<name>} from its
     * Daybook URI, or else {@code subject/<most specific common name>}, or null if it has neither.
     */
    public static @Nullable String identity(X509Certificate certificate) {
        return resultOf(() -> requireIdentity(certificate));
    }

    /** Returns why {@code certificate} has no {@link #identity} and what to do about it, or null if it has one. */
    public static @Nullable String identityProblem(X509Certificate certificate) {
        return problemOf(() -> requireIdentity(certificate));
    }

    /**
     * Returns the principal that a proxy's rules match, or null if there is none. This is the {@link #identity}, or the
     * only URI of a certificate without a common name, such as a SPIFFE id. A bookie does not accept that, because it
     * leaves the clients with such certificates to its authentication plug-in.
     */
    public static @Nullable String principal(X509Certificate certificate) {
        return resultOf(() -> requirePrincipal(certificate));
    }

    /** Returns why {@code certificate} has no {@link #principal} and what to do about it, or null if it has one. */
    public static @Nullable String principalProblem(X509Certificate certificate) {
        return problemOf(() -> requirePrincipal(certificate));
    }

    private static @Nullable String resultOf(Supplier<String> name) {
        try {
            return name.get();
        } catch (TlsException reportedAsProblem) {
            return null;
        }
    }

    private static @Nullable String problemOf(Supplier<String> name) {
        try {
            var _ = name.get();
            return null;
        } catch (TlsException unusable) {
            return unusable.getMessage();
        }
    }

    private static String requireIdentity(X509Certificate certificate) {
        PeerName peer = of(certificate);
        return peer != null
                ? peer.toString()
                : SUBJECT_PREFIX + SubjectName.commonName(certificate.getSubjectX500Principal());
    }

    private static String requirePrincipal(X509Certificate certificate) {
        X500Principal subject = certificate.getSubjectX500Principal();
        List<String> uris = uris(certificate);
        if (uris.isEmpty() || of(certificate) != null || SubjectName.hasCommonName(subject)) {
            return requireIdentity(certificate);
        }
        if (uris.size() > 1 || !FOREIGN_URI.matcher(uris.getFirst()).matches()) {
            throw SubjectName.unusable(
                    subject,
                    "has no common name (CN), and it does not have exactly one URI such as spiffe://HOST/PATH");
        }
        return uris.getFirst();
    }

    /**
     * Returns the identity of a certificate that has this subject and no URI, or null if it has none.
     *
     * @throws IllegalArgumentException if {@code subject} is not a distinguished name
     */
    public static @Nullable String identityOfSubject(String subject) {
        return resultOf(() -> SUBJECT_PREFIX + SubjectName.commonName(new X500Principal(subject)));
    }

    /** Returns the URI to put into a certificate. */
    public String uri() {
        return "daybook://%s/%s/%s".formatted(cluster, kind, name);
    }

    /** Returns the form that access rules use, such as {@code bookie/b1}. */
    @Override
    public String toString() {
        return kind + "/" + name;
    }
}
