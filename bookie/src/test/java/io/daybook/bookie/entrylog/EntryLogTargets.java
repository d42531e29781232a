package io.daybook.bookie.entrylog;

import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.journal.JournalImage;
import io.daybook.fuzz.Target;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.CRC32C;

/** Fuzz targets for entry log files, the manifest, and the encodings that they share with index rows. */
public final class EntryLogTargets {
    private static final Path FILE = Path.of("/data/f");
    private static final int NUMBER = 5;

    private EntryLogTargets() {}

    public static List<Target> all() {
        Manifest manifest =
                new Manifest(3, 9, true, 4, List.of(new ListedFile(2, 4096, 100), new ListedFile(8, 8192, 4000)));
        ByteBuf encoded = manifest.encode();
        byte[] listed = new byte[encoded.readableBytes()];
        encoded.readBytes(listed);
        return List.of(
                Target.of("entry-log", EntryLogTargets::contents, List.of(file()))
                        .sealedBy(EntryLogTargets::seal)
                        .allocatingUpTo(4 << 20),
                Target.of("manifest", EntryLogTargets::manifest, List.of(listed))
                        .sealedBy(bytes -> {
                            if (bytes.length >= 8) {
                                ByteBuffer.wrap(bytes).putInt(4, crc(bytes, 8, bytes.length));
                            }
                            return bytes;
                        }));
    }

    /** Returns a file with ledger 7, which has a fence and a gap in its entries, and ledger 9, which has one entry. */
    private static byte[] file() {
        SimWorld world = new SimWorld(1);
        SimNode node = world.node("b1");
        var loop = node.loop("flush");
        world.await(node.disk().createDirectories(FILE.getParent(), loop));
        EntryLogWriter writer =
                world.await(EntryLogWriter.create(node.disk(), FILE, NUMBER, new AlignedBuffer(4096), loop));
        writer.add(LedgerNote.of(7, new StoredLedger(new byte[] {9}, true, false, null, 2, -1))
                .withIds(2, 1));
        for (int entry : new int[] {0, 1, 2, 4, 5, 300}) {
            writer.add(7, entry, Unpooled.wrappedBuffer(new byte[] {'x', 'a', 'b'}), 1, 2);
        }
        writer.add(9, 0, Unpooled.EMPTY_BUFFER, 0, 0);
        world.await(writer.finish());
        return node.disk().content(FILE);
    }

    /** Returns a file with {@code count} small blocks and no footer. */
    static byte[] manyBlocks(int count) {
        byte[] file = file();
        int length = EntryLogFormat.blockLengthOf(ByteBuffer.wrap(file).getInt(12));
        byte[] many = new byte[count * length];
        for (int i = 0; i < count; i++) {
            System.arraycopy(file, 0, many, i * length, length);
        }
        return seal(many);
    }

    private static void contents(byte[] input) {
        JournalImage disk = new JournalImage();
        disk.files.put("f", input);
        FileContents contents = disk.await(loop -> EntryLogFile.contents(disk, FILE, NUMBER, null, loop));
        for (EntryRun run : contents.runs()) {
            if (run.ids().count() > input.length
                    || run.blockEnd() > input.length
                    || run.position() + run.bytes() > run.blockLength()) {
                throw new AssertionError("a file of %d bytes holds %s".formatted(input.length, run));
            }
        }
        ListedFile longer = new ListedFile(NUMBER, input.length + 8L, input.length);
        disk.await(loop -> EntryLogFile.contents(disk, FILE, NUMBER, longer, loop));
    }

    private static void manifest(byte[] input) {
        Manifest read = Manifest.decode(Unpooled.wrappedBuffer(input));
        if (read != null && !read.equals(Manifest.decode(read.encode()))) {
            throw new AssertionError("a manifest came back as another");
        }
    }

    /**
     * Recomputes the position fields and checksums of all blocks and of the trailer, so that mutations get past them.
     */
    private static byte[] seal(byte[] file) {
        ByteBuffer bytes = ByteBuffer.wrap(file);
        int trailer = file.length - EntryLogFormat.TRAILER_BYTES;
        int at = 0;
        while (at >= 0 && at + EntryLogFormat.BLOCK_HEADER_BYTES <= trailer) {
            if (bytes.getInt(at) != EntryLogFormat.BLOCK_MAGIC) {
                at += EntryLogFormat.BLOCK_ALIGNMENT;
                continue;
            }
            int body = bytes.getInt(at + 12);
            int from = at + EntryLogFormat.BLOCK_HEADER_BYTES;
            boolean inside = body >= 0 && body <= file.length - from;
            bytes.putLong(at + 24, at);
            bytes.putInt(at + 8, inside ? crc(file, from, from + body) : 0);
            bytes.putInt(at + 4, crc(file, at + 8, from));
            at += inside ? EntryLogFormat.blockLengthOf(body) : EntryLogFormat.BLOCK_ALIGNMENT;
        }
        if (trailer >= 0) {
            bytes.putInt(trailer + 4, crc(file, trailer + 8, file.length));
        }
        return file;
    }

    private static int crc(byte[] bytes, int from, int to) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, from, to - from);
        return (int) crc.getValue();
    }
}
