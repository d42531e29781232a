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
import java.util.regex.Pattern;

/** Reads a YAML file of sections, values and lists into a {@link ConfigTree}, with the line of each; writes one. */
final class YamlFile {
    private static final int SECTIONS_MAX = 10; // one in the other; no setting lies half as deep
    private static final Pattern TAB_FIRST = Pattern.compile("^ *\t[ \t]*[^\\s#]");

    private final Path file;
    private final ConfigTree.Builder tree;
    private final TreeSet<String> seen = new TreeSet<>();

    private YamlFile(Path file, ConfigTree.Builder tree) {
        this.file = file;
        this.tree = tree;
    }

    /** Puts what {@code text}, read from {@code file}, says into {@code tree}. What is not YAML of that shape fails the command. */
    static void read(Path file, String text, ConfigTree.Builder tree) {
        try (YAMLParser yaml = new YAMLFactory().createParser(text)) {
            new YamlFile(file, tree).document(yaml);
        } catch (JsonProcessingException e) {
            int line = e.getLocation() == null ? 1 : e.getLocation().getLineNr();
            int tab = tabbed(text, line);
            if (tab > 0) {
                throw new CommandFailure(
                        ExitCode.USAGE,
                        "%s:%d: the line begins with a tab, and YAML takes only spaces there; replace it"
                                .formatted(file, tab),
                        e);
            }
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "%s:%d: not readable as YAML: %s"
                            .formatted(
                                    file,
                                    line,
                                    e.getOriginalMessage().lines().findFirst().orElse("")),
                    e);
        } catch (IOException e) {
            throw new CommandFailure(
                    ExitCode.USAGE, "cannot read %s (%s); check its permissions".formatted(file, e.getMessage()), e);
        }
    }

    /** The first line, up to {@code last} and the one below, that is indented with a tab; 0 if none is. */
    private static int tabbed(String text, int last) {
        List<String> lines = text.lines().limit(last + 1L).toList();
        for (int i = 0; i < lines.size(); i++) {
            if (TAB_FIRST.matcher(lines.get(i)).find()) {
                return i + 1;
            }
        }
        return 0;
    }

    private void document(YAMLParser yaml) throws IOException {
        JsonToken first = yaml.nextToken();
        if (first == null) {
            return; // an empty file sets nothing
        }
        if (first != JsonToken.START_OBJECT) {
            throw wrong(yaml, "expected keys with values, such as 'memory: 512MiB', with a space after the colon");
        }
        section(yaml, "", 0);
        if (yaml.nextToken() != null) {
            throw wrong(yaml, "a configuration file is one document; remove the second");
        }
    }

    private void section(YAMLParser yaml, String prefix, int depth) throws IOException {
        if (depth > SECTIONS_MAX) {
            throw wrong(yaml, "'%s' lies deeper than any setting does; check the indentation".formatted(prefix));
        }
        while (yaml.nextToken() == JsonToken.FIELD_NAME) {
            String path = prefix + key(yaml);
            if (!seen.add(path)) {
                throw wrong(yaml, "'%s' is given twice; keep one".formatted(path));
            }
            int line = line(yaml);
            JsonToken value = yaml.nextToken();
            if (value == JsonToken.START_OBJECT) {
                tree.section(path, line);
                section(yaml, path + ".", depth + 1);
            } else if (value == JsonToken.START_ARRAY) {
                tree.list(path, list(yaml, path), line);
            } else if (value == JsonToken.VALUE_NULL) {
                tree.section(path, line); // 'key:' with nothing below it
            } else {
                tree.value(path, value(yaml, path), line);
            }
        }
    }

    private List<String> list(YAMLParser yaml, String path) throws IOException {
        List<String> items = new ArrayList<>();
        while (yaml.nextToken() != JsonToken.END_ARRAY) {
            if (!yaml.currentToken().isScalarValue()) {
                throw wrong(yaml, "the list '%s' may only hold plain values".formatted(path));
            }
            items.add(value(yaml, path));
        }
        return items;
    }

    /** A key's name; keys are of ASCII, and a look-alike of one of its letters or of a space would only be called unknown. */
    private String key(YAMLParser yaml) throws IOException {
        String name = yaml.currentName();
        int odd = name.chars().filter(c -> c <= ' ' || c >= 0x7f).findFirst().orElse(0);
        if (odd != 0) {
            throw wrong(
                    yaml,
                    "the key '%s' has the character %s; keys have none such, type it again"
                            .formatted(name, WrittenValue.name(odd)));
        }
        return name;
    }

    private String value(YAMLParser yaml, String path) throws IOException {
        if (yaml.isCurrentAlias()) {
            throw wrong(yaml, "'%s' refers to *%s; write the value itself".formatted(path, yaml.getText()));
        }
        return yaml.getText();
    }

    private static int line(JsonParser yaml) {
        return yaml.currentTokenLocation().getLineNr();
    }

    private CommandFailure wrong(JsonParser yaml, String sentence) {
        return new CommandFailure(ExitCode.USAGE, "%s:%d: %s".formatted(file, line(yaml), sentence));
    }

    /** A file that gives {@code settings} their values. */
    static String write(List<ConfigSetting> settings) throws IOException {
        StringWriter text = new StringWriter();
        TreeMap<String, ConfigSetting> left = new TreeMap<>();
        settings.forEach(setting -> left.put(setting.path(), setting));
        YAMLFactory factory = YAMLFactory.builder()
                .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
                .enable(YAMLGenerator.Feature.MINIMIZE_QUOTES)
                .build();
        try (JsonGenerator yaml = factory.createGenerator(text)) {
            List<String> open = List.of();
            yaml.writeStartObject();
            for (ConfigSetting setting : left.values()) {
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
                yaml.writeFieldName(names.get(names.size() - 1));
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
