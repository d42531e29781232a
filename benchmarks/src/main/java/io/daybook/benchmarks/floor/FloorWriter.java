package io.daybook.benchmarks.floor;

import io.daybook.base.exec.Threads;
import io.daybook.benchmarks.load.LoadLog.AppendCallback;
import io.daybook.benchmarks.load.Payloads;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Sends frames to every {@link FloorServer}, and acknowledges them in order when a quorum has stored them. Appends fill
 * one buffer while another is being sent. The caller's limit on appends in flight bounds both buffers.
 *
 * <p>Thread safety: one thread does all I/O, and runs the callbacks and the tasks of {@link #execute}. Any thread may
 * append. The lock that allows this is uncontended in a closed loop. If a connection fails, all appends fail.
 */
final class FloorWriter implements Executor {
    private static final int BUFFER_BYTES = 4 << 20;

    private final Selector selector;
    private final List<Replica> replicas;
    private final int ackQuorum;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();

    // These fields are guarded by this object's monitor.
    private final CRC32C checksum = new CRC32C();
    private final ArrayDeque<Append> pending = new ArrayDeque<>();
    private ByteBuf filling = Unpooled.directBuffer(BUFFER_BYTES);
    private boolean wakeupNeeded;

    // These fields belong to the I/O thread.
    private ByteBuf sending = Unpooled.directBuffer(BUFFER_BYTES);
    private long acknowledged;
    private @Nullable IOException failure;

    private record Append(int number, long sequence, long token, AppendCallback callback) {}

    private FloorWriter(Selector selector, List<Replica> replicas, int ackQuorum) {
        this.selector = selector;
        this.replicas = replicas;
        this.ackQuorum = ackQuorum;
    }

    /** Connects to the servers at {@code ports}, and starts the I/O thread, which runs until the process exits. */
    static FloorWriter connect(List<Integer> ports, int ackQuorum) throws IOException {
        Selector selector = Selector.open();
        List<Replica> replicas = new ArrayList<>();
        for (int port : ports) {
            replicas.add(new Replica(port, selector));
        }
        FloorWriter writer = new FloorWriter(selector, replicas, ackQuorum);
        ExecutorService thread = Threads.singleThread("db-floor");
        thread.execute(writer::run);
        thread.shutdown();
        return writer;
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        selector.wakeup();
    }

    synchronized void append(Payloads payloads, int number, long sequence, long token, AppendCallback callback) {
        filling.writeInt(payloads.size()).writeLong(number).writeLong(sequence).writeInt(0);
        int start = filling.writerIndex();
        payloads.write(number, sequence, filling);
        checksum.reset();
        checksum.update(filling.internalNioBuffer(start, payloads.size()));
        filling.setInt(start - Integer.BYTES, (int) checksum.getValue());
        pending.add(new Append(number, sequence, token, callback));
        if (wakeupNeeded) {
            wakeupNeeded = false;
            selector.wakeup();
        }
    }

    private void run() {
        while (true) {
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
            try {
                if (failure == null) {
                    send();
                }
                awaitResponses();
            } catch (IOException broken) {
                failure = broken;
                replicas.forEach(replica -> replica.key.cancel());
            }
            complete();
        }
    }

    private void send() throws IOException {
        if (allSent()) {
            synchronized (this) {
                ByteBuf filled = filling;
                filling = sending.clear();
                sending = filled;
            }
            replicas.forEach(replica -> replica.unsent = sending.nioBuffer());
        }
        for (Replica replica : replicas) {
            replica.send();
        }
    }

    private boolean allSent() {
        return replicas.stream().noneMatch(replica -> replica.unsent.hasRemaining());
    }

    private void awaitResponses() throws IOException {
        boolean idle;
        synchronized (this) {
            idle = failure != null ? pending.isEmpty() : !(allSent() && filling.isReadable());
            wakeupNeeded = idle;
        }
        if (idle) {
            selector.select();
        } else {
            selector.selectNow();
        }
        synchronized (this) {
            wakeupNeeded = false;
        }
        for (SelectionKey key : selector.selectedKeys()) {
            if (key.isValid() && key.isReadable()) {
                ((Replica) key.attachment()).receive();
            }
        }
        selector.selectedKeys().clear();
    }

    private void complete() {
        long[] stored = replicas.stream().mapToLong(replica -> replica.stored).toArray();
        Arrays.sort(stored);
        for (; failure != null || acknowledged < stored[stored.length - ackQuorum]; acknowledged++) {
            Append append;
            synchronized (this) {
                append = pending.poll();
            }
            if (append == null) {
                return;
            }
            append.callback.onComplete(append.number, append.sequence, append.token, failure);
        }
    }

    /** The connection to one server. */
    private static final class Replica {
        private final SocketChannel channel;
        private final SelectionKey key;
        private final ByteBuffer responses = ByteBuffer.allocateDirect(4096);

        private ByteBuffer unsent = ByteBuffer.allocate(0);
        // The number of frames that the server has synced.
        private long stored;

        Replica(int port, Selector selector) throws IOException {
            channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
            channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
            channel.configureBlocking(false);
            key = channel.register(selector, SelectionKey.OP_READ, this);
        }

        void send() throws IOException {
            if (unsent.hasRemaining()) {
                channel.write(unsent);
                key.interestOps(SelectionKey.OP_READ | (unsent.hasRemaining() ? SelectionKey.OP_WRITE : 0));
            }
        }

        void receive() throws IOException {
            if (channel.read(responses) < 0) {
                throw new IOException("a server of the floor closed its connection");
            }
            responses.flip();
            while (responses.remaining() >= Long.BYTES) {
                stored = responses.getLong();
            }
            responses.compact();
        }
    }
}
