package io.daybook.proxy.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.stream.StreamException;
import org.junit.jupiter.api.Test;

class TargetTest {

    @Test
    void readsNamesPartsAndVerbs() {
        assertThat(Target.parse("/v1/streams")).isEqualTo(new Target(null, ""));
        assertThat(Target.parse("/v1/streams/?prefix=a")).isEqualTo(new Target(null, ""));
        assertThat(Target.parse("/v1/streams/orders")).isEqualTo(new Target("orders", ""));
        assertThat(Target.parse("/v1/streams/a%2Fb%3Ac%C3%A9+d/records?from=1"))
                .isEqualTo(new Target("a/b:c\u00e9+d", "records"));
        assertThat(Target.parse("/v1/streams/a%3Aseal:truncate")).isEqualTo(new Target("a:seal", ":truncate"));
    }

    @Test
    void returnsNullForOtherPaths() {
        for (String path : new String[] {
            "/", "/v1", "/v1/streamsx", "/v1/streams//records", "/v1/streams/a/b", "/v1/streams/a/records/"
        }) {
            assertThat(Target.parse(path)).as(path).isNull();
        }
    }

    @Test
    void rejectsNamesThatAreNotUtf8() {
        for (String name : new String[] {"%", "%2", "%zz", "%FF", "%-1"}) {
            assertThatThrownBy(() -> Target.parse("/v1/streams/" + name))
                    .as(name)
                    .isInstanceOf(StreamException.Invalid.class);
        }
    }
}
