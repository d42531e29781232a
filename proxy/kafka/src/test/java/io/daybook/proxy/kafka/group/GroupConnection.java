package io.daybook.proxy.kafka.group;

import io.daybook.base.seam.HostPort;
import io.daybook.proxy.server.ProxyProcess;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.utils.Utils;

/** A connection that sends single requests in a chosen version, without finding the coordinator first. */
public final class GroupConnection implements AutoCloseable {
    private final Socket socket;

    public GroupConnection(ProxyProcess proxy) throws IOException {
        this(proxy.kafkaAddress().orElseThrow());
    }

    GroupConnection(HostPort address) throws IOException {
        socket = new Socket(address.host(), address.port());
        socket.setSoTimeout(60_000);
        socket.setTcpNoDelay(true);
    }

    int port() {
        return socket.getPort();
    }

    public AbstractResponse send(AbstractRequest.Builder<?> request, int version) throws IOException {
        RequestHeader header = new RequestHeader(request.apiKey(), (short) version, "test", 1);
        byte[] bytes = Utils.toArray(request.build((short) version).serializeWithHeader(header));
        DataOutputStream out = new DataOutputStream(socket.getOutputStream());
        out.writeInt(bytes.length);
        out.write(bytes);
        DataInputStream in = new DataInputStream(socket.getInputStream());
        return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
