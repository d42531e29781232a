package io.daybook.ledger.metadata;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The text format of small nodes: a line with the version {@code 1}, then one {@code key=value} line per field. Readers
 * skip keys that they do not know.
 */
public final class NodeFields {
    private static final String VERSION = "1";

    private NodeFields() {}

    /** Encodes {@code fields} in the order of their keys. */
    public static byte[] encode(Map<String, ?> fields) {
        StringBuilder text = new StringBuilder(VERSION).append('\n');
        new TreeMap<String, Object>(fields)
                .forEach((key, value) ->
                        text.append(key).append('=').append(value).append('\n'));
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    static SortedMap<String, String> decode(String path, byte[] data) {
        SortedMap<String, String> fields = parse(data);
        if (fields == null) {
            throw new MalformedMetadataException("node %s has an unknown format version".formatted(path), null);
        }
        return fields;
    }

    /** Returns the fields in {@code data}, or null if the format version is unknown. */
    public static @Nullable SortedMap<String, String> parse(byte[] data) {
        List<String> lines = new String(data, StandardCharsets.UTF_8).lines().toList();
        if (lines.isEmpty() || !lines.get(0).equals(VERSION)) {
            return null;
        }
        SortedMap<String, String> fields = new TreeMap<>();
        for (String line : lines) {
            int equals = line.indexOf('=');
            if (equals > 0) {
                fields.put(line.substring(0, equals), line.substring(equals + 1));
            }
        }
        return fields;
    }

    static long number(String path, Map<String, String> fields, String key) {
        try {
            return Long.parseLong(fields.getOrDefault(key, ""));
        } catch (NumberFormatException notANumber) {
            throw new MalformedMetadataException("node %s has no number in '%s'".formatted(path, key), notANumber);
        }
    }
}
