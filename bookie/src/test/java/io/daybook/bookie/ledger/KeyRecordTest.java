package io.daybook.bookie.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.ledger.DigestType;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class KeyRecordTest {
    private static final byte[] KEY = new byte[20];

    /** Ledger 7 with CRC32C and {@link #KEY}, as bookies wrote it before key records had a creation token. */
    private static final String FORMAT_1 = "01035bf75dfcc2dc506ce652f89917514a57889a1514b956a8735b7593c24a2085a1";

    @Test
    void readsAndKeepsARecordWithoutACreationToken() {
        KeyRecord record = KeyRecord.decode(7, HexFormat.of().parseHex(FORMAT_1));

        assertThat(record.matches(7, KEY)).isTrue();
        assertThat(record.digest()).isEqualTo(DigestType.CRC32C);
        assertThat(record.creationToken()).isZero();
        assertThat(HexFormat.of().formatHex(record.encoded())).isEqualTo(FORMAT_1);
    }

    @Test
    void appendsTheCreationTokenInFormat3() {
        KeyRecord record = KeyRecord.of(7, KEY, DigestType.CRC32C).withCreationToken(5);

        assertThat(HexFormat.of().formatHex(record.encoded()))
                .isEqualTo("03" + FORMAT_1.substring(2) + "0000000000000005");
        assertThat(KeyRecord.decode(7, record.encoded())).isEqualTo(record);
    }
}
