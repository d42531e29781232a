package io.daybook.differential;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.record.internal.BaseRecords;

/** Lists the errors in a response of any call, each with the topic or group to which it belongs. */
final class ResponseErrors {
    private static final List<String> NAME_FIELDS = List.of("name", "topic", "groupId", "resourceName", "key");

    private ResponseErrors() {}

    static SortedSet<String> of(ComparedBroker broker, Message response) {
        SortedSet<String> errors = new TreeSet<>();
        collect(broker, response, "", errors);
        return errors;
    }

    private static void collect(ComparedBroker broker, Message message, String parent, SortedSet<String> errors) {
        Map<String, Object> fields = fields(message);
        StringBuilder path = new StringBuilder(parent);
        for (String field : NAME_FIELDS) {
            if (fields.get(field) instanceof String name) {
                path.append(name).append(' ');
            }
        }
        // A denial must not reveal the id for a name, or the name for an id.
        if (fields.get("topicId") instanceof Uuid id
                && !broker.topicName("", id).isEmpty()) {
            path.append("id of ").append(broker.topicName("", id)).append(' ');
        }
        if (fields.get("errorCode") instanceof Short code && code != 0) {
            boolean hasRecords = fields.get("records") instanceof BaseRecords records && records.sizeInBytes() > 0;
            errors.add(path + Errors.forCode(code).name() + (hasRecords ? " with records" : ""));
        }
        for (Object value : fields.values()) {
            if (value instanceof Iterable<?> elements) {
                for (Object element : elements) {
                    if (element instanceof Message nested) {
                        collect(broker, nested, path.toString(), errors);
                    }
                }
            }
        }
    }

    private static Map<String, Object> fields(Message message) {
        Map<String, Object> values = new HashMap<>();
        for (Field field : message.getClass().getDeclaredFields()) {
            if (!Modifier.isStatic(field.getModifiers())) {
                field.setAccessible(true);
                try {
                    values.put(field.getName(), field.get(message));
                } catch (IllegalAccessException failure) {
                    throw new LinkageError("cannot read " + field, failure);
                }
            }
        }
        return values;
    }
}
