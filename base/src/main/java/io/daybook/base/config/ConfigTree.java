package io.daybook.base.config;

import io.daybook.base.config.ConfigValue.Shape;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A configuration merged from several sources. Flags override the environment, which overrides the file, which
 * overrides the defaults.
 *
 * <p>Create it with {@link #builder}, let each component read its section, and then call {@link #check}, which reports
 * all problems together. Not thread-safe.
 */
public final class ConfigTree implements ConfigSection {
    private final ConfigSources sources;
    // The path of this section with a trailing dot, or empty for the root.
    private final String prefix;

    private ConfigTree(ConfigSources sources, String prefix) {
        this.sources = sources;
        this.prefix = prefix;
    }

    /** Returns a builder. {@code file} is the file name to use in messages, or empty if there is no file. */
    public static Builder builder(String file) {
        return new Builder(file);
    }

    /**
     * Creates a configuration from key-value pairs, such as an application's {@link Properties}.
     *
     * @param source the name of the source, for messages
     * @param settings the values by full key, such as {@code client.placement.policy}
     */
    public static ConfigTree of(String source, Map<?, ?> settings) {
        Map<Object, Object> all = new LinkedHashMap<>(settings);
        if (settings instanceof Properties properties) {
            // Include the defaults of the Properties object, which its Map view omits.
            properties.stringPropertyNames().forEach(name -> all.put(name, properties.getProperty(name)));
        }
        Builder tree = builder(source);
        all.forEach((path, value) -> tree.fileValues.put(
                String.valueOf(path),
                new ConfigValue(Shape.SCALAR, List.of(WrittenValue.plain(String.valueOf(value))), source)));
        return tree.build();
    }

    /**
     * Validates the configuration. Call this after all components have read their settings.
     *
     * @throws ConfigProblems if a value is invalid or a key is unknown
     */
    public void check() {
        List<String> problems = problems();
        if (!problems.isEmpty()) {
            throw new ConfigProblems(problems);
        }
    }

    /** Returns the problems found so far. Keys that no component has read yet are reported as unknown. */
    public List<String> problems() {
        return sources.allProblems();
    }

    /** Returns every setting that has been read, in that order, with its range and effective value. */
    public List<ConfigSetting> settings() {
        return sources.settings();
    }

    // ---- reading

    @Override
    public ConfigSection section(String name) {
        return new ConfigTree(sources, prefix + name + ".");
    }

    @Override
    public Path path(String key) {
        Path found = path(key, null, null);
        // This placeholder is never used, because check() will throw.
        return found == null ? Path.of("missing") : found;
    }

    @Override
    public Path path(String key, Path defaultValue) {
        Path found = path(key, defaultValue, defaultValue.toString());
        return found == null ? defaultValue : found;
    }

    @Override
    public List<Path> paths(String key, List<Path> defaultValue) {
        String path = prefix + key;
        String formatted = joinPaths(defaultValue);
        ConfigValue value = sources.find(path);
        List<Path> found = defaultValue;
        if (value != null && value.shape() == Shape.SECTION) {
            noValue(value, path);
        } else if (value != null) {
            List<String> items = value.shape() == Shape.LIST
                    ? value.items()
                    : Arrays.stream(value.items().get(0).split(","))
                            .map(String::strip)
                            .toList();
            try {
                found = items.stream().map(ConfigTree::parsePath).toList();
            } catch (IllegalArgumentException unusable) {
                sources.problem(value.origin(), "'%s': %s".formatted(path, unusable.getMessage()));
            }
        }
        sources.recordRead(new ConfigSetting(path, "paths", formatted, null, null, joinPaths(found), originOf(value)));
        return found;
    }

    @Override
    public DataSize size(String key, DataSize defaultValue, DataSize min, DataSize max) {
        return bounded(key, "size", defaultValue, min, max, DataSize::parse, DataSize::toString);
    }

    @Override
    public Duration duration(String key, Duration defaultValue, Duration min, Duration max) {
        return bounded(key, "duration", defaultValue, min, max, Durations::parse, Durations::format);
    }

    @Override
    public int integer(String key, int defaultValue, int min, int max) {
        return bounded(key, "number", defaultValue, min, max, text -> parseInteger(text, min, max), Object::toString);
    }

    @Override
    public boolean bool(String key, boolean defaultValue) {
        return bounded(key, "true or false", defaultValue, null, null, ConfigTree::parseBoolean, Object::toString);
    }

    @Override
    public String text(String key, String defaultValue) {
        return bounded(key, "text", defaultValue, null, null, WrittenValue::checkVisible, Function.identity());
    }

    @Override
    public List<String> texts(String key) {
        String path = prefix + key;
        ConfigValue value = sources.find(path);
        if (value == null || value.shape() != Shape.LIST) {
            return ConfigSection.super.texts(key);
        }
        sources.recordRead(
                new ConfigSetting(path, "text", "", null, null, String.join(",", value.items()), value.origin()));
        return value.items();
    }

    @Override
    public void problem(String key, String message) {
        String path = prefix + key;
        sources.problem(sources.origin(path), "'%s': %s".formatted(path, message));
    }

    // ---- parsing

    private <T extends Comparable<T>> T bounded(
            String key,
            String kind,
            T defaultValue,
            @Nullable T min,
            @Nullable T max,
            Function<String, T> parse,
            Function<T, String> formatted) {
        String path = prefix + key;
        ConfigValue value = scalar(path);
        T found = defaultValue;
        if (value != null) {
            try {
                T parsed = parse.apply(value.items().get(0));
                if ((min != null && parsed.compareTo(min) < 0) || (max != null && parsed.compareTo(max) > 0)) {
                    sources.problem(
                            value.origin(),
                            "'%s' is %s but must be from %s to %s"
                                    .formatted(
                                            path,
                                            formatted.apply(parsed),
                                            min == null ? "any" : formatted.apply(min),
                                            max == null ? "any" : formatted.apply(max)));
                } else {
                    found = parsed;
                }
            } catch (IllegalArgumentException unparsable) {
                sources.problem(value.origin(), "'%s': %s".formatted(path, unparsable.getMessage()));
            }
        }
        sources.recordRead(new ConfigSetting(
                path,
                kind,
                formatted.apply(defaultValue),
                min == null ? null : formatted.apply(min),
                max == null ? null : formatted.apply(max),
                formatted.apply(found),
                originOf(value)));
        return found;
    }

    private @Nullable Path path(String key, @Nullable Path defaultValue, @Nullable String formatted) {
        String path = prefix + key;
        ConfigValue value = scalar(path);
        Path found = defaultValue;
        if (value != null) {
            try {
                found = parsePath(value.items().get(0));
            } catch (IllegalArgumentException unusable) {
                sources.problem(value.origin(), "'%s': %s".formatted(path, unusable.getMessage()));
            }
        } else if (defaultValue == null && sources.find(path) == null) {
            sources.problem(
                    sources.origin(path),
                    "'%s' is missing; specify the directory to use, for example with --set %s=DIR"
                            .formatted(path, path));
        }
        sources.recordRead(new ConfigSetting(
                path, "path", formatted, null, null, found == null ? null : found.toString(), originOf(value)));
        return found;
    }

    private @Nullable ConfigValue scalar(String path) {
        ConfigValue value = sources.find(path);
        if (value == null || value.shape() == Shape.SCALAR) {
            return value;
        }
        if (value.shape() == Shape.LIST) {
            sources.problem(value.origin(), "'%s' takes one value, not a list".formatted(path));
        } else {
            noValue(value, path);
        }
        return null;
    }

    /** Reports a key that needs a value, but has nested keys or nothing after its colon. */
    private void noValue(ConfigValue section, String path) {
        sources.problem(
                section.origin(),
                sources.hasKeysBelow(path)
                        ? "'%s' takes one value, not a section with keys of its own".formatted(path)
                        : "'%s' has no value; write one, or remove the line".formatted(path));
    }

    private static String originOf(@Nullable ConfigValue value) {
        return value == null ? "default" : value.origin();
    }

    private static String joinPaths(List<Path> paths) {
        return String.join(",", paths.stream().map(Path::toString).toList());
    }

    private static Path parsePath(String text) {
        if (text.isBlank()) {
            throw new IllegalArgumentException("the path is empty");
        }
        try {
            return Path.of(WrittenValue.checkVisible(text));
        } catch (InvalidPathException unusable) {
            throw new IllegalArgumentException(
                    "'%s' is not a path: %s".formatted(text, unusable.getReason()), unusable);
        }
    }

    private static Integer parseInteger(String text, int min, int max) {
        try {
            return Integer.parseInt(text.strip());
        } catch (NumberFormatException notANumber) {
            throw new IllegalArgumentException(
                    "'%s' is not a whole number from %d to %d".formatted(text, min, max), notANumber);
        }
    }

    private static Boolean parseBoolean(String text) {
        return switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "true" -> true;
            case "false" -> false;
            default -> throw new IllegalArgumentException("'%s' is neither true nor false".formatted(text));
        };
    }

    /** Collects the values from a parsed file, the environment and the command line. */
    public static final class Builder {
        private static final Pattern SERVICE_LINK = Pattern.compile(
                "\\w+_(SERVICE_HOST=|SERVICE_PORT[_=]|PORT_\\d+_(TCP|UDP|SCTP)[_=]|PORT=(tcp|udp|sctp)://).*");

        private final String file;
        private final Map<String, ConfigValue> fileValues = new LinkedHashMap<>();
        private final Map<String, ConfigValue> flags = new LinkedHashMap<>();
        private final Map<String, String> environment = new LinkedHashMap<>();

        private Builder(String file) {
            this.file = file;
        }

        /** Adds a scalar value from the file. {@code path} is the full dotted key, and {@code line} starts at 1. */
        public Builder value(String path, String text, int line) {
            fileValues.put(path, new ConfigValue(Shape.SCALAR, List.of(text.strip()), at(line)));
            return this;
        }

        /** Adds a list value from the file. */
        public Builder list(String path, List<String> items, int line) {
            fileValues.put(path, new ConfigValue(Shape.LIST, items, at(line)));
            return this;
        }

        /** Adds a key from the file that has nested keys, or no value at all. */
        public Builder section(String path, int line) {
            fileValues.put(path, new ConfigValue(Shape.SECTION, List.of(), at(line)));
            return this;
        }

        /** Adds a value from the command line, as in {@code --set path=text}. */
        public Builder flag(String path, String text) {
            flags.put(
                    path, new ConfigValue(Shape.SCALAR, List.of(WrittenValue.plain(text)), ConfigSources.FLAG + path));
            return this;
        }

        /**
         * Adds environment variables. Names that do not start with {@code DAYBOOK_} are skipped, and so are the variables
         * that Kubernetes sets for a Service with a name such as {@code daybook-zookeeper}.
         */
        public Builder environment(Map<String, String> variables) {
            variables.forEach((name, value) -> {
                if (name.startsWith("DAYBOOK_")
                        && !SERVICE_LINK.matcher(name + "=" + value).matches()) {
                    environment.put(name, WrittenValue.plain(value));
                }
            });
            return this;
        }

        /** Returns the root section. */
        public ConfigTree build() {
            return new ConfigTree(
                    new ConfigSources(
                            file,
                            new LinkedHashMap<>(fileValues),
                            new LinkedHashMap<>(flags),
                            new LinkedHashMap<>(environment)),
                    "");
        }

        private String at(int line) {
            return file + ":" + line;
        }
    }
}
