package io.daybook.ledger.transport;

import io.daybook.base.error.BrokenInvariantException;
import io.daybook.base.error.Check;
import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.FileRanges;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.TransportException;
import io.daybook.base.tls.PeerName;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.DefaultFileRegion;
import io.netty.util.ReferenceCounted;
import java.nio.channels.FileChannel;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

// Failed writes and closes are reported through onClosed.
/**
 * A framed connection over a Netty channel. It owns the frames that were sent in the current loop pass until it writes
 * them to the channel.
 *
 * <p>The small frames of a pass are copied into a shared buffer, and large ones are written by reference. The channel
 * is flushed once at the end of the pass, or earlier if much data has accumulated.
 *
 * <p>Data that the operating system has not accepted yet is counted by the capacity of its buffers, not by its size.
 * Otherwise a peer that does not read could hold several times the memory limit in mostly empty buffers.
 */
@SuppressWarnings("FutureReturnValueIgnored")
final class NettyConn extends ChannelInboundHandlerAdapter implements Conn, UnsentFrames.Holder {
    private static final Logger LOG = LoggerFactory.getLogger(NettyConn.class);

    private static final int COPIED_BYTES_MAX = 8 << 10;
    private static final int CHUNK_SIZE_MIN = 512;
    // The largest buffer that the pool caches per thread.
    private static final int CHUNK_SIZE_MAX = 32 << 10;
    private static final int FLUSH_BYTES = 256 << 10;
    private static final int QUEUE_HIGH_BYTES = 1 << 20;
    private static final int QUEUE_LOW_BYTES = 512 << 10;

    private final Channel channel;
    private final NettyLoop loop;
    private final HostPort peer;
    private final FrameSplitter splitter;
    private final int frameSizeMax;
    private final @Nullable TlsLayer tls;
    private final UnsentFrames unsent;
    private final ByteBufAllocator allocator;
    private final Runnable passEnd = this::passEnd;

    // The mutable fields are confined to the loop.
    private @Nullable ConnHandler handler;
    private boolean started;
    private boolean reading = true;
    private boolean closed;
    private boolean closeNotified;
    private @Nullable Throwable cause;
    // Whether TLS is active or being started.
    private boolean secured;
    private boolean plaintextEnded;
    private @Nullable X509Certificate certificate;

    private @Nullable ByteBuf chunk;
    private boolean flushScheduled;
    private int passBytes;
    private int unflushedBytes;
    private int chunkSize = CHUNK_SIZE_MIN;
    private long queuedBytes;
    private boolean writable = true;
    // Whether this connection is registered with UnsentFrames.
    private boolean hasBacklog;

    NettyConn(
            Channel channel,
            NettyLoop loop,
            HostPort peer,
            int frameSizeMax,
            UnfinishedFrames unfinished,
            UnsentFrames unsent,
            @Nullable TlsLayer tls) {
        this.channel = channel;
        this.loop = loop;
        this.peer = peer;
        this.allocator = channel.alloc();
        this.unsent = unsent;
        this.tls = tls;
        this.frameSizeMax = frameSizeMax;
        this.splitter = new FrameSplitter(frameSizeMax, allocator, unfinished, this::evicted);
    }

    /** Starts reading from the channel and passing frames to {@code handler}. */
    void start(ConnHandler handler) {
        this.handler = handler;
        started = true;
        if (closed) {
            notifyClosed();
        } else {
            channel.config().setAutoRead(reading);
        }
    }

    @Override
    public Loop loop() {
        return loop;
    }

    @Override
    public HostPort peer() {
        return peer;
    }

    // ---- TLS

    @Override
    public @Nullable String identity() {
        return certificate == null ? null : PeerName.identity(certificate);
    }

    @Override
    public @Nullable String identityProblem() {
        return certificate == null ? null : PeerName.identityProblem(certificate);
    }

    /** Records that TLS is established. {@code presented} is the peer's certificate, or null if it presented none. */
    void secured(@Nullable X509Certificate presented) {
        secured = true;
        certificate = presented;
    }

    @Override
    public boolean secureAfter(ByteBuf last) {
        checkLoop();
        TlsLayer layer = tls;
        if (closed || secured || layer == null || !layer.allowsStartTls()) {
            last.release();
            return false;
        }
        secured = true;
        plaintextEnded = true;
        send(last);
        // Flush before the TLS handler is installed, so that this frame is sent in plaintext.
        flush();
        layer.upgrade(channel, this, () -> {
            ConnHandler target = handler;
            if (!closed && target != null) {
                guarded(() -> target.onSecured(this));
            }
        });
        return true;
    }

    @Override
    public void frameBytesMax(int bytes) {
        splitter.frameSizeMax(Math.min(bytes, frameSizeMax));
    }

    // ---- sending

