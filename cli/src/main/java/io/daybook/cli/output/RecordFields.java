package io.daybook.cli.output;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.lang.reflect.Method;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the components of a result record for text output. It uses the same field names as the JSON output, but does
 * not load jackson-databind.
 */
final class RecordFields {
    private final List<Method> accessors;

    RecordFields(Class<? extends Record> type) {
        accessors = Arrays.stream(type.getRecordComponents())
                .map(RecordComponent::getAccessor)
                .toList();
        accessors.forEach(accessor -> accessor.setAccessible(true));
    }

    List<String> names() {
        return accessors.stream().map(RecordFields::name).toList();
    }

    private static String name(Method accessor) {
        JsonProperty renamed = accessor.getAnnotation(JsonProperty.class);
        return renamed == null ? accessor.getName() : renamed.value();
    }

    /** Returns the value of the component at {@code index}. */
    @Nullable
    Object value(Record record, int index) {
        try {
            return accessors.get(index).invoke(record);
        } catch (ReflectiveOperationException bug) {
            throw new IllegalStateException("cannot read " + accessors.get(index), bug);
        }
    }
}
