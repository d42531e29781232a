package io.daybook.base.objects;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ObjectStoresTest {
    @Test
    void directoriesBecomeAbsolutePaths() {
        assertThat(ObjectStores.normalize("./a//b/"))
                .isEqualTo(Path.of("a/b").toAbsolutePath().toString());
        assertThat(ObjectStores.normalize("file:///a%20b/")).isEqualTo("/a b");
        assertThatThrownBy(() -> ObjectStores.INSTALLED.open("a", null)).hasMessageContaining("relative");
    }

    @Test
    void rejectsMalformedLocationsWithoutRepeatingThem() {
        for (String location : List.of(
                "",
                " /a",
                "~/a",
                "s3://id:hunter2/x@b",
                "s3://b?key=hunter2 x",
                "gs://b?key=hunter2",
                "file://host/a",
                "file:///a?key=hunter2",
                "file:a",
                "://id:hunter2@b")) {
            assertThatThrownBy(() -> ObjectStores.normalize(location), location)
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageNotContaining("hunter2")
                    .hasNoCause();
        }
    }
}
