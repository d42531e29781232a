package io.daybook.benchmarks.floor;

import io.daybook.benchmarks.load.SyncedFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A replica of the floor. It verifies the checksums of the frames that have arrived, writes them to a file with one
 * sync, and responds with the number of frames stored so far. The frames that arrive meanwhile form the next group.
 *
 * <p>A frame has the length of its record (4 bytes), the log number (8), the sequence number (8), the record's CRC32C
 * (4), and the record. The file is a ring whose blocks were written in advance, so a sync changes no file metadata.
 *
 * <p>The server has one thread, and serves one connection at a time.
 */
public final class FloorServer {
    static final int HEADER_BYTES = 24;
    private static final int CHECKSUM_OFFSET = 20;
    private static final int GROUP_BYTES_MAX = 4 << 20;
    private static final long RING_BYTES = 256 << 20;

    private final SyncedFile file;
    private final ByteBuffer received = SyncedFile.allocate(GROUP_BYTES_MAX);
    private final ByteBuffer view = received.duplicate();
    private final ByteBuffer response = ByteBuffer.allocateDirect(Long.BYTES);
    private final CRC32C checksum = new CRC32C();

    private long filePosition;

    FloorServer(SyncedFile file) {
        this.file = file;
    }

    /**
     * Runs a server until the process is killed. It prints its port when it is ready.
     *
     * @param args the path of the file to create
     * @throws IOException if the disk or a connection fails
     */
    public static void main(String[] args) throws IOException {
        try (SyncedFile file = SyncedFile.create(Path.of(args[0]));
                ServerSocketChannel listener = ServerSocketChannel.open()) {
            FloorServer server = new FloorServer(file);
            for (long position = 0; position < RING_BYTES; position += GROUP_BYTES_MAX) {
                file.write(server.view.clear(), position);
            }
            listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            System.out.println(listener.socket().getLocalPort());
            while (true) {
                try (SocketChannel client = listener.accept()) {
                    server.serve(client);
                } catch (SocketException disconnected) {
                    System.err.println("the client disconnected: " + disconnected.getMessage());
                }
            }
        }
    }

    /** Stores the frames of {@code client} until it disconnects. */
    void serve(SocketChannel client) throws IOException {
        client.setOption(StandardSocketOptions.TCP_NODELAY, true);
        received.clear();
        long frames = 0;
        while (client.read(received) >= 0) {
            int end = 0;
            for (int length = frameLength(0); length > 0; length = frameLength(end)) {
                verify(end, length);
                end += length;
                frames++;
            }
            if (end > 0) {
                store(end);
                if (!respond(client, frames)) {
                    return;
                }
                received.flip().position(end).compact();
            }
        }
    }

    /** Returns the length of the frame at {@code offset}, or 0 if it has not arrived completely. */
    private int frameLength(int offset) {
        int available = received.position() - offset;
        if (available < HEADER_BYTES) {
            return 0;
        }
        int length = HEADER_BYTES + received.getInt(offset);
        return length <= available ? length : 0;
    }

    private void verify(int offset, int length) throws IOException {
        checksum.reset();
        checksum.update(view.limit(offset + length).position(offset + HEADER_BYTES));
        if ((int) checksum.getValue() != received.getInt(offset + CHECKSUM_OFFSET)) {
            throw new IOException("a record does not match its checksum");
        }
    }

    private void store(int bytes) throws IOException {
        int padded = (bytes + SyncedFile.BLOCK_BYTES - 1) & -SyncedFile.BLOCK_BYTES;
        if (filePosition + padded > RING_BYTES) {
            filePosition = 0;
        }
        file.write(view.limit(padded).position(0), filePosition);
        filePosition += padded;
    }

    /** Returns false if the client has disconnected. It does not wait for the slowest server before it exits. */
    private boolean respond(SocketChannel client, long frames) {
        try {
            client.write(response.clear().putLong(frames).flip());
            return true;
        } catch (IOException disconnected) {
            return false;
        }
    }
}
