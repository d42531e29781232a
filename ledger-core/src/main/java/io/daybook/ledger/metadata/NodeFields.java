package io.daybook.ledger.metadata;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The text format of small nodes: a line with the version {@code 1}, then one {@code key=value} line per field. Readers
 * skip keys that they do not know.
 */
final class NodeFields {
    private static final String VERSION = "1";

    private NodeFields() {}

    static byte[] encode(SortedMap<String, String> fields) {
        StringBuilder text = new StringBuilder(VERSION).append('\n');
        fields.forEach(
                (key, value) -> text.append(key).append('=').append(value).append('\n'));
        return text.toString().getBytes(StandardCharsets.UTF_8);
    }

    static SortedMap<String, String> decode(String path, byte[] data) {
        List<String> lines = new String(data, StandardCharsets.UTF_8).lines().toList();
        if (lines.isEmpty() || !lines.get(0).equals(VERSION)) {
            throw new MalformedMetadataException("node %s has an unknown format version".formatted(path), null);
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
