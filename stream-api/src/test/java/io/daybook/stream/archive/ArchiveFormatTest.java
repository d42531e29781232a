package io.daybook.stream.archive;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.proto.ArchiveGeneration;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class ArchiveFormatTest {
    private static final ArchiveGeneration MESSAGE =
            ArchiveGeneration.newBuilder().setArchiveId("a").build();

    private static ArchiveGeneration decode(byte[] object) {
        return ArchiveFormat.decode("key", object, ArchiveGeneration.parser());
    }

    @Test
    void matchesTheDocumentedBytes() {
        byte[] documented = HexFormat.of().parseHex("44424152000000010a016122a9aa09");
        assertThat(ArchiveFormat.encode(MESSAGE)).isEqualTo(documented);
        assertThat(decode(documented)).isEqualTo(MESSAGE);
    }

    @Test
    void detectsEveryChangedOrMissingByte() {
        byte[] object = ArchiveFormat.encode(MESSAGE);
        for (int i = 0; i < object.length; i++) {
            byte[] shortened = Arrays.copyOf(object, i);
            byte[] changed = object.clone();
            changed[i]++;
            assertThatThrownBy(() -> decode(shortened)).isInstanceOf(StreamException.Corrupt.class);
            assertThatThrownBy(() -> decode(changed)).isInstanceOf(StreamException.Corrupt.class);
        }
    }

    @Test
    void doesNotMistakeALaterVersionForDamage() {
        byte[] object = ArchiveFormat.encode(MESSAGE);
        int end = object.length - Integer.BYTES;
        ByteBuffer.wrap(object).putInt(4, 2).putInt(end, ArchiveFormat.crc(object, 0, end));
        assertThatThrownBy(() -> decode(object)).isInstanceOf(StreamException.Unsupported.class);
    }
}
