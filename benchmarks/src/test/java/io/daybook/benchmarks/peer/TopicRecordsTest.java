package io.daybook.benchmarks.peer;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.benchmarks.load.VerificationException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

final class TopicRecordsTest {
    @Test
    void detectsEveryChangedByteAndAWrongPosition() {
        TopicRecords records = TopicRecords.json();
        ByteBuffer key = ByteBuffer.wrap(records.key(1, 7));
        ByteBuffer value = ByteBuffer.wrap(records.value(1, 7));
        records.verify(1, 7, key, value);

        assertThatThrownBy(() -> records.verify(2, 7, key, value)).isInstanceOf(VerificationException.class);
        assertThatThrownBy(() -> records.verify(1, 8, key, value)).isInstanceOf(VerificationException.class);
        assertThatThrownBy(() -> records.verify(1, 7, null, value)).isInstanceOf(VerificationException.class);
        for (int i = 0; i < value.limit(); i++) {
            byte[] changed = records.value(1, 7);
            changed[i]++;
            assertThatThrownBy(() -> records.verify(1, 7, key, ByteBuffer.wrap(changed)))
                    .isInstanceOf(VerificationException.class);
        }
    }
}
