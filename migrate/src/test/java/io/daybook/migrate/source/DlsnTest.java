package io.daybook.migrate.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DlsnTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "1:2:3",
                " 1:2:3\r\n",
                "DLSN{logSegmentSequenceNo=1, entryId=2, slotId=3}",
                "AQAAAAAAAAABAAAAAAAAAAIAAAAAAAAAAw=="
            })
    void parsesEveryFormThatApplicationsStore(String text) {
        assertThat(Dlsn.parse(text)).isEqualTo(new Dlsn(1, 2, 3)).hasToString("1:2:3");
    }

    @Test
    void parsesThePaddedSerializationOfVersionZero() {
        byte[] bytes = ByteBuffer.allocate(200)
                .put((byte) 0)
                .putLong(1)
                .putLong(2)
                .putLong(3)
                .array();

        assertThat(Dlsn.parse(Base64.getMimeEncoder().encodeToString(bytes))).isEqualTo(new Dlsn(1, 2, 3));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "1234",
                "1:2",
                "1:2:3:4",
                "1:-2:3",
                "1:2:99999999999999999999",
                "AgAAAAAAAAABAAAAAAAAAAIAAAAAAAAAAw=="
            })
    void rejectsOtherText(String text) {
        assertThatThrownBy(() -> Dlsn.parse(text)).hasMessageStartingWith("'" + text + "' is not a DLSN; use");
    }
}
