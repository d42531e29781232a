package io.daybook.bookie.embedded;

import io.daybook.base.seam.HostPort;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.WireV3;
import io.daybook.ledger.transport.ForcedClient;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** A test client that sends raw bytes to a bookie and returns the raw response frames. */
final class RawPeer implements AutoCloseable {
    /** The result of waiting for a response. */
    record Answer(Outcome outcome, byte @Nullable [] frame) {}

    enum Outcome {
        FRAME,
        CLOSED,
        NOTHING
    }

    private final HostPort to;
    private Socket socket;
    private DataInputStream in;

    RawPeer(HostPort to) throws IOException {
        this.to = to;
        socket = new Socket(to.host(), to.port());
        socket.setTcpNoDelay(true);
        in = new DataInputStream(socket.getInputStream());
    }

    /** Encodes a request as a client would send it. */
    static byte[] frame(Request request) {
        ByteBuf frame = WireV3.encode(request, ByteBufAllocator.DEFAULT);
        byte[] bytes = new byte[4 + frame.readableBytes()];
        ByteBuffer.wrap(bytes).putInt(frame.readableBytes());
        frame.readBytes(bytes, 4, frame.readableBytes()).release();
        return bytes;
    }

    /** Sends bytes unchanged. Returns false if the bookie has closed the connection. */
    boolean send(byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
            return true;
        } catch (IOException closed) {
            return false;
        }
    }

    /** Upgrades the connection to TLS, without a client certificate. */
    void secure(String version) throws IOException, GeneralSecurityException {
        socket = ForcedClient.over(socket, to, null, version);
        in = new DataInputStream(socket.getInputStream());
    }

    /** Waits for a frame, and returns it with its length prefix. */
    Answer receive(Duration atMost) throws IOException {
        socket.setSoTimeout((int) atMost.toMillis());
        try {
            int length = in.readInt();
            byte[] frame = new byte[length];
            in.readFully(frame);
            return new Answer(Outcome.FRAME, frame);
        } catch (SocketTimeoutException late) {
            return new Answer(Outcome.NOTHING, null);
        } catch (EOFException | SocketException closed) {
            return new Answer(Outcome.CLOSED, null);
        }
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
