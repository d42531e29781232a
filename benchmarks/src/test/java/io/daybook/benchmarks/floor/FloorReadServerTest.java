package io.daybook.benchmarks.floor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Threads;
import io.daybook.benchmarks.load.Payloads;
import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.load.Verifier;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FloorReadServerTest {
    private static final Payloads SMALL = new Payloads(100, 1);

    @TempDir
    private Path directory;

    @Test
    void sendsEveryRecordDirectlyAndThroughARelay() throws IOException {
        for (Payloads payloads : new Payloads[] {SMALL, new Payloads(1 << 20, 1)}) {
            int count = (3 << 20) / payloads.size();
            Files.write(FloorReadServer.backlog(directory), frames(payloads, count));
            int origin = serveOnce(FloorReadServer.origin(directory));
            int relay = serveOnce(FloorReadServer.relay(serveOnce(FloorReadServer.origin(directory))));

            for (int port : new int[] {origin, relay}) {
                Verifier verifier = new Verifier("the backlog", 0, payloads);
                try (SocketChannel server = SocketChannel.open(FloorReadServer.loopback(port))) {
                    new FloorFrames().receive(server, verifier, null);
                }

                assertThat(verifier.firstProblem()).isNull();
                assertThat(verifier.verified()).isEqualTo(count);
            }
        }
    }

    @Test
    void rejectsADamagedRecordAndDoesNotForwardIt() throws IOException {
        byte[] frames = frames(SMALL, 3);
        frames[frames.length - 1] ^= 1;
        ByteArrayOutputStream forwarded = new ByteArrayOutputStream();

        assertThatThrownBy(() -> relay(frames, forwarded))
                .isInstanceOf(VerificationException.class)
                .hasMessage("record 2 does not match its checksum");
        assertThat(forwarded.size()).isLessThanOrEqualTo(frames(SMALL, 2).length);
    }

    @Test
    void rejectsAnIncompleteFrameAndAnInvalidLength() throws IOException {
        byte[] frames = frames(SMALL, 3);

        assertThatThrownBy(() -> relay(Arrays.copyOf(frames, frames.length - 1), new ByteArrayOutputStream()))
                .hasMessage("record 2 is incomplete");
        frames[0] = 1;
        assertThatThrownBy(() -> relay(frames, new ByteArrayOutputStream()))
                .hasMessageContaining("record 0 has the invalid length");
    }

    private static void relay(byte[] frames, ByteArrayOutputStream forwarded) throws IOException {
        new FloorFrames()
                .receive(
                        Channels.newChannel(new ByteArrayInputStream(frames)),
                        (position, content) -> {},
                        Channels.newChannel(forwarded));
    }

    private static byte[] frames(Payloads payloads, int count) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream file = new DataOutputStream(bytes);
        for (int sequence = 0; sequence < count; sequence++) {
            FloorFrames.write(payloads.array(0, sequence), file);
        }
        return bytes.toByteArray();
    }

    /** Serves one connection in the background, and returns the port. A failure shows as missing records. */
    private static int serveOnce(FloorReadServer.Source source) throws IOException {
        ServerSocketChannel listener = ServerSocketChannel.open().bind(FloorReadServer.loopback(0));
        int port = listener.socket().getLocalPort();
        ExecutorService thread = Threads.singleThread("floor");
        Future<?> unused = thread.submit(() -> {
            try (listener) {
                FloorReadServer.serveNext(listener, source);
                return true;
            }
        });
        thread.shutdown();
        return port;
    }
}
