package io.daybook.base.config;

import org.jspecify.annotations.Nullable;

/**
 * Describes a setting that a component has read. It corresponds to one line of {@code config show} and of
 * docs/reference/configuration.md. All values are formatted as they would be written in the configuration file.
 *
 * @param path the full key, such as {@code bookie.journal.group-size-max}
 * @param kind the type of the value, such as {@code size}
 * @param byDefault the default value, or null if the setting is required
 * @param min the minimum value, or null if there is none
 * @param max the maximum value, or null if there is none
 * @param value the effective value, or null if it is missing
 * @param origin the source of the value: the default, an environment variable, a flag, or a file and line
 */
public record ConfigSetting(
        String path,
        String kind,
        @Nullable String byDefault,
        @Nullable String min,
        @Nullable String max,
        @Nullable String value,
        String origin) {

    /** Returns the name of the environment variable that overrides this setting. */
    public String variable() {
        return variableOf(path);
    }

    static String variableOf(String path) {
        StringBuilder name = new StringBuilder("DAYBOOK_");
        for (int i = 0; i < path.length(); i++) {
            char c = path.charAt(i);
            name.append(c == '.' || c == '-' ? '_' : Character.toUpperCase(c));
        }
        return name.toString();
    }
}
