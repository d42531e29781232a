package io.daybook.cli.config;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import io.daybook.base.config.ConfigSetting;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.WrittenValue;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Reads a YAML configuration file into a {@link ConfigTree}, with the line number of each setting, and writes one. */
final class YamlFile {
    // The maximum nesting depth of sections. No setting is even half as deep.
    private static final int DEPTH_MAX = 10;
    private static final Pattern TAB_INDENT = Pattern.compile("^ *\t[ \t]*[^\\s#]");
    private static final Pattern PROBLEM_LINE = Pattern.compile("(?m)^ in '\\w+', line (\\d+),");
    private static final Pattern COLON_AND_UNICODE_SPACE = Pattern.compile(":([\\p{Zs}&&[^ ]])");

    private final Path file;
    private final ConfigTree.Builder tree;
    private final TreeSet<String> seen = new TreeSet<>();

    private YamlFile(Path file, ConfigTree.Builder tree) {
        this.file = file;
        this.tree = tree;
    }

    /**
     * Parses {@code text}, the content of {@code file}, into {@code tree}. Fails the command unless it is YAML that
     * consists only of sections, scalar values and lists of scalar values.
     */
    static void read(Path file, String text, ConfigTree.Builder tree) {
        try (YAMLParser yaml = new YAMLFactory().createParser(text)) {
            new YamlFile(file, tree).document(yaml);
        } catch (JsonProcessingException e) {
            // The parser's location is that of the last valid token. Its message has the line of the problem.
            int line = PROBLEM_LINE
                    .matcher(e.getOriginalMessage())
                    .results()
                    .map(match -> Integer.parseInt(match.group(1)))
                    .reduce(e.getLocation() == null ? 1 : e.getLocation().getLineNr(), (earlier, later) -> later);
            int tab = firstTabIndentedLine(text, line);
            if (tab > 0) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "%s:%d: the line begins with a tab, but YAML allows only spaces for indentation; replace it"
                                .formatted(file, tab),
                        e);
            }
            throw new CommandFailure(ExitCode.USAGE, "%s:%d: invalid YAML: %s".formatted(file, line, problem(e)), e);
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, "cannot read %s (%s); check its permissions".formatted(file, e.getMessage()), e);
        }
    }

    /** Returns what the parser was reading and what it found, without the indented excerpts of the file. */
    private static String problem(JsonProcessingException failure) {
        return failure.getOriginalMessage()
                .lines()
                .filter(line -> !line.isEmpty() && !line.startsWith(" "))
                .collect(Collectors.joining(", "));
    }

    /**
     * Returns the number of the first line, up to line {@code last + 1}, that is indented with a tab, or 0 if none is.
     */
    private static int firstTabIndentedLine(String text, int last) {
        List<String> lines = text.lines().limit(last + 1L).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (TAB_INDENT.matcher(lines.get(i)).find()) {
                return i + 1;
            }
        }
        return 0;
    }

    private void document(YAMLParser yaml) throws IOException {
        JsonToken first = yaml.nextToken();
        if (first == null) {
            // An empty file is valid and sets nothing.
            return;
        }
        if (first != JsonToken.START_OBJECT) {
            throw failure(yaml, "expected keys with values, such as 'memory: 512MiB', with a space after the colon");
        }
        section(yaml, "", 0);
        if (yaml.nextToken() != null) {
            throw failure(yaml, "a configuration file must be a single YAML document; remove the second one");
        }
    }

    private void section(YAMLParser yaml, String prefix, int depth) throws IOException {
        if (depth > DEPTH_MAX) {
            throw failure(yaml, "'%s' is nested more deeply than any setting; check the indentation".formatted(prefix));
        }
        while (yaml.nextToken() == JsonToken.FIELD_NAME) {
            String path = prefix + key(yaml);
            if (!seen.add(path)) {
                throw failure(yaml, "'%s' is given twice; keep one".formatted(path));
            }
            int line = line(yaml);
            JsonToken value = yaml.nextToken();
            if (value == JsonToken.START_OBJECT) {
                tree.section(path, line);
                section(yaml, path + ".", depth + 1);
            } else if (value == JsonToken.START_ARRAY) {
                tree.list(path, list(yaml, path), line);
            } else if (value == JsonToken.VALUE_NULL) {
                // A key without a value is an empty section.
                tree.section(path, line);
            } else {
                tree.value(path, value(yaml, path), line);
            }
        }
    }

    private List<String> list(YAMLParser yaml, String path) throws IOException {
        List<String> items = new ArrayList<>();
        while (yaml.nextToken() != JsonToken.END_ARRAY) {
            if (!yaml.currentToken().isScalarValue()) {
                throw failure(yaml, "the list '%s' may only hold plain values".formatted(path));
            }
            items.add(value(yaml, path));
        }
        return items;
    }

    /**
     * Returns the current key. Rejects non-ASCII characters explicitly, because a key with a look-alike letter or space
     * would otherwise be reported, confusingly, as unknown.
     */
    private String key(YAMLParser yaml) throws IOException {
        String name = yaml.currentName();
        int invalidCharacter =
                name.chars().filter(c -> c <= ' ' || c >= 0x7f).findFirst().orElse(0);
        if (invalidCharacter != 0) {
            throw failure(
                    yaml,
                    "the key '%s' has the character %s, which is not allowed in keys; retype it"
                            .formatted(name, WrittenValue.name(invalidCharacter)));
        }
        return name;
    }

    private String value(YAMLParser yaml, String path) throws IOException {
        if (yaml.isCurrentAlias()) {
            throw failure(yaml, "'%s' refers to *%s; write the value itself".formatted(path, yaml.getText()));
        }
        Matcher space = COLON_AND_UNICODE_SPACE.matcher(yaml.getText());
        if (space.find()) {
            // YAML reads such a key and its value as one string.
            throw failure(
                    yaml,
                    "a colon is followed by %s; replace it with an ordinary space"
                            .formatted(WrittenValue.name(space.group(1).charAt(0))));
        }
        return yaml.getText();
    }

    private static int line(JsonParser yaml) {
        return yaml.currentTokenLocation().getLineNr();
    }

    private CommandFailure failure(JsonParser yaml, String message) {
        return new CommandFailure(ExitCode.USAGE, "%s:%d: %s".formatted(file, line(yaml), message));
    }

    /** Returns the text of a YAML file that contains {@code settings}. */
    static String write(List<ConfigSetting> settings) throws IOException {
        StringWriter text = new StringWriter();
        TreeMap<String, ConfigSetting> sorted = new TreeMap<>();
        settings.forEach(setting -> sorted.put(setting.path(), setting));
        YAMLFactory factory = YAMLFactory.builder()
                .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
                .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
                .build();
        try (JsonGenerator yaml = factory.createGenerator(text)) {
            List<String> open = List.of();
            yaml.writeStartObject();
            for (ConfigSetting setting : sorted.values()) {
                List<String> names = List.of(setting.path().split("\\."));
                List<String> sections = names.subList(0, names.size() - 1);
                int shared = 0;
                while (shared < Math.min(open.size(), sections.size())
                        && open.get(shared).equals(sections.get(shared))) {
                    shared++;
                }
                for (int i = shared; i < open.size(); i++) {
                    yaml.writeEndObject();
                }
                for (String section : sections.subList(shared, sections.size())) {
                    yaml.writeObjectFieldStart(section);
                }
                open = sections;
                yaml.writeFieldName(names.getLast());
                String value = Objects.requireNonNullElse(setting.value(), "");
                if (setting.kind().equals("paths")) {
                    yaml.writeStartArray();
                    for (String path : value.split(",")) {
                        yaml.writeString(path);
                    }
                    yaml.writeEndArray();
                } else {
                    yaml.writeString(value);
                }
            }
            for (String section : open) {
                yaml.writeEndObject();
            }
            yaml.writeEndObject();
        }
        return text.toString();
    }
}
