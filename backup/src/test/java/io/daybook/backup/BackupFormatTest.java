package io.daybook.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.daybook.backup.BackupItem.Kind;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;

class BackupFormatTest {
    private static final int PREFIX_BYTES = 9;

    /** The example in docs/internals/formats/backup.md. */
    private static final byte[] GOLDEN = HexFormat.of()
            .parseHex(
                    "44594241434b5550011f8b0800000000000203636080007743aec4e41cdbb4c49ce254ae8cccf48cd4e212dd9cd494f4d422"
                            + "5b73aeccbce292c4bce454ddcc14db6443aea2fcfc125b7d886c311750aaa82435c5d6d0c0c0808b096896807e4a6265527e"
                            + "7eb67e4a6a5a62694e09c8024620964097d04fce292d2e492d02ca31251bb2fecdf9b8fdd0df5e0fa95d41d942ffa67c978e"
                            + "3c55362d67c7aff00b3d4db9fcfc250057abde2ead000000");

    private static final BackupHeader HEADER = new BackupHeader("c1", "/ledgers", Instant.ofEpochMilli(1000), false, 7);
    private static final List<BackupItem> ITEMS = List.of(
            new BackupItem(Kind.NAMESPACE, "/daybook/default", new byte[0]),
            new BackupItem(Kind.NODE, "/daybook/default/cluster", "c1".getBytes(US_ASCII)));

    @Test
    void readsAndWritesTheGoldenBytes() throws IOException {
        List<BackupItem> items = new ArrayList<>();
        BackupFormat.Reader reader = new BackupFormat.Reader(new ByteArrayInputStream(GOLDEN));
        for (BackupItem item = reader.next().orElse(null);
                item != null;
                item = reader.next().orElse(null)) {
            items.add(item);
        }
        ByteArrayOutputStream file = new ByteArrayOutputStream();

        assertThat(items).usingRecursiveComparison().isEqualTo(ITEMS);
        BackupFormat.Writer writer = new BackupFormat.Writer(file, HEADER);
        for (BackupItem item : ITEMS) {
            writer.add(item);
        }
        assertThat(writer.finish()).isEqualTo(reader.summary());

        // The compressed bytes depend on the version of zlib.
        assertThat(file.toByteArray()).startsWith(Arrays.copyOf(GOLDEN, PREFIX_BYTES));
        assertThat(decompress(file.toByteArray())).isEqualTo(decompress(GOLDEN));
    }

    @Test
    void rejectsEveryTruncation() {
        for (int length = 0; length < GOLDEN.length; length++) {
            assertRejected(Arrays.copyOf(GOLDEN, length), "it ");
        }
    }

    @Test
    void rejectsEveryChangedByteOfTheItems() throws IOException {
        for (int at = 0; at < decompress(GOLDEN).length; at++) {
            byte[] items = decompress(GOLDEN);
            items[at] ^= 1;
            ByteArrayOutputStream file = new ByteArrayOutputStream();
            file.write(GOLDEN, 0, PREFIX_BYTES);
            try (GZIPOutputStream out = new GZIPOutputStream(file)) {
                out.write(items);
            }
            assertRejected(file.toByteArray(), "use another backup");
        }
    }

    @Test
    void rejectsALaterVersion() {
        byte[] file = GOLDEN.clone();
        file[PREFIX_BYTES - 1] = 2;

        assertRejected(file, "newer release");
    }

    private static void assertRejected(byte[] file, String message) {
        assertThatIOException()
                .isThrownBy(() -> BackupFormat.verify(new ByteArrayInputStream(file)))
                .withMessageContaining(message);
    }

    private static byte[] decompress(byte[] file) throws IOException {
        return new GZIPInputStream(new ByteArrayInputStream(file, PREFIX_BYTES, file.length)).readAllBytes();
    }
}
