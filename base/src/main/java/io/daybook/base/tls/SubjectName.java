package io.daybook.base.tls;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/**
 * Finds the most specific common name (CN) in the subject of a certificate.
 *
 * <p>A subject is a sequence of relative distinguished names (RDNs), each of which is a set of attributes. X.501 puts
 * the root of the directory first, so the last common name is the most specific one. Some authorities encode the
 * sequence in reverse, and then the last common name is a container that many people share, such as {@code Users}. The
 * position of the domain, country or organization shows which order a subject has.
 *
 * <p>This class reads the DER encoding. The JDK's string form prints some string types in hexadecimal, and replaces the
 * bytes that it cannot decode, which could give two people the same name.
 */
final class SubjectName {
    // The tags of ASN.1 string types.
    private static final int UTF8_STRING = 0x0c;
    private static final int PRINTABLE_STRING = 0x13;
    private static final int TELETEX_STRING = 0x14;
    private static final int IA5_STRING = 0x16;
    private static final int GENERAL_STRING = 0x1b;
    private static final int UNIVERSAL_STRING = 0x1c;
    private static final int BMP_STRING = 0x1e;

    private SubjectName() {}

    /** The levels of a directory, from its root to its leaves. */
    private enum Level {
        DOMAIN,
        ORGANIZATION,
        COMMON_NAME,
        USER_ID,
        /** An attribute that can stand anywhere, such as an email address. */
        NONE;

        static Level of(Element objectIdentifier) {
            return switch (HexFormat.of().formatHex(objectIdentifier.content())) {
                // DC and C
                case "0992268993f22c640119", "550406" -> DOMAIN;
                // L, ST, O and OU
                case "550407", "550408", "55040a", "55040b" -> ORGANIZATION;
                case "550403" -> COMMON_NAME;
                case "0992268993f22c640101" -> USER_ID;
                default -> NONE;
            };
        }
    }

    /** An attribute in the RDN with the index {@code rdn}. */
    private record Attribute(int rdn, Level level, Element value) {}

    /** A DER element. X500Principal has already validated the structure. */
    private record Element(int tag, byte[] content) {
        static List<Element> parseAll(byte[] encoded) {
            List<Element> elements = new ArrayList<>();
            for (ByteBuffer input = ByteBuffer.wrap(encoded); input.hasRemaining(); ) {
                int tag = input.get() & 0xff;
                byte[] content = new byte[readLength(input)];
                input.get(content);
                elements.add(new Element(tag, content));
            }
            return elements;
        }

        private static int readLength(ByteBuffer input) {
            byte first = input.get();
            if (first >= 0) {
                return first;
            }
            int length = 0;
            for (int bytes = first & 0x7f; bytes > 0; bytes--) {
                length = (length << 8) | (input.get() & 0xff);
            }
            return length;
        }

        List<Element> children() {
            return parseAll(content);
        }
    }

    static boolean hasCommonName(X500Principal subject) {
        return hierarchy(subject).stream().anyMatch(attribute -> attribute.level() == Level.COMMON_NAME);
    }

    /**
     * Returns the most specific common name, exactly as it is encoded.
     *
     * @throws TlsException if there is none, or if it is ambiguous, blank or not text; a less specific one is never used
     */
    static String commonName(X500Principal subject) {
        List<Attribute> all = hierarchy(subject);
        List<Attribute> attributes = all.stream()
                .filter(attribute -> attribute.level() != Level.USER_ID)
                .toList();
        List<Attribute> names = attributes.stream()
                .filter(attribute -> attribute.level() == Level.COMMON_NAME)
                .toList();
        if (names.isEmpty()) {
            throw unusable(subject, "has no common name (CN)");
        }
        int first = names.get(0).rdn();
        int last = names.getLast().rdn();
        int leaf = first != last && isReversed(subject, attributes, names.size()) ? first : last;
        List<String> values = names.stream()
                .filter(name -> name.rdn() == leaf)
                .map(name -> decode(subject, name.value()))
                .distinct()
                .toList();
        if (values.size() > 1) {
            throw ambiguous(subject);
        }
        if (isContainerOfUser(leaf, all)) {
            throw unusable(subject, "has a user id (UID) below its common name (CN), which other users can share");
        }
        return values.get(0);
    }

