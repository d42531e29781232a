package io.daybook.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.objects.ObjectStores;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class S3LocationTest {
    @ParameterizedTest
    @CsvSource({
        "S3://b/?region=eu-west-1, s3://b?region=eu-west-1",
        "s3://b/p//q/?region=r&endpoint=https%3A%2F%2Fh:9/, s3://b/p/q?endpoint=https://h:9&region=r",
        "s3://b/p?endpoint=http://[::1]:9&region=us-east-1, s3://b/p?endpoint=http://[::1]:9"
    })
    void hasOneCanonicalForm(String input, String canonical) {
        assertThat(ObjectStores.normalize(input)).isEqualTo(canonical);
        assertThat(ObjectStores.normalize(canonical)).isEqualTo(canonical);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "s3:b",
                "s3://b",
                "s3://b:9/p?region=r",
                "s3://b/../p?region=r",
                "s3://b?region=r&secret=hunter2",
                "s3://b?hunter2",
                "s3://b?region=r&region=r",
                "s3://b?region=",
                "s3://b?endpoint=h:9",
                "s3://b?endpoint=http://id:hunter2%40h",
                "s3://b?endpoint=http://id:hunter2",
                "s3://b?region=r#hunter2"
            })
    void rejectsMalformedLocationsWithoutRepeatingThem(String input) {
        assertThatThrownBy(() -> ObjectStores.normalize(input))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageNotContaining("hunter2")
                .hasNoCause();
    }
}
