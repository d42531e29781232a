package io.daybook.base.config;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The state that all sections of a {@link ConfigTree} share: the values from file, environment and flags, the settings
 * that have been read, and the problems found.
 */
final class ConfigSources {
    /** The origin of a value from the command line is this prefix and the key. */
    static final String FLAG = "--set ";

    // Longer keys are truncated in messages. Real keys are less than half as long.
    private static final int NAME_MAX = 200;
    // The maximum number of "did you mean" suggestions. Each one costs a search, and a file with more unknown keys than
    // this is probably the wrong file.
    private static final int SUGGESTIONS_MAX = 50;

    private final String file;
    private final Map<String, ConfigValue> fileValues;
    private final Map<String, ConfigValue> flags;
    private final Map<String, String> environment;
    private final Map<String, ConfigSetting> readSettings = new LinkedHashMap<>();
    private final List<String> problems = new ArrayList<>();

    ConfigSources(
            String file,
            Map<String, ConfigValue> fileValues,
            Map<String, ConfigValue> flags,
            Map<String, String> environment) {
        this.file = file;
        this.fileValues = fileValues;
        this.flags = flags;
        this.environment = environment;
    }

    /**
     * Returns the value of {@code path} from the flags, the environment or the file, in that order, or null if unset.
     */
    @Nullable
    ConfigValue find(String path) {
        ConfigValue flag = flags.get(path);
        if (flag != null) {
            return flag;
        }
        String variable = ConfigSetting.variableOf(path);
        String value = environment.get(variable);
        if (value != null) {
            return new ConfigValue(ConfigValue.Shape.SCALAR, List.of(value), "environment variable " + variable);
        }
        return fileValues.get(path);
    }

    void recordRead(ConfigSetting setting) {
        readSettings.put(setting.path(), setting);
    }

    void problem(String origin, String message) {
        problems.add(withOrigin(origin, message));
    }

    /** Puts the origin before a message. The origin of a flag includes the key, so the message does not repeat it. */
    private static String withOrigin(String origin, String message) {
        if (origin.startsWith(FLAG)) {
            String key = "'" + origin.substring(FLAG.length()) + "'";
            if (message.startsWith(key)) {
                return origin + message.substring(key.length());
            }
        }
        return origin.isEmpty() ? message : origin + ": " + message;
    }

    /** Returns the origin of the value of {@code path}, or the name of the file if it is unset. */
    String origin(String path) {
        ConfigValue value = find(path);
        return value == null ? file : value.origin();
    }

    List<ConfigSetting> settings() {
        return List.copyOf(readSettings.values());
    }

    /** Returns the problems found so far, plus one for each key that no component has read. */
    List<String> allProblems() {
        // Several components may read the same key.
        List<String> all = new ArrayList<>(problems.stream().distinct().toList());
        addUnknownKeys(fileValues, all);
        addUnknownKeys(flags, all);
        addUnknownVariables(all);
        return List.copyOf(all);
    }

    private void addUnknownKeys(Map<String, ConfigValue> values, List<String> all) {
        TreeSet<String> paths = new TreeSet<>(values.keySet());
        values.forEach((path, value) -> {
            if (path.length() > NAME_MAX) {
                all.add("%s: unknown key '%s…'".formatted(value.origin(), path.substring(0, NAME_MAX)));
                return;
            }
            if (readSettings.containsKey(path) || (value.shape() == ConfigValue.Shape.SECTION && isSection(path))) {
                return;
            }
            if (isSection(path)) {
                all.add(withOrigin(
                        value.origin(), "'%s' is a section with keys of its own and takes no value".formatted(path)));
                return;
            }
            String parent = enclosingSetting(path);
            if (parent != null) {
                all.add("%s: '%s' takes a value and has no keys below it, such as '%s'"
                        .formatted(value.origin(), parent, path));
                return;
            }
            if (value.shape() == ConfigValue.Shape.SECTION && holdsValues(path, paths)) {
                // The keys in this section are reported individually.
                return;
            }
            String hint = all.size() < SUGGESTIONS_MAX ? suggestion(path) : "";
            String key = value.origin().equals(FLAG + path) ? "" : " '" + path + "'";
            all.add("%s: unknown key%s%s".formatted(value.origin(), key, hint));
        });
    }

    /**
     * Reports unknown environment variables, but only those with the prefix of a known section. Other DAYBOOK_
     * variables are used by other parts of the program.
     */
    private void addUnknownVariables(List<String> all) {
        TreeSet<String> known = new TreeSet<>();
        TreeSet<String> sections = new TreeSet<>();
        for (String path : readSettings.keySet()) {
            known.add(ConfigSetting.variableOf(path));
            int dot = path.indexOf('.');
            if (dot > 0) {
                sections.add(ConfigSetting.variableOf(path.substring(0, dot)) + "_");
            }
        }
        environment.forEach((variable, value) -> {
            if (!known.contains(variable) && sections.stream().anyMatch(variable::startsWith)) {
                all.add("environment variable %s overrides no key%s".formatted(variable, nearest(variable, known)));
            }
        });
    }

    /** Returns whether the file has keys nested under {@code path}. */
    boolean hasKeysBelow(String path) {
        return holdsValues(path, new TreeSet<>(fileValues.keySet()));
    }

    private boolean isSection(String path) {
        String prefix = path + ".";
        return readSettings.keySet().stream().anyMatch(key -> key.startsWith(prefix));
    }

    private static boolean holdsValues(String path, TreeSet<String> paths) {
        String next = paths.ceiling(path + ".");
        return next != null && next.startsWith(path + ".");
    }

    private @Nullable String enclosingSetting(String path) {
        for (int dot = path.lastIndexOf('.'); dot > 0; dot = path.lastIndexOf('.', dot - 1)) {
            if (readSettings.containsKey(path.substring(0, dot))) {
                return path.substring(0, dot);
            }
        }
        return null;
    }

    private String suggestion(String path) {
        String name = path.substring(path.lastIndexOf('.') + 1);
        for (String key : readSettings.keySet()) {
            if (key.substring(key.lastIndexOf('.') + 1).equals(name)) {
                // A known key was put into the wrong section.
                return "; did you mean '%s'?".formatted(key);
            }
        }
        return nearest(path, readSettings.keySet());
    }

    private static String nearest(String name, Iterable<String> known) {
        if (name.length() > NAME_MAX) {
            return "";
        }
        String best = "";
        int bestDistance = Math.max(2, name.length() / 3) + 1;
        for (String each : known) {
            int distance = distance(name, each);
            if (distance < bestDistance) {
                best = each;
                bestDistance = distance;
            }
        }
        return best.isEmpty() ? "" : "; did you mean '%s'?".formatted(best);
    }

    /** Returns the Levenshtein edit distance between two strings. */
    static int distance(String a, String b) {
        int[] previous = new int[b.length() + 1];
        int[] current = new int[b.length() + 1];
        for (int j = 0; j <= b.length(); j++) {
            previous[j] = j;
        }
        for (int i = 1; i <= a.length(); i++) {
            current[0] = i;
            for (int j = 1; j <= b.length(); j++) {
                int replaced = previous[j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1);
                current[j] = Math.min(replaced, 1 + Math.min(previous[j], current[j - 1]));
            }
            int[] swap = previous;
            previous = current;
            current = swap;
        }
        return previous[b.length()];
    }
}
