package io.daybook.bookie.entrylog;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The immutable list of entry log files that must exist. It is always written in full and in two copies, so that damage
 * to one copy loses nothing.
 *
 * @param sequence the version, which increases with each update
 * @param nextNumber a number higher than that of any listed file
 * @param suspect true while files may have been lost unnoticed, so that the bookie must not report entries as absent
 *     (R27)
 * @param settled losses in files below this number have been handled: later files hold the state of the affected
 *     ledgers (R79)
 * @param files the files, sorted by number
 */
record Manifest(long sequence, long nextNumber, boolean suspect, long settled, List<ListedFile> files) {
    // "DBM2" in ASCII.
    private static final int MAGIC = 0x44424D32;
    private static final int HEADER_BYTES = 40;
    private static final int FILE_BYTES = 24;

    static final Manifest EMPTY = new Manifest(1, 1, false, 0, List.of());

    Manifest {
        files = List.copyOf(files);
    }

    Manifest with(List<ListedFile> more) {
        List<ListedFile> all = new ArrayList<>(files);
        all.addAll(more);
        long next = Math.max(nextNumber, more.getLast().number() + 1);
        return new Manifest(sequence + 1, next, suspect, settled, all);
    }

    Manifest without(Set<Long> numbers) {
        List<ListedFile> rest =
                files.stream().filter(file -> !numbers.contains(file.number())).toList();
        return new Manifest(sequence + 1, nextNumber, suspect, settled, rest);
    }

    Manifest asSuspect() {
        return new Manifest(sequence + 1, nextNumber, true, settled, files);
    }

    Manifest settledBelow(long number) {
        return new Manifest(sequence + 1, nextNumber, false, number, files);
    }

    /**
     * Encodes the manifest as {@code magic crc sequence next settled suspect count (number size footerOffset)*}. The
     * checksum covers everything after it.
     */
    ByteBuf encode() {
        ByteBuf bytes = Unpooled.buffer(HEADER_BYTES + FILE_BYTES * files.size());
        bytes.writeInt(MAGIC);
        bytes.writeInt(0);
        bytes.writeLong(sequence);
        bytes.writeLong(nextNumber);
        bytes.writeLong(settled);
        bytes.writeInt(suspect ? 1 : 0);
        bytes.writeInt(files.size());
        for (ListedFile file : files) {
            bytes.writeLong(file.number());
            bytes.writeLong(file.size());
            bytes.writeLong(file.footerOffset());
        }
        bytes.setInt(4, EntryLogFormat.crc(bytes, 8, bytes.writerIndex() - 8));
        return bytes;
    }

    /** Decodes a manifest, or returns null if the bytes are not a valid one. Borrows {@code bytes}. */
    static @Nullable Manifest decode(ByteBuf bytes) {
        int length = bytes.writerIndex();
        if (length < HEADER_BYTES
                || bytes.getInt(0) != MAGIC
                || bytes.getInt(4) != EntryLogFormat.crc(bytes, 8, length - 8)
                || length - HEADER_BYTES != (long) FILE_BYTES * bytes.getInt(36)) {
            return null;
        }
        List<ListedFile> files = new ArrayList<>();
        for (int at = HEADER_BYTES; at < length; at += FILE_BYTES) {
            files.add(new ListedFile(bytes.getLong(at), bytes.getLong(at + 8), bytes.getLong(at + 16)));
        }
        return new Manifest(bytes.getLong(8), bytes.getLong(16), bytes.getInt(32) != 0, bytes.getLong(24), files);
    }
}
