package io.daybook.proxy.http;

import io.daybook.base.config.Durations;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The query parameters of one request, checked against its route. A parameter that the route does not accept is
 * rejected if its name {@linkplain ParameterLookalikes resembles one of this API}. Other parameters, such as cache
 * busters, are ignored.
 */
final class Query {
    private final Map<Parameter, String> values;

    private Query(Map<Parameter, String> values) {
        this.values = values;
    }

    /**
     * Parses the query of {@code rawPath}.
     *
     * @throws StreamException.Invalid if a parameter is repeated, malformed or not applicable
     */
    static Query parse(String rawPath, Route route) {
        Map<Parameter, String> values = new EnumMap<>(Parameter.class);
        int start = rawPath.indexOf('?');
        for (String pair :
                start < 0 ? new String[0] : rawPath.substring(start + 1).split("&", -1)) {
            int equals = pair.indexOf('=');
            String name = decode(equals < 0 ? pair : pair.substring(0, equals));
            Parameter parameter = find(route, name);
            if (parameter != null) {
                if (values.put(parameter, equals < 0 ? "" : decode(pair.substring(equals + 1))) != null) {
                    throw new StreamException.Invalid("query parameter '%s' is repeated; send it once".formatted(name));
                }
            } else if (!pair.isEmpty()
                    && !ParameterLookalikes.isCacheBuster(name, route)
                    && (route.rejectsUnknownParameters() || ParameterLookalikes.contains(name))) {
                throw new StreamException.Invalid(
                        "query parameter '%s' does not apply to this request, which accepts %s"
                                .formatted(name, names(route.parameters())));
            }
        }
        return new Query(values);
    }

    private static String decode(String encoded) {
        return PercentEncoding.decode(encoded.replace('+', ' '));
    }

    private static @Nullable Parameter find(Route route, String name) {
        for (Parameter parameter : route.parameters()) {
            if (parameter.queryName().equals(name)) {
                return parameter;
            }
        }
        return null;
    }

    static String names(List<Parameter> parameters) {
        return parameters.isEmpty()
                ? "none"
                : parameters.stream().map(Parameter::queryName).collect(Collectors.joining(", "));
    }

    boolean has(Parameter parameter) {
        return values.containsKey(parameter);
    }

    @Nullable
    String get(Parameter parameter) {
        return values.get(parameter);
    }

    String get(Parameter parameter, String defaultValue) {
        return values.getOrDefault(parameter, defaultValue);
    }

    /** Returns an integer from {@code min} to {@code max}, or {@code defaultValue} if the parameter is absent. */
    long integer(Parameter parameter, long defaultValue, long min, long max) {
        String text = values.get(parameter);
        return text == null ? defaultValue : Integers.parse(parameter.queryName(), text, min, max);
    }

    /** Returns a non-negative integer, or {@code defaultValue} if the parameter is absent. */
    long integer(Parameter parameter, long defaultValue) {
        return integer(parameter, defaultValue, 0, Long.MAX_VALUE);
    }

    /** Returns a duration of at most {@code max}, or zero if it is absent. A number without a unit is milliseconds. */
    Duration duration(Parameter parameter, Duration max) {
        String text = get(parameter, "0");
        if (text.chars().noneMatch(Character::isLetter)) {
            return Duration.ofMillis(integer(parameter, 0, 0, max.toMillis()));
        }
        Duration duration;
        try {
            duration = Durations.parse(text);
        } catch (IllegalArgumentException malformed) {
            throw new StreamException.Invalid(parameter.queryName() + ": " + malformed.getMessage());
        }
        JsonInput.require(
                duration.compareTo(max) <= 0,
                "%s is at most %s, not %s"
                        .formatted(parameter.queryName(), Durations.format(max), Durations.format(duration)));
        return duration;
    }

    /** Fails if any of {@code parameters} is present; {@code reason} completes "query parameter 'NAME' ...". */
    void reject(String reason, Parameter... parameters) {
        for (Parameter parameter : parameters) {
            if (has(parameter)) {
                throw new StreamException.Invalid("query parameter '%s' %s".formatted(parameter.queryName(), reason));
            }
        }
    }
}
