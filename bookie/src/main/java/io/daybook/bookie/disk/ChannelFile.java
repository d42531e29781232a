package io.daybook.bookie.disk;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.DiskFile;
import io.daybook.base.seam.FileRanges;
import io.netty.buffer.ByteBuf;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A {@link DiskFile} backed by a {@link FileChannel}.
 *
 * <p>Even with direct I/O, reads may have any position and length. An unaligned read is copied through an aligned
 * buffer.
 */
final class ChannelFile implements DiskFile {
    // Zero-filling and unaligned reads are done in chunks of this size.
    private static final int CHUNK_BYTES = 1 << 20;

    private static final Path NULL_DEVICE = Path.of("/dev/null");
    private static final boolean HAS_NULL_DEVICE = Files.isWritable(NULL_DEVICE) && !Files.isRegularFile(NULL_DEVICE);
    private static final Logger LOG = LoggerFactory.getLogger(ChannelFile.class);

    private final Path path;
    private final FileChannel channel;
    private final int alignment;
    private final Loop owner;
    // The loop that performs the I/O. This is the owner itself if the owner may block.
    private final Loop worker;

    // Aligned buffer for unaligned direct reads, reused until the file is closed. Used only on the worker loop.
    private @Nullable ByteBuffer blocks;
    // Zeros for preallocation, reused because a file may grow in many steps. Used only on the worker loop.
    private @Nullable ByteBuffer zeros;

    // The number of lent ranges, plus one until the file is closed. The last user closes the channel.
    private final AtomicInteger users = new AtomicInteger(1);
    // Used only on the worker loop.
    private boolean closed;

