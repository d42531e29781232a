package io.daybook.proxy.console;

import com.linecorp.armeria.common.QueryParams;
import io.daybook.base.error.Check;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;

/**
 * The query parameters that filter, sort and page a list.
 *
 * @param filter the text that a name must contain, in lower case
 * @param order the order of the rows
 * @param skip the number of rows before the page
 * @param limit the maximum number of rows in the page
 * @param byTopic whether the partitions of a topic share one row
 */
record ListQuery<T>(String filter, Comparator<T> order, int skip, int limit, boolean byTopic) {
    static final List<String> PARAMETERS = List.of("filter", "sort", "skip", "limit", "by");

    private static final int LIMIT_DEFAULT = 50;
    private static final int LIMIT_MAX = 200;

    /**
     * Parses the parameters. The default order is "name", and a minus sign before a column reverses the order.
     *
     * @param columns the ascending order of each column
     * @throws IllegalArgumentException if a value is invalid
     */
    static <T> ListQuery<T> parse(QueryParams parameters, Map<String, Comparator<T>> columns) {
        String sort = parameters.get("sort", "name");
        boolean descending = sort.startsWith("-");
        Comparator<T> order = columns.get(descending ? sort.substring(1) : sort);
        if (order == null) {
            throw new IllegalArgumentException("sort is '%s', but must be one of %s, with '-' for descending order"
                    .formatted(sort, new TreeSet<>(columns.keySet())));
        }
        String by = parameters.get("by", "stream");
        Check.argument(by.equals("stream") || by.equals("topic"), "by is '%s', but must be stream or topic", by);
        return new ListQuery<>(
                parameters.get("filter", "").toLowerCase(Locale.ROOT),
                descending ? order.reversed() : order,
                integer(parameters, "skip", 0, 0, Integer.MAX_VALUE),
                integer(parameters, "limit", LIMIT_DEFAULT, 1, LIMIT_MAX),
                by.equals("topic"));
    }

    private static int integer(QueryParams parameters, String name, int defaultValue, int min, int max) {
        String text = parameters.get(name, Integer.toString(defaultValue));
        long value = text.matches("[0-9]{1,10}") ? Long.parseLong(text) : -1;
        Check.argument(
                value >= min && value <= max, "%s is '%s', but must be an integer from %d to %d", name, text, min, max);
        return (int) value;
    }

    boolean matches(String name) {
        return name.toLowerCase(Locale.ROOT).contains(filter);
    }

    /** A partition matches only by its whole name. Otherwise, a search for a digit would find almost every topic. */
    boolean matches(TrackedTopic topic) {
        return matches(topic.first().name())
                || topic.partitions().stream()
                        .anyMatch(partition -> partition.name().equalsIgnoreCase(filter));
    }

    /** Sorts the rows and returns the requested page. Rows that compare equal keep their order. */
    List<T> page(Collection<T> rows) {
        return rows.stream().sorted(order).skip(skip).limit(limit).toList();
    }
}