    @Override
    public void send(ByteBuf frame) {
        checkLoop();
        if (closed) {
            frame.release();
            return;
        }
        int size = frame.readableBytes();
        if (size <= COPIED_BYTES_MAX) {
            chunkWithSpace(4 + size).writeInt(size).writeBytes(frame);
            frame.release();
        } else {
            chunkWithSpace(4).writeInt(size);
            writeByReference(frame);
        }
        flushLater(4 + size);
    }

    @Override
    public void send(ByteBuf head, ByteBuf body) {
        checkLoop();
        if (closed) {
            head.release();
            body.release();
            return;
        }
        int headSize = head.readableBytes();
        int bodySize = body.readableBytes();
        chunkWithSpace(4 + headSize).writeInt(headSize + bodySize).writeBytes(head);
        head.release();
        if (bodySize <= COPIED_BYTES_MAX) {
            chunkWithSpace(bodySize).writeBytes(body, body.readerIndex(), bodySize);
            body.release();
        } else {
            writeByReference(body);
        }
        flushLater(4 + headSize + bodySize);
    }

    @Override
    public boolean sendsFiles() {
        return !secured;
    }

    @Override
    public void send(ByteBuf head, FileRanges body) {
        checkLoop();
        if (closed || secured) {
            Conn.super.send(head, body);
            return;
        }
        int headSize = head.readableBytes();
        int bodySize = body.size();
        chunkWithSpace(4 + headSize).writeInt(headSize + bodySize).writeBytes(head);
        head.release();
        writeChunkContent();
        List<FileRanges.Range> ranges = body.ranges();
        for (FileRanges.Range range : ranges.subList(0, ranges.size() - 1)) {
            write(new LentRegion(body.channel(), range, () -> {}), 0);
        }
        write(new LentRegion(body.channel(), ranges.getLast(), body::release), bodySize);
        flushLater(4 + headSize + bodySize);
    }

    /** A region that leaves its file open. Netty's native transport sends only this type without a copy. */
    private static final class LentRegion extends DefaultFileRegion {
        private final Runnable onRelease;

        LentRegion(FileChannel file, FileRanges.Range range, Runnable onRelease) {
            super(file, range.position(), range.length());
            this.onRelease = onRelease;
        }

        @Override
        protected void deallocate() {
            onRelease.run();
        }
    }

    /** Returns a chunk that has space for {@code size} more bytes. */
    private ByteBuf chunkWithSpace(int size) {
        ByteBuf current = chunk;
        if (current != null && current.writableBytes() >= size) {
            return current;
        }
        if (current != null) {
            chunk = null;
            writeChunk(current);
            chunkSize = Math.min(CHUNK_SIZE_MAX, chunkSize * 2);
        }
        current = allocator.directBuffer(Math.max(chunkSize, size));
        chunk = current;
        return current;
    }

    /** Writes {@code large} by reference, after the bytes that are already in the chunk. */
    private void writeByReference(ByteBuf large) {
        writeChunkContent();
        write(large, large.readableBytes());
    }

    private void writeChunkContent() {
        ByteBuf before = chunk;
        if (before != null) {
            // Write the chunk's current content, and keep filling the rest of it.
            int from = before.readerIndex();
            int to = before.writerIndex();
            if (to > from) {
                if (hasBacklog) {
                    // A slice would hold the whole chunk for a long time.
                    write(allocator.directBuffer(to - from).writeBytes(before, from, to - from), to - from);
                } else {
                    write(before.retainedSlice(from, to - from), 0);
                }
                before.readerIndex(to);
            }
        }
    }

    private void writeChunk(ByteBuf full) {
        if (full.isReadable()) {
            write(full, full.capacity());
        } else {
            // Its whole content has already been written as slices.
            full.release();
        }
    }

    private void write(ReferenceCounted buffer, int counted) {
        if (counted == 0) {
            channel.write(buffer, channel.voidPromise());
            return;
        }
        queuedBytes += counted;
        channel.write(buffer).addListener(done -> onWritten(counted));
    }

    private void flushLater(int size) {
        passBytes += size;
        unflushedBytes += size;
        if (!flushScheduled) {
            flushScheduled = true;
            loop.afterPass(passEnd);
        }
        if (unflushedBytes >= FLUSH_BYTES) {
            // Start sending a large amount of data without waiting for the end of the pass.
            flush();
        }
    }

    private void passEnd() {
        flushScheduled = false;
        if (passBytes <= chunkSize / 4 && chunkSize > CHUNK_SIZE_MIN) {
            chunkSize /= 2;
        }
        passBytes = 0;
        flush();
    }

