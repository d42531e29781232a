package io.daybook.benchmarks.floor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.benchmarks.load.Payloads;
import io.daybook.benchmarks.load.SyncedFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FloorServerTest {
    private static final Payloads PAYLOADS = new Payloads(100, 1);

    @TempDir
    private Path directory;

    private static ByteBuffer frames(int count) {
        ByteBuffer frames = ByteBuffer.allocate(count * (FloorServer.HEADER_BYTES + PAYLOADS.size()));
        for (int sequence = 0; sequence < count; sequence++) {
            byte[] record = PAYLOADS.array(0, sequence);
            CRC32C checksum = new CRC32C();
            checksum.update(record);
            frames.putInt(record.length).putLong(0).putLong(sequence).putInt((int) checksum.getValue());
            frames.put(record);
        }
        return frames.flip();
    }

    /** Lets a server process {@code request}, and returns the count in its last response. */
    private long serve(ByteBuffer request) throws IOException {
        try (ServerSocketChannel listener =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                SocketChannel client = SocketChannel.open(listener.getLocalAddress());
                SyncedFile file = SyncedFile.create(directory.resolve("ring"))) {
            client.write(request);
            client.shutdownOutput();
            try (SocketChannel accepted = listener.accept()) {
                new FloorServer(file).serve(accepted);
            }
            byte[] responses = client.socket().getInputStream().readAllBytes();
            return ByteBuffer.wrap(responses).getLong(responses.length - Long.BYTES);
        }
    }

    @Test
    void storesAndAcknowledgesOnlyCompleteFrames() throws IOException {
        ByteBuffer request = frames(3);

        assertThat(serve(request.limit(request.limit() - 1))).isEqualTo(2);
        byte[] complete = frames(2).array();
        assertThat(Arrays.copyOf(Files.readAllBytes(directory.resolve("ring")), complete.length))
                .isEqualTo(complete);
    }

    @Test
    void rejectsADamagedRecord() {
        ByteBuffer request = frames(1);
        request.array()[50]++;

        assertThatThrownBy(() -> serve(request)).hasMessageContaining("checksum");
    }
}
