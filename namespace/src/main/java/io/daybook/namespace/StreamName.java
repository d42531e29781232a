package io.daybook.namespace;

import io.daybook.base.Internal;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * A valid name of a stream or cursor. A name has 1 to 512 bytes in UTF-8, contains no control characters, and does not
 * start with a dot. It may consist of several parts that are separated by {@code /}; no part may be empty, {@code .} or
 * {@code ..}.
 *
 * @param value the name
 */
public record StreamName(String value) {
    private static final int BYTES_MAX = 512;
    private static final String RESTORED_PREFIX = "_restored/";
    private static final Pattern RESTORED = Pattern.compile(RESTORED_PREFIX + "[0-9a-f]{16}");

    /**
     * Validates a name.
     *
     * @param value the name
     * @throws StreamException.Invalid if the name is not valid; the message says which rule it violates
     */
    public StreamName {
        check(value, "stream");
    }

    private static void check(String value, String kind) {
        Objects.requireNonNull(value, () -> "the " + kind + " name must not be null");
        int bytes = value.getBytes(StandardCharsets.UTF_8).length;
        require(bytes >= 1 && bytes <= BYTES_MAX, kind, value, "it has " + bytes + " bytes, but must have 1 to 512");
        require(value.charAt(0) != '.', kind, value, "names that start with a dot are reserved");
        for (String part : value.split("/", -1)) {
            require(!part.isEmpty(), kind, value, "a part between slashes is empty");
            require(!part.equals(".") && !part.equals(".."), kind, value, "a part is '" + part + "'");
        }
        require(value.codePoints().noneMatch(Character::isISOControl), kind, value, "it has a control character");
        require(StandardCharsets.UTF_8.newEncoder().canEncode(value), kind, value, "it is not Unicode text");
    }

    /**
     * Validates the name of a cursor, which follows the same rules.
     *
     * @param value the name
     * @return the name
     * @throws StreamException.Invalid if the name is not valid; the message says which rule it violates
     */
    public static StreamName ofCursor(String value) {
        check(value, "cursor");
        return new StreamName(value);
    }

    /**
     * Returns the name that a restore gives to a stream that is newer than its backup.
     *
     * @hidden
     */
    @Internal
    public static StreamName ofRestored(StreamId id) {
        return new StreamName(RESTORED_PREFIX + id);
    }

    /**
     * Returns whether a name has the form of {@link #ofRestored}.
     *
     * @hidden
     */
    @Internal
    public static boolean isRestored(String name) {
        return name.startsWith(RESTORED_PREFIX) && RESTORED.matcher(name).matches();
    }

    /**
     * Returns the bucket that spreads names over ZooKeeper nodes: the low byte of the CRC32C of the name's UTF-8
     * encoding, as two hexadecimal digits.
     */
    public String bucket() {
        CRC32C crc = new CRC32C();
        crc.update(value.getBytes(StandardCharsets.UTF_8));
        return hex((int) (crc.getValue() & 0xFF));
    }

    /**
     * Returns this name percent-encoded for use as the name of a ZooKeeper node. Visible ASCII characters except
     * {@code /} and {@code %} are kept, and every other byte of the UTF-8 encoding becomes {@code %XX}.
     */
    public String escaped() {
        StringBuilder out = new StringBuilder();
        for (byte b : value.getBytes(StandardCharsets.UTF_8)) {
            if (b > ' ' && b < 0x7F && b != '/' && b != '%') {
                out.append((char) b);
            } else {
                out.append('%').append(hex(b & 0xFF));
            }
        }
        return out.toString();
    }

    /**
     * Decodes the name of a ZooKeeper node.
     *
     * @param node the result of {@link #escaped}
     * @return the stream name
     * @throws StreamException.Invalid if the decoded name is not valid
     */
    public static StreamName unescape(String node) {
        byte[] bytes = new byte[node.length()];
        int count = 0;
        for (int i = 0; i < node.length(); i++) {
            char c = node.charAt(i);
            if (c == '%' && i + 2 < node.length()) {
                bytes[count++] = (byte) Integer.parseInt(node.substring(i + 1, i + 3), 16);
                i += 2;
            } else {
                bytes[count++] = (byte) c;
            }
        }
        return new StreamName(new String(bytes, 0, count, StandardCharsets.UTF_8));
    }

    @Override
    public String toString() {
        return value;
    }

    private static String hex(int b) {
        return new String(new char[] {Character.forDigit(b >> 4, 16), Character.forDigit(b & 15, 16)});
    }

    private static void require(boolean ok, String kind, String name, String why) {
        if (!ok) {
            throw new StreamException.Invalid("'%s' is not a %s name: %s".formatted(name, kind, why));
        }
    }
}