    ChannelFile(Path path, FileChannel channel, int alignment, Loop owner, Loop worker) {
        this.path = path;
        this.channel = channel;
        this.alignment = alignment;
        this.owner = owner;
        this.worker = worker;
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public int alignment() {
        return alignment;
    }

    @Override
    public Promise<Void> write(long position, ByteBuf data) {
        return FileDisk.run(owner, worker, () -> {
            try {
                long at = position;
                for (ByteBuffer part : data.nioBuffers()) {
                    at += writeFully(part, at);
                }
            } finally {
                data.release();
            }
            return null;
        });
    }

    @Override
    public Promise<Integer> read(long position, int length, ByteBuf into) {
        into.ensureWritable(length);
        return FileDisk.run(owner, worker, () -> {
            int count = alignment == 1 || aligned(position, length, into)
                    ? readInto(position, length, into)
                    : readUnaligned(position, length, into);
            into.writerIndex(into.writerIndex() + count);
            return count;
        });
    }

    @Override
    public boolean canLend() {
        return alignment == 1 && HAS_NULL_DEVICE;
    }

    @Override
    public Promise<FileRanges> lend(List<FileRanges.Range> ranges) {
        return FileDisk.run(owner, worker, () -> {
            if (closed) {
                throw new ClosedChannelException();
            }
            load(FileRanges.spans(ranges));
            users.incrementAndGet();
            return new FileRanges(channel, ranges, this::onReturned);
        });
    }

    /** A transfer to the null device reads the missing pages, and copies none. */
    private void load(List<FileRanges.Range> spans) throws IOException {
        try (FileChannel sink = FileChannel.open(NULL_DEVICE, StandardOpenOption.WRITE)) {
            for (FileRanges.Range span : spans) {
                for (long at = span.position(); at < span.end(); ) {
                    long count = channel.transferTo(at, span.end() - at, sink);
                    if (count <= 0) {
                        throw new EOFException("%s ends at %d instead of %d".formatted(path, at, span.end()));
                    }
                    at += count;
                }
            }
        }
    }

    private void onReturned() {
        if (users.decrementAndGet() == 0) {
            try {
                // Closing a deleted file frees its blocks, which is too slow for a network thread.
                worker.execute(this::closeChannel);
            } catch (RejectedExecutionException stopped) {
                closeChannel();
            }
        }
    }

    private void closeChannel() {
        try {
            channel.close();
        } catch (IOException failure) {
            LOG.warn("cannot close {}: {}", path, failure.toString());
        }
    }

    @Override
    public Promise<Void> sync() {
        return FileDisk.run(owner, worker, () -> {
            // fdatasync: syncs the data, and only the metadata that is needed to read it back.
            channel.force(false);
            return null;
        });
    }

    @Override
    public Promise<Void> truncate(long size) {
        return FileDisk.run(owner, worker, () -> {
            channel.truncate(size);
            return null;
        });
    }

    @Override
    public Promise<Long> size() {
        return FileDisk.run(owner, worker, channel::size);
    }

    @Override
    public Promise<Void> preallocate(long size) {
        Check.argument(
                size % alignment == 0,
                "the size of %s must be a multiple of %s, but %s was requested",
                path,
                alignment,
                size);
        return FileDisk.run(owner, worker, () -> {
            long from = (channel.size() + alignment - 1) / alignment * alignment;
            if (from < size) {
                ByteBuffer piece = zeros((int) Math.min(CHUNK_BYTES, size - from));
                while (from < size) {
                    piece.clear().limit((int) Math.min(piece.capacity(), size - from));
                    from += writeFully(piece, from);
                }
            }
            return null;
        });
    }

    @Override
    public Promise<Void> close() {
        return FileDisk.run(owner, worker, () -> {
            boolean wasOpen = !closed;
            closed = true;
            if (wasOpen && users.decrementAndGet() == 0) {
                channel.close();
            }
            blocks = null;
            zeros = null;
            return null;
        });
    }

    private int writeFully(ByteBuffer data, long position) throws IOException {
        int length = data.remaining();
        for (long at = position; data.hasRemaining(); ) {
            try {
                at += channel.write(data, at);
            } catch (IOException e) {
                throw FileDisk.translateDiskFull(e);
            }
        }
        return length;
    }

    /** Returns whether position, length and address are aligned, so that a direct read can use {@code into}. */
    private boolean aligned(long position, int length, ByteBuf into) {
        return position % alignment == 0
                && length % alignment == 0
                && into.hasMemoryAddress()
                && (into.memoryAddress() + into.writerIndex()) % alignment == 0;
    }

    private int readInto(long position, int length, ByteBuf into) throws IOException {
        int count = 0;
        for (ByteBuffer part : into.nioBuffers(into.writerIndex(), length)) {
            int wanted = part.remaining();
            int bytesRead = readFully(part, position + count);
            count += bytesRead;
            if (bytesRead < wanted) {
                break;
            }
        }
        return count;
    }

    /** Reads the aligned blocks that cover the requested range, and copies that range into {@code into}. */
    private int readUnaligned(long position, int length, ByteBuf into) throws IOException {
        ByteBuffer blocks = blocks((int) Math.min(CHUNK_BYTES, (long) length + 2L * alignment));
        int count = 0;
        while (count < length) {
            long at = position + count;
            long first = at / alignment * alignment;
            blocks.clear();
            int skip = (int) (at - first);
            int available = readFully(blocks, first) - skip;
            int toCopy = Math.min(available, length - count);
            if (toCopy <= 0) {
                break;
            }
            into.setBytes(into.writerIndex() + count, blocks.position(skip).limit(skip + toCopy));
            count += toCopy;
        }
        return count;
    }

    /** Returns the number of bytes read. The buffer is filled completely unless the end of the file is reached. */
    private int readFully(ByteBuffer into, long position) throws IOException {
        int count = 0;
        while (into.hasRemaining()) {
            int bytesRead = channel.read(into, position + count);
            if (bytesRead <= 0) {
                break;
            }
            count += bytesRead;
            if (alignment > 1 && bytesRead % alignment != 0) {
                // End of file. Another direct read would fail, because its position would be unaligned.
                break;
            }
        }
        return count;
    }

    private ByteBuffer blocks(int atLeast) {
        ByteBuffer buffer = blocks;
        if (buffer == null || buffer.capacity() < atLeast) {
            buffer = aligned(atLeast);
            blocks = buffer;
        }
        return buffer;
    }

    private ByteBuffer zeros(int atLeast) {
        ByteBuffer buffer = zeros;
        if (buffer == null || buffer.capacity() < atLeast) {
            buffer = aligned(atLeast);
            zeros = buffer;
        }
        return buffer;
    }

    private ByteBuffer aligned(int atLeast) {
        int size = (atLeast + alignment - 1) / alignment * alignment;
        return ByteBuffer.allocateDirect(size + alignment)
                .alignedSlice(alignment)
                .limit(size)
                .slice();
    }
}