    /**
     * Returns whether the common name in an RDN is a container, as in {@code UID=alice,CN=users,DC=corp}. A name that is
     * directly below an organization is taken to be a person's, as in {@code UID=17,CN=Alice,O=corp}.
     */
    private static boolean isContainerOfUser(int rdn, List<Attribute> attributes) {
        for (int direction : new int[] {-1, 1}) {
            if (has(rdn + direction, Level.USER_ID, attributes)
                    && (has(rdn - direction, Level.DOMAIN, attributes)
                            || has(rdn - direction, Level.COMMON_NAME, attributes))) {
                return true;
            }
        }
        return false;
    }

    private static boolean has(int rdn, Level level, List<Attribute> attributes) {
        return attributes.stream().anyMatch(attribute -> attribute.rdn() == rdn && attribute.level() == level);
    }

    /** Returns the attributes that have a level, in the order of the encoding. */
    private static List<Attribute> hierarchy(X500Principal subject) {
        List<Attribute> attributes = new ArrayList<>();
        List<Element> rdns = Element.parseAll(subject.getEncoded()).get(0).children();
        for (int rdn = 0; rdn < rdns.size(); rdn++) {
            for (Element attribute : rdns.get(rdn).children()) {
                List<Element> typeAndValue = attribute.children();
                Level level = Level.of(typeAndValue.get(0));
                if (level != Level.NONE) {
                    attributes.add(new Attribute(rdn, level, typeAndValue.get(1)));
                }
            }
        }
        return attributes;
    }

    /** Returns whether the root is at the end. A subject that has only common names is taken to follow X.501. */
    private static boolean isReversed(X500Principal subject, List<Attribute> attributes, int commonNames) {
        int order = levelOf(attributes.get(0).rdn(), attributes)
                .compareTo(levelOf(attributes.getLast().rdn(), attributes));
        if (order == 0 && commonNames < attributes.size()) {
            throw ambiguous(subject);
        }
        return order > 0;
    }

    /** The attributes of one RDN have no order, so an RDN has the level of its most specific one. */
    private static Level levelOf(int rdn, List<Attribute> attributes) {
        return attributes.stream()
                .filter(attribute -> attribute.rdn() == rdn)
                .map(Attribute::level)
                .max(Level::compareTo)
                .orElseThrow();
    }

    private static String decode(X500Principal subject, Element value) {
        Charset charset = switch (value.tag()) {
            case UTF8_STRING, PRINTABLE_STRING, IA5_STRING, GENERAL_STRING -> StandardCharsets.UTF_8;
            case TELETEX_STRING -> StandardCharsets.ISO_8859_1;
            case BMP_STRING -> StandardCharsets.UTF_16BE;
            case UNIVERSAL_STRING -> Charset.forName("UTF-32BE");
            default -> throw notText(subject);
        };
        String name;
        try {
            name = charset.newDecoder().decode(ByteBuffer.wrap(value.content())).toString();
        } catch (CharacterCodingException malformed) {
            throw notText(subject);
        }
        if (name.isBlank()) {
            throw unusable(subject, "has an empty common name (CN)");
        }
        if (name.chars().anyMatch(Character::isISOControl)) {
            throw notText(subject);
        }
        return name;
    }

    private static TlsException ambiguous(X500Principal subject) {
        return unusable(subject, "has several common names (CN), and does not show which is the most specific one");
    }

    private static TlsException notText(X500Principal subject) {
        return unusable(subject, "has a common name (CN) that is not printable text");
    }

    static TlsException unusable(X500Principal subject, String problem) {
        return new TlsException(
                "the certificate has no usable identity: its subject '%s' %s; issue a certificate with one common name, or use 'daybook tls init DIR PEER'"
                        .formatted(subject.getName().replaceAll("\\p{Cc}", "?"), problem),
                null);
    }
}
