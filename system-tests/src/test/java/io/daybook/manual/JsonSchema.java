package io.daybook.manual;

import static io.daybook.manual.ManualProblems.require;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Locale;

/**
 * Compares the field names and types of a value with a JSON schema. Unlike a standard validator, it rejects unlisted
 * fields by default, because these are typing errors in an example.
 *
 * @param document the file that contains the schemas
 */
record JsonSchema(JsonNode document) {
    static final JsonMapper JSON = JsonMapper.builder()
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build();

    static JsonSchema read(String file) {
        try {
            return new JsonSchema(JSON.readTree(Manual.read(Manual.find(file))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    JsonNode resolve(JsonNode node) {
        return node.has("$ref") ? document.at(node.get("$ref").asText().substring(1)) : node;
    }

    void check(String name, JsonNode value, JsonNode reference) {
        JsonNode schema = resolve(reference);
        require(!schema.isMissingNode(), name + " is not in the schema");
        String type = value.isIntegralNumber()
                ? "integer"
                : value.getNodeType().name().toLowerCase(Locale.ROOT);
        require(
                !schema.has("type") || schema.get("type").toString().contains(type),
                name + " must have the type " + schema.get("type"));
        require(
                !schema.has("enum") || schema.get("enum").valueStream().anyMatch(value::equals),
                name + " must be one of " + schema.get("enum"));
        schema.path("required").forEach(field -> require(value.has(field.asText()), name + " needs " + field));
        if (schema.has("properties")) {
            value.forEachEntry((field, child) ->
                    check(name + "." + field, child, schema.get("properties").path(field)));
        }
        if (schema.has("items")) {
            value.forEach(item -> check(name + "[]", item, schema.get("items")));
        }
    }
}
