package io.daybook.cli.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.cli.backup.BackupItem.Kind;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.security.DigestInputStream;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Consumer;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipException;

/** Writes and reads backup files one item at a time. The format is described in docs/formats/backup.md. */
final class BackupFormat {
    private static final byte[] MAGIC = "DYBACKUP".getBytes(US_ASCII);
    private static final int VERSION = 1;
    private static final int BUFFER_BYTES = 64 << 10;

    /** Far above the size of any node. The limit keeps a damaged length from exhausting the heap. */
    private static final int FIELD_BYTES_MAX = 16 << 20;

    private BackupFormat() {}

    /**
     * Writes a backup file, and flushes {@code file} without closing it. If {@code items} fails, the file has no
     * trailer, so that {@link #read} rejects it.
     *
     * @param items passes all nodes to the consumer that it is given
     */
    static BackupSummary write(OutputStream file, BackupHeader header, Consumer<Consumer<BackupItem>> items)
            throws IOException {
        file.write(MAGIC);
        file.write(VERSION);
        MessageDigest digest = sha256();
        GZIPOutputStream compressed = new GZIPOutputStream(file, BUFFER_BYTES);
        DataOutputStream out =
                new DataOutputStream(new DigestOutputStream(new BufferedOutputStream(compressed), digest));
        Counts counts = new Counts();
        writeItem(out, new BackupItem(Kind.HEADER, "", header.encode()));
        try {
            items.accept(item -> {
                counts.add(item);
                try {
                    writeItem(out, item);
                } catch (IOException failure) {
                    throw new UncheckedIOException(failure);
                }
            });
        } catch (UncheckedIOException failure) {
            throw failure.getCause();
        }
        out.writeByte(Kind.TRAILER.ordinal());
        byte[] checksum = digest.digest();
        out.write(checksum);
        out.flush();
        compressed.finish();
        file.flush();
        return counts.summary(header, checksum);
    }

    private static void writeItem(DataOutputStream out, BackupItem item) throws IOException {
        out.writeByte(item.kind().ordinal());
        for (byte[] field : List.of(item.path().getBytes(UTF_8), item.data())) {
            out.writeInt(field.length);
            out.write(field);
        }
    }

    /**
     * Reads a backup file to its end, and passes its nodes to {@code each}. The nodes are verified only when this
     * method returns.
     *
     * @throws IOException if the file is unreadable, incomplete, damaged or of a later version
     */
    static BackupSummary read(InputStream file, Consumer<BackupItem> each) throws IOException {
        if (!Arrays.equals(file.readNBytes(MAGIC.length), MAGIC)) {
            throw new IOException("it was not written by 'daybook cluster backup'");
        }
        int version = file.read();
        if (version > VERSION) {
            throw new IOException("it has format version %d; use a newer release".formatted(version));
        }
        if (version != VERSION) {
            throw damaged("it has no format version");
        }
        try {
            return readItems(new BufferedInputStream(new GZIPInputStream(file, BUFFER_BYTES)), each);
        } catch (EOFException cut) {
            throw new IOException("it is incomplete; use another backup", cut);
        } catch (ZipException invalid) {
            throw damaged(String.valueOf(invalid.getMessage()));
        }
    }

    private static BackupSummary readItems(InputStream items, Consumer<BackupItem> each) throws IOException {
        MessageDigest digest = sha256();
        DataInputStream in = new DataInputStream(new DigestInputStream(items, digest));
        BackupHeader header;
        try {
            header = BackupHeader.decode(readItem(in, readKind(in)).data());
        } catch (IllegalArgumentException invalid) {
            throw damaged(String.valueOf(invalid.getMessage()));
        }
        Counts counts = new Counts();
        for (Kind kind = readKind(in); kind != Kind.TRAILER; kind = readKind(in)) {
            BackupItem item = readItem(in, kind);
            counts.add(item);
            each.accept(item);
        }
        byte[] checksum = digest.digest();
        // Reading beyond the checksum also makes the decompressor verify the end of its input.
        if (!MessageDigest.isEqual(in.readNBytes(checksum.length + 1), checksum)) {
            throw damaged("wrong checksum");
        }
        return counts.summary(header, checksum);
    }

    private static Kind readKind(DataInputStream in) throws IOException {
        int type = in.readUnsignedByte();
        if (type >= Kind.values().length) {
            throw damaged("unknown item type " + type);
        }
        return Kind.values()[type];
    }

    private static BackupItem readItem(DataInputStream in, Kind kind) throws IOException {
        return new BackupItem(kind, new String(readField(in), UTF_8), readField(in));
    }

    private static byte[] readField(DataInputStream in) throws IOException {
        int length = in.readInt();
        if (length < 0 || length > FIELD_BYTES_MAX) {
            throw damaged("impossible length " + length);
        }
        byte[] field = new byte[length];
        in.readFully(field);
        return field;
    }

    private static IOException damaged(String reason) {
        return new IOException("it is damaged (%s); use another backup".formatted(reason));
    }

    private static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("every Java platform has SHA-256", missing);
        }
    }

    private static final class Counts {
        private final List<String> namespaces = new ArrayList<>();
        private long streams;
        private long ledgers;
        private long nodes;

        void add(BackupItem item) {
            nodes++;
            streams += item.kind() == Kind.STREAM ? 1 : 0;
            ledgers += item.kind() == Kind.LEDGER ? 1 : 0;
            if (item.kind() == Kind.NAMESPACE) {
                namespaces.add(item.path());
            }
        }

        BackupSummary summary(BackupHeader header, byte[] checksum) {
            return new BackupSummary(
                    header,
                    List.copyOf(namespaces),
                    streams,
                    ledgers,
                    nodes,
                    HexFormat.of().formatHex(checksum));
        }
    }
}
