package io.daybook.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class AdminJsonTest {
    private record Sample(
            String text, long count, double rate, @Nullable String note, List<Map<String, String>> maps) {}

    @Test
    void writesComponentsInOrderAndOmitsNullComponentsButNotNullMapValues() {
        Sample sample = new Sample("\"ä\"\n", Long.MAX_VALUE, 2, null, List.of(Collections.singletonMap("b1", null)));

        assertThat(new String(AdminJson.compact(sample), UTF_8)).isEqualTo("""
                {"text":"\\"ä\\"\\n","count":9223372036854775807,"rate":2.0,"maps":[{"b1":null}]}""");
    }

    @Test
    void ignoresUnknownFieldsAndReadsMissingOnesAsEmpty() throws IOException {
        assertThat(parse("{\"count\":3,\"future\":{},\"text\":null}")).isEqualTo(new Sample("", 3, 0, "", List.of()));
    }

    @Test
    void rejectsOtherValuesThanObjectsAndExcessiveNesting() {
        for (String json : List.of("null", "[]", "{", "{\"future\":" + "[".repeat(40) + "]".repeat(40) + "}")) {
            assertThatThrownBy(() -> parse(json)).as(json).isInstanceOf(IOException.class);
        }
    }

    private static Sample parse(String json) throws IOException {
        return AdminJson.parse(json.getBytes(UTF_8), Sample.class);
    }
}