    private void flush() {
        ByteBuf rest = chunk;
        if (rest != null) {
            // Behind a backlog, the chunk would hold its unused capacity for a long time.
            if (hasBacklog && rest.isReadable() && rest.readableBytes() < rest.capacity() / 4 * 3) {
                rest = Buffers.compact(rest, allocator);
            }
            chunk = null;
            writeChunk(rest);
        }
        unflushedBytes = 0;
        channel.flush();
        if (queuedBytes > 0 && !closed) {
            hasBacklog = true;
            unsent.grew(this, queuedBytes, loop.clock().nanos());
        }
        if (writable && queuedBytes > QUEUE_HIGH_BYTES && !closed) {
            writable = false;
            loop.execute(() -> notifyWritable(false));
        }
    }

    private void onWritten(int bytes) {
        queuedBytes -= bytes;
        if (hasBacklog) {
            onBacklogWritten();
        }
        if (!writable && queuedBytes < QUEUE_LOW_BYTES) {
            writable = true;
            if (!closed) {
                loop.execute(() -> notifyWritable(true));
            }
        }
    }

    private void onBacklogWritten() {
        if (queuedBytes > 0 && !closed) {
            unsent.progressed(this, queuedBytes, loop.clock().nanos());
        } else {
            hasBacklog = false;
            unsent.remove(this);
        }
    }

    @Override
    public void evictUnsent(long heldBytes) {
        hasBacklog = false;
        abort(new TransportException(
                "the peer did not read %d bytes that it had requested".formatted(heldBytes), null));
    }

    private void notifyWritable(boolean now) {
        ConnHandler target = handler;
        if (!closed && target != null) {
            guarded(() -> target.onWritable(this, now));
        }
    }

    @Override
    public boolean writable() {
        return writable && !closed;
    }

    @Override
    public long queuedBytes() {
        return queuedBytes + (chunk == null ? 0 : chunk.readableBytes());
    }

    // ---- receiving

    @Override
    public void reading(boolean on) {
        checkLoop();
        reading = on;
        channel.config().setAutoRead(on && started);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf in = (ByteBuf) message;
        try {
            ConnHandler receiver = handler;
            while (!closed && receiver != null) {
                ByteBuf frame = splitter.next(in);
                if (frame == null) {
                    return;
                }
                receiver.onFrame(this, frame);
                if (plaintextEnded) {
                    checkNothingFollows(in);
                }
            }
        } catch (Throwable failure) {
            // This is the connection's top-level exception handler.
            failed(failure);
        } finally {
            in.release();
        }
    }

    /**
     * Rejects plaintext that follows a STARTTLS request. An attacker could have injected such bytes, and they would be
     * attributed to the authenticated peer.
     */
    private void checkNothingFollows(ByteBuf in) {
        plaintextEnded = false;
        if (in.isReadable()) {
            throw new TransportException(
                    "%d bytes of plaintext followed the request to start TLS".formatted(in.readableBytes()), null);
        }
    }

    /**
     * Closes the connection, because the peer was too slow to complete a frame while other connections needed the
     * memory.
     */
    private void evicted(long heldBytes) {
        abort(new TransportException(
                "the connection with %s was closed: it held %d bytes of an incomplete frame".formatted(peer, heldBytes),
                null));
    }

    private void guarded(Runnable step) {
        try {
            step.run();
        } catch (Throwable failure) {
            // This is the connection's top-level exception handler.
            failed(failure);
        }
    }

    /**
     * Closes this connection after an exception. An unexpected exception is also logged, and a violated invariant or an
     * {@link Error} also stops the loop.
     */
    private void failed(Throwable failure) {
        if (failure instanceof BrokenInvariantException || failure instanceof Error) {
            loop.fail(failure);
        } else if (!(failure instanceof DaybookException)) {
            LOG.error("closing the connection with {} because of an unhandled exception", peer, failure);
        }
        abort(failure);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
        abort(failure);
    }

    // ---- closing

    @Override
    public void close() {
        if (loop.inLoop()) {
            closeNow();
            return;
        }
        try {
            loop.execute(this::closeNow);
        } catch (RejectedExecutionException loopIsGone) {
            // The loop has stopped, which closes all of its connections.
            channel.close();
        }
    }

    /** Flushes and closes the channel. Data that the operating system does not accept immediately is dropped. */
    private void closeNow() {
        if (!closed) {
            flush();
            closed = true;
            channel.close();
        }
    }

    void abort(Throwable why) {
        if (!closed) {
            closed = true;
            cause = why;
            channel.close();
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        closed = true;
        splitter.close();
        if (chunk != null) {
            chunk.release();
            chunk = null;
        }
        notifyClosed();
    }

    private void notifyClosed() {
        ConnHandler target = handler;
        if (started && !closeNotified && target != null) {
            closeNotified = true;
            guarded(() -> target.onClosed(this, cause));
        }
    }

    private void checkLoop() {
        Check.state(loop.inLoop(), "the connection with %s was used from a thread other than %s", peer, loop);
    }

    @Override
    public String toString() {
        return "connection with " + peer;
    }
}
