package io.daybook.base.config;

import java.util.List;

/**
 * The raw value of one key in one configuration source.
 *
 * @param shape whether the value is a scalar (exactly one item), a list, or a section (no items)
 * @param origin where the value was found, such as {@code daybook.yaml:12}
 */
record ConfigValue(Shape shape, List<String> items, String origin) {

    enum Shape {
        SCALAR,
        LIST,
        SECTION
    }

    ConfigValue {
        items = List.copyOf(items);
    }
}
