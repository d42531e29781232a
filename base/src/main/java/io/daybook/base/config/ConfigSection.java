package io.daybook.base.config;

import io.daybook.base.Internal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/**
 * One section of a configuration, with typed access to its keys, defaults and range checks.
 *
 * <p>These methods do not throw for invalid input. A missing, unparsable or out-of-range value is recorded as a
 * problem, with file and line where known, and the default or a placeholder is returned. One run can therefore report
 * all problems. Keys that no component has read are reported as unknown, with the most similar known key. Not
 * thread-safe.
 *
 * @hidden
 */
@Internal
public interface ConfigSection {

    /** Returns a subsection, which is empty if the configuration does not have it. */
    ConfigSection section(String name);

    /** Returns a required path. A missing value is recorded as a problem. */
    Path path(String key);

    Path path(String key, Path defaultValue);

    List<Path> paths(String key, List<Path> defaultValue);

    /** Returns a size with a unit, such as {@code 512KiB}, between {@code min} and {@code max} inclusive. */
    DataSize size(String key, DataSize defaultValue, DataSize min, DataSize max);

    /** Returns a duration with a unit, such as {@code 10s}, between {@code min} and {@code max} inclusive. */
    Duration duration(String key, Duration defaultValue, Duration min, Duration max);

    /** Returns an integer between {@code min} and {@code max} inclusive. */
    int integer(String key, int defaultValue, int min, int max);

    boolean bool(String key, boolean defaultValue);

    String text(String key, String defaultValue);

    /** Returns a list of strings, written as a list or separated by commas. It is empty by default. */
    default List<String> texts(String key) {
        return Arrays.stream(text(key, "").split(",", -1))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    /** Records a problem with {@code key} that the caller has detected, such as a conflict with another key. */
    void problem(String key, String message);
}
