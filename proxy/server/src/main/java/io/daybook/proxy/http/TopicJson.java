package io.daybook.proxy.http;

import io.daybook.proxy.service.KafkaAdministration.GroupReset;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Parses the request bodies of {@link TopicApi}. */
final class TopicJson {
    private TopicJson() {}

    record NewTopic(@Nullable Integer partitions, Map<String, String> configs) {}

    record ConfigChanges(Map<String, String> added, List<String> deleted) {}

    static NewTopic newTopic(JsonInput in) throws IOException {
        in.requireObject("the body");
        Integer partitions = null;
        Map<String, String> configs = Map.of();
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            switch (field) {
                case "partitions" -> partitions = smallInteger(in, field);
                case "configs" -> {
                    ConfigChanges changes = configChanges(in);
                    JsonInput.require(
                            changes.deleted().isEmpty(),
                            "the configs %s are null; omit them to get their defaults".formatted(changes.deleted()));
                    configs = changes.added();
                }
                default -> throw JsonInput.unknownField(field, "partitions or configs");
            }
        }
        return new NewTopic(partitions, configs);
    }

    /** Reads configs by their names. As in a JSON merge patch, null deletes a config. */
    static ConfigChanges configChanges(JsonInput in) throws IOException {
        in.requireObject("the configs");
        Map<String, String> added = new LinkedHashMap<>();
        List<String> deleted = new ArrayList<>();
        for (String name = in.nextField(); name != null; name = in.nextField()) {
            if (in.isNull()) {
                deleted.add(name);
            } else {
                added.put(name, in.stringOrNumber(name));
            }
        }
        return new ConfigChanges(added, deleted);
    }

    static GroupReset groupReset(JsonInput in) throws IOException {
        in.requireObject("the body");
        String group = "";
        Integer partition = null;
        StartPosition position = null;
        boolean dryRun = false;
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            switch (field) {
                case "group" -> group = in.string(field);
                case "partition" -> partition = smallInteger(in, field);
                case "to" -> position = StartPositions.parseReset(in.stringOrNumber(field));
                case "dryRun" -> dryRun = in.bool(field);
                default -> throw JsonInput.unknownField(field, "group, to, partition or dryRun");
            }
        }
        JsonInput.require(!group.isEmpty(), "the field 'group' is missing or empty; send the id of the group");
        if (position == null) {
            throw new StreamException.Invalid("the field 'to' is missing; send " + StartPositions.RESET_SYNTAX);
        }
        return new GroupReset(group, partition, position, dryRun);
    }

    private static int smallInteger(JsonInput in, String field) throws IOException {
        return (int) Integers.parse(field, in.stringOrNumber(field), 0, Integer.MAX_VALUE);
    }
}
