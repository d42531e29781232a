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
        "s3://b/p?endpoint=http://[::1]:9&region=us-east-1, s3://b/p?endpoint=http://[::1]:9",
        "s3://b?region=us-east-1, s3://b?region=us-east-1",
        "s3://b?addressing=path&endpoint=https://h, s3://b?endpoint=https://h",
        "s3://b?addressing=path&region=r, s3://b?region=r&addressing=path",
        "s3://logs?addressing=virtual&region=r, s3://logs?region=r",
        "s3://logs?sse=AES256&addressing=virtual&endpoint=https://h, s3://logs?endpoint=https://h&addressing=virtual&sse=AES256",
        "s3://b?sse-kms-key-id=arn%3Aaws:kms:r:1:key/a-1&sse=aws:kms&region=r, s3://b?region=r&sse=aws:kms&sse-kms-key-id=arn:aws:kms:r:1:key/a-1"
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
                "s3://b?sse=AES256",
                "s3://b?region=r&sse=hunter2",
                "s3://b?region=r&sse-kms-key-id=hunter2",
                "s3://b?region=r&sse=AES256&sse-kms-key-id=hunter2",
                "s3://b?region=r&sse=aws:kms&sse-kms-key-id=",
                "s3://b?region=r&sse=aws:kms&sse-kms-key-id=hunter2%26",
                "s3://logs?region=r&addressing=hunter2",
                "s3://my.logs?region=r&addressing=virtual",
                "s3://logs?endpoint=http://10.0.0.1&addressing=virtual",
                "s3://logs?endpoint=http://[::1]&addressing=virtual",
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
