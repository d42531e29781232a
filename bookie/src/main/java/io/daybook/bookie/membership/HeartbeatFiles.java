package io.daybook.bookie.membership;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
import io.daybook.ledger.metadata.Heartbeats.Heartbeat;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the last heartbeat of a bookie in each of its storage directories. A file has two slots that are overwritten
 * alternately, so a crash leaves at least one slot readable, and a full disk does not prevent a write. The format is
 * described in docs/internals/formats/metadata.md.
 *
 * <p>A directory that fails is skipped, because the bookie must keep running without it. Its file then becomes
 * outdated, which can hide a restore of the metadata but never causes a false alarm.
 *
 * <p>Thread safety: confined to one loop. Writes must not overlap.
 */
public final class HeartbeatFiles {
    private static final Logger LOG = LoggerFactory.getLogger(HeartbeatFiles.class);
    private static final byte FORMAT = 1;
    private static final int SLOT_BYTES = 4096;
    private static final int CONTENT_BYTES = 2 + 4 * Long.BYTES;

    private final Disk disk;
    private final Loop loop;
    private final List<SlotFile> files = new ArrayList<>();

    /**
     * The content of a slot.
     *
     * @param incarnation the bookie's incarnation in the metadata store at that time
     * @param collectionStopped whether garbage collection was stopped after a restore
     */
    public record Saved(Heartbeat heartbeat, long incarnation, boolean collectionStopped) {}

    public HeartbeatFiles(Layout layout, Disk disk, Loop loop) {
        this.disk = disk;
        this.loop = loop;
        layout.allData().forEach(directory -> files.add(new SlotFile(Layout.heartbeat(directory))));
    }

    /** Returns the newest readable heartbeat, or null if there is none. Call it before the first {@link #write}. */
    public Promise<@Nullable Saved> read() {
        List<Saved> found = new ArrayList<>();
        return Async.forEach(loop, files, 1, file -> file.read(found))
                .thenApply(done -> found.stream()
                        .max(Comparator.comparingLong(saved -> saved.heartbeat().sequence()))
                        .orElse(null));
    }

    /** Writes {@code saved} durably to every directory that works. */
    public Promise<Void> write(Saved saved) {
        return Async.forEach(loop, files, files.size(), file -> file.write(encode(saved)));
    }

    private static byte[] encode(Saved saved) {
        ByteBuffer slot = ByteBuffer.allocate(SLOT_BYTES)
                .put(FORMAT)
                .put((byte) (saved.collectionStopped() ? 1 : 0))
                .putLong(saved.heartbeat().lineage())
                .putLong(saved.heartbeat().sequence())
                .putLong(saved.heartbeat().highestLedger())
                .putLong(saved.incarnation());
        return slot.putInt(checksum(slot.array(), 0)).array();
    }

    private static @Nullable Saved decode(byte[] file, int offset) {
        ByteBuffer slot = ByteBuffer.wrap(file).position(offset);
        if (slot.get() != FORMAT || slot.getInt(offset + CONTENT_BYTES) != checksum(file, offset)) {
            return null;
        }
        boolean stopped = slot.get() != 0;
        return new Saved(new Heartbeat(slot.getLong(), slot.getLong(), slot.getLong()), slot.getLong(), stopped);
    }

    private static int checksum(byte[] bytes, int offset) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, CONTENT_BYTES);
        return (int) crc.getValue();
    }

    private final class SlotFile {
        private final Path path;
        private int nextSlot;
        private boolean failing;

        SlotFile(Path path) {
            this.path = path;
        }

        Promise<Void> read(List<Saved> into) {
            byte[] bytes = new byte[2 * SLOT_BYTES];
            return DurableFiles.with(
                            disk.open(path, Disk.Access.READ, loop),
                            file -> file.read(
                                    0,
                                    bytes.length,
                                    Unpooled.wrappedBuffer(bytes).clear()))
                    .thenAccept(length -> {
                        long newest = -1;
                        for (int slot = 0; slot < 2; slot++) {
                            Saved saved = decode(bytes, slot * SLOT_BYTES);
                            if (saved != null && saved.heartbeat().sequence() > newest) {
                                newest = saved.heartbeat().sequence();
                                nextSlot = 1 - slot;
                                into.add(saved);
                            }
                        }
                    })
                    .recoverWith(IOException.class, failure -> {
                        if (!(failure instanceof NoSuchFileException)) {
                            warn("read", failure);
                        }
                        return loop.completed(null);
                    });
        }

        Promise<Void> write(byte[] slot) {
            return DurableFiles.with(
                            disk.open(path, Disk.Access.READ_WRITE, loop),
                            file -> file.write((long) nextSlot * SLOT_BYTES, Unpooled.wrappedBuffer(slot))
                                    .thenCompose(written -> file.sync()))
                    .recoverWith(NoSuchFileException.class, missing -> create(slot))
                    .thenRun(() -> {
                        nextSlot = 1 - nextSlot;
                        failing = false;
                    })
                    .recoverWith(IOException.class, failure -> {
                        warn("write", failure);
                        return loop.completed(null);
                    });
        }

        private Promise<Void> create(byte[] slot) {
            return DurableFiles.with(
                            disk.create(path, Disk.Access.READ_WRITE, loop),
                            file -> file.write(0, Unpooled.copiedBuffer(slot, slot))
                                    .thenCompose(written -> file.sync()))
                    .thenCompose(synced -> disk.syncDirectory(Objects.requireNonNull(path.getParent()), loop));
        }

        private void warn(String operation, IOException failure) {
            if (!failing) {
                LOG.warn(
                        "cannot {} {}; a metadata restore while this bookie is stopped may go unnoticed: {}",
                        operation,
                        path,
                        failure.toString());
            }
            failing = true;
        }
    }
}
