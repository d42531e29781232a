package io.daybook.ledger.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportContract;
import io.daybook.base.seam.TransportException;
import io.daybook.base.time.SystemClock;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class NettyTransportTest extends TransportContract {
    private static final int FRAME_SIZE_MAX = 2 << 20;

    private final NettyLoops loops = NettyLoops.start("test", 2, SystemClock.INSTANCE);
    private final NettyTransport server = NettyTransport.open(loops, DataSize.bytes(FRAME_SIZE_MAX));
    private final NettyTransport client = NettyTransport.open(loops, DataSize.bytes(FRAME_SIZE_MAX));

    @AfterEach
    void close() {
        client.close();
        server.close();
        loops.close();
    }

    @Override
    protected Transport server() {
        return server;
    }

    @Override
    protected Transport client() {
        return client;
    }

    @Override
    protected Loop serverLoop() {
        return loops.loops().all().get(0);
    }

    @Override
    protected Loop clientLoop() {
        return loops.loops().all().get(1);
    }

    @Override
    protected <T> T await(CompletionStage<T> stage) {
        return Awaiting.real(stage);
    }

    @Override
    protected int frameSizeMax() {
        return FRAME_SIZE_MAX;
    }

    @Override
    protected HostPort anyAddress() {
        return new HostPort("127.0.0.1", 0);
    }

    @Test
    void findsHostsByName() {
        Transport.Listener listener = await(server.listen(anyAddress(), conn -> new FrameCounter(), serverLoop()));
        var quiet = new FrameCounter();

        Conn conn = await(client.connect(
                new HostPort("localhost", listener.address().port()), clientLoop(), quiet, Duration.ofSeconds(10)));

        conn.close();
        assertThat(await(quiet.closed)).isNull();
    }

    /** Uses a name with an empty label, which fails without a DNS query. */
    @Test
    void reportsAnUnknownHost() {
        assertThatThrownBy(() -> await(client.connect(
                        new HostPort("no..host", 1), clientLoop(), new FrameCounter(), Duration.ofSeconds(10))))
                .isInstanceOf(TransportException.class)
                .hasMessageContaining("no..host:1");
    }

    /** Relies on the operating system not completing connections while a listener's backlog is full. */
    @Test
    void connectingTimesOut() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket full = new ServerSocket(0, 1, loopback);
                Socket first = new Socket(loopback, full.getLocalPort());
                Socket second = new Socket(loopback, full.getLocalPort())) {
            HostPort address = new HostPort(loopback.getHostAddress(), full.getLocalPort());

            assertThatThrownBy(() ->
                            await(client.connect(address, clientLoop(), new FrameCounter(), Duration.ofMillis(50))))
                    .as("%s and %s wait to be accepted", first, second)
                    .isInstanceOf(TransportException.class)
                    .hasMessageContaining(address.toString());
        }
    }

    @Test
    void readsFramesThatComeInPieces() throws Exception {
        var receiver = new FrameCounter();
        Transport.Listener listener = await(server.listen(anyAddress(), conn -> receiver, serverLoop()));
        try (Socket socket =
                new Socket(InetAddress.getLoopbackAddress(), listener.address().port())) {
            socket.setTcpNoDelay(true);
            byte[] bytes = ByteBuffer.allocate(4 + 5 + 4 + 1)
                    .putInt(5)
                    .put(new byte[5])
                    .putInt(1)
                    .put((byte) 7)
                    .array();
            for (byte b : bytes) {
                socket.getOutputStream().write(b);
                socket.getOutputStream().flush();
            }
            socket.shutdownOutput();

            await(receiver.closed);
        }
        assertThat(receiver.sizes).containsExactly(5, 1);
    }

    @Test
    void allocatesNothingForDeclaredLengthAndClosesOnInvalidLength() throws Exception {
        for (int length : new int[] {Integer.MAX_VALUE, FRAME_SIZE_MAX - 3, 0, -1, Integer.MIN_VALUE}) {
            var receiver = new FrameCounter();
            Transport.Listener listener = await(server.listen(anyAddress(), conn -> receiver, serverLoop()));
            try (Socket socket = new Socket(
                    InetAddress.getLoopbackAddress(), listener.address().port())) {
                socket.getOutputStream()
                        .write(ByteBuffer.allocate(4).putInt(length).array());
                InputStream in = socket.getInputStream();

                assertThat(in.read()).isEqualTo(-1);
            }
            assertThat(await(receiver.closed)).hasMessageContaining("announced a frame of " + length);
            listener.close();
        }
    }

    @Test
    void limitsConnectionBurstAtListener() throws Exception {
        try (NettyTransport few =
                NettyTransport.open(loops, DataSize.bytes(FRAME_SIZE_MAX), DataSize.mebibytes(1), 8)) {
            // The listener allows two more in a burst.
            Transport.Listener listener = await(few.listen(anyAddress(), conn -> new FrameCounter(), serverLoop()));
            List<Socket> sockets = new ArrayList<>();
            for (int i = 0; i < 11; i++) {
                sockets.add(new Socket(
                        InetAddress.getLoopbackAddress(), listener.address().port()));
            }

            sockets.get(10).setSoTimeout(5_000);
            assertThat(sockets.get(10).getInputStream().read()).isEqualTo(-1);
            sockets.get(9).setSoTimeout(1);
            assertThatThrownBy(() -> sockets.get(9).getInputStream().read()).isInstanceOf(SocketTimeoutException.class);
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {2_100, 9_000})
    void queuesFramesCompactlyForPeerThatDoesNotRead(int frameBytes) throws IOException {
        int frames = 200;
        try (ServerSocket peer = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            HostPort address = new HostPort("127.0.0.1", peer.getLocalPort());
            Conn conn = await(client.connect(address, clientLoop(), new FrameCounter(), Duration.ofSeconds(10)));
            // Bursts of small frames fill the socket's buffers, and make the connection use its largest chunks.
            long queued = 0;
            for (int pass = 0; queued < 1 << 20; pass++) {
                assertThat(pass).as("passes until the queue fills").isLessThan(10_000);
                queued = sendInOnePass(conn, 100, 1_000);
            }
            long before = Buffers.POOL.pinnedDirectMemory();

            for (int i = 0; i < frames; i++) {
                sendInOnePass(conn, 1, frameBytes);
            }

            assertThat(Buffers.POOL.pinnedDirectMemory() - before).isLessThan(frames * frameBytes * 4L / 3);
            conn.close();
        }
    }

    /** Sends frames, and returns the size of the send queue after they were flushed. */
    private long sendInOnePass(Conn conn, int frames, int frameBytes) {
        CompletableFuture<Long> queued = new CompletableFuture<>();
        clientLoop().execute(() -> {
            for (int i = 0; i < frames; i++) {
                conn.send(Unpooled.wrappedBuffer(new byte[frameBytes]));
            }
            clientLoop().afterPass(() -> queued.complete(conn.queuedBytes()));
        });
        return await(queued);
    }

    @Test
    void framesOfAllSizesArriveWholeAndInOrder() {
        int[] sizes = {1, 100, 8 << 10, (8 << 10) + 1, 40_000, 500, 3, 1_000_000, 9_000, 9_000, 12};
        var receiver = new FrameCounter();
        Transport.Listener listener = await(server.listen(anyAddress(), conn -> receiver, serverLoop()));
        var quiet = new FrameCounter();
        Conn conn = await(client.connect(listener.address(), clientLoop(), quiet, Duration.ofSeconds(10)));

        clientLoop().execute(() -> {
            for (int round = 0; round < 20; round++) {
                for (int size : sizes) {
                    byte[] bytes = new byte[size];
                    for (int i = 0; i < size; i++) {
                        bytes[i] = (byte) (size + i);
                    }
                    ByteBuf frame = Unpooled.wrappedBuffer(bytes);
                    if (size > 2 && round % 2 == 0) {
                        conn.send(frame.readRetainedSlice(2), frame);
                    } else {
                        conn.send(frame);
                    }
                }
            }
        });

        await(receiver.received(20 * sizes.length));
        assertThat(receiver.wrong).isZero();
        for (int i = 0; i < receiver.sizes.size(); i++) {
            assertThat(receiver.sizes.get(i)).isEqualTo(sizes[i % sizes.length]);
        }
        conn.close();
        await(quiet.closed);
    }

    /**
     * Counts the frames that it receives, and checks that they are those of
     * {@link #framesOfAllSizesArriveWholeAndInOrder}.
     */
    private static final class FrameCounter implements ConnHandler {
        final CompletableFuture<@Nullable Throwable> closed = new CompletableFuture<>();
        final List<Integer> sizes = new ArrayList<>();
        final CompletableFuture<Void> enough = new CompletableFuture<>();
        int wrong;
        volatile int wanted = Integer.MAX_VALUE;

        CompletableFuture<Void> received(int frames) {
            synchronized (this) {
                wanted = frames;
                if (sizes.size() >= frames) {
                    enough.complete(null);
                }
            }
            return enough;
        }

        @Override
        public void onFrame(Conn conn, ByteBuf frame) {
            synchronized (this) {
                int size = frame.readableBytes();
                sizes.add(size);
                byte[] bytes = ByteBufUtil.getBytes(frame);
                for (int i = 0; i < size; i++) {
                    wrong += bytes[i] == (byte) (size + i) ? 0 : 1;
                }
                frame.release();
                if (sizes.size() >= wanted) {
                    enough.complete(null);
                }
            }
        }

        @Override
        public void onWritable(Conn conn, boolean writable) {}

        @Override
        public void onClosed(Conn conn, @Nullable Throwable cause) {
            closed.complete(cause);
        }
    }
}
