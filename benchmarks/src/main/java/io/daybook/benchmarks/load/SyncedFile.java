package io.daybook.benchmarks.load;

import com.sun.nio.file.ExtendedOpenOption;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * A file whose writes bypass the page cache and are synced. It uses none of the bookie's disk code, because it is the
 * baseline for that code. Not thread-safe.
 */
public final class SyncedFile implements AutoCloseable {
    /** The alignment of buffers, positions and lengths. */
    public static final int BLOCK_BYTES = 4096;

    private final FileChannel channel;

    private SyncedFile(FileChannel channel) {
        this.channel = channel;
    }

    /**
     * Creates a file. If the file system has no direct I/O, writes go through the page cache, and are still synced.
     *
     * @throws IOException if the file exists or cannot be created
     */
    public static SyncedFile create(Path file) throws IOException {
        Files.createFile(file);
        try {
            return new SyncedFile(FileChannel.open(file, StandardOpenOption.WRITE, ExtendedOpenOption.DIRECT));
        } catch (IOException | UnsupportedOperationException noDirectIo) {
            return new SyncedFile(FileChannel.open(file, StandardOpenOption.WRITE));
        }
    }

    /** Returns an aligned buffer of {@code bytes}, which must be a multiple of {@link #BLOCK_BYTES}. */
    public static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocateDirect(bytes + BLOCK_BYTES)
                .alignedSlice(BLOCK_BYTES)
                .slice(0, bytes);
    }

    /** Writes the remaining bytes of {@code blocks} at {@code position}, and syncs the file. */
    public void write(ByteBuffer blocks, long position) throws IOException {
        for (long at = position; blocks.hasRemaining(); ) {
            at += channel.write(blocks, at);
        }
        channel.force(false);
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
