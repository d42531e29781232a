package io.daybook.benchmarks.compare;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * A file with the completed rounds of a comparison, as lines of JSON. The first line describes the comparison, and each other
 * line is a run. The file is replaced atomically.
 *
 * <p>Thread safety: not thread-safe.
 */
public final class SavedRounds {
    private static final String SYSTEM = "system";

    private final Path file;
    private final List<Map<String, Object>> lines = new ArrayList<>();

    /**
     * Opens or creates the file.
     *
     * @param comparison describes everything that affects the results
     * @throws IllegalArgumentException if the file has other content
     */
    public SavedRounds(Path file, String comparison) throws IOException {
        this.file = file;
        if (Files.exists(file)) {
            read();
        } else if (!Files.isDirectory(file.resolveSibling("."))) {
            throw new IllegalArgumentException(
                    "the directory of %s does not exist; create it, or choose another file".formatted(file));
        }
        Map<String, Object> heading = Map.of("comparison", comparison);
        if (lines.isEmpty()) {
            lines.add(heading);
        } else if (!lines.get(0).equals(heading)) {
            throw new IllegalArgumentException(
                    "%s is not from a comparison with the same options, version and hardware; its first line should describe %s; repeat the original command, or choose another file"
                            .formatted(file, comparison));
        }
        // A file that cannot be written must not cost a round.
        write();
    }

    private void read() throws IOException {
        try {
            for (String line : Files.readAllLines(file)) {
                if (!line.isBlank()) {
                    lines.add(ComparisonRunner.figures(line));
                }
            }
        } catch (JsonProcessingException | CharacterCodingException malformed) {
            throw new IllegalArgumentException(
                    "%s does not contain the rounds of a comparison; choose another file".formatted(file), malformed);
        }
    }

    /** Returns the figures of a round by system, or an empty map. */
    Map<String, Map<String, Object>> round(int rep) {
        Map<String, Map<String, Object>> round = new LinkedHashMap<>();
        for (Map<String, Object> line : lines) {
            if (Objects.equals(line.get("rep"), rep)) {
                Map<String, Object> figures = new LinkedHashMap<>(line);
                round.put(String.valueOf(figures.remove(SYSTEM)), figures);
            }
        }
        return round;
    }

    void add(Map<String, Map<String, Object>> round) throws IOException {
        round.forEach((system, figures) -> {
            Map<String, Object> line = new LinkedHashMap<>(Map.of(SYSTEM, system));
            line.putAll(figures);
            lines.add(line);
        });
        write();
    }

    private void write() throws IOException {
        Path partial = file.resolveSibling(file.getFileName() + ".partial");
        try (JsonGenerator json = new JsonFactory().createGenerator(Files.newBufferedWriter(partial))) {
            json.setRootValueSeparator(null);
            for (Map<String, Object> line : lines) {
                json.writeStartObject();
                for (Map.Entry<String, Object> figure : line.entrySet()) {
                    json.writeFieldName(figure.getKey());
                    writeValue(json, figure.getValue());
                }
                json.writeEndObject();
                json.writeRaw('\n');
            }
        }
        Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private static void writeValue(JsonGenerator json, Object value) throws IOException {
        if (value instanceof List<?> items) {
            json.writeStartArray();
            for (Object item : items) {
                json.writeObject(item);
            }
            json.writeEndArray();
        } else {
            json.writeObject(value);
        }
    }
}
