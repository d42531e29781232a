package io.daybook.ledger.metadata.zookeeper;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tests whether a server's process is running. The probe connects, ends its output, and waits for the server to close the
 * connection. A server does that without its disk or its leader, with or without TLS. Connecting alone would prove
 * nothing, because the kernel accepts connections for a process that hangs.
 */
final class ServerProbe {
    private static final Logger LOG = LoggerFactory.getLogger(ServerProbe.class);
    private static final int TIMEOUT_MILLIS = 330;

    private ServerProbe() {}

    /** Returns whether {@code server} reacts. Blocks for about a third of a second if it is silent. */
    static boolean responds(InetSocketAddress server) {
        try (Socket socket = new Socket(Proxy.NO_PROXY)) {
            socket.connect(server, TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.shutdownOutput();
            // A TLS alert is as good a reaction as the end of the stream.
            socket.getInputStream().read();
            return true;
        } catch (IOException failure) {
            LOG.debug("ZooKeeper server {} did not respond to a probe: {}", server, failure.toString());
            return false;
        }
    }
}
