package io.daybook.relay;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import java.time.Duration;
import java.util.Map;

/**
 * A transport that redirects connections for bookies to their relays.
 *
 * @param transport the underlying transport, which this class does not close
 * @param routes maps a bookie's address to the address of its relay
 */
public record RelayedTransport(Transport transport, Map<HostPort, HostPort> routes) implements Transport {

    @Override
    public Promise<Listener> listen(HostPort at, Acceptor acceptor, Loop loop) {
        return transport.listen(at, acceptor, loop);
    }

    @Override
    public Promise<Conn> connect(HostPort to, Loop loop, ConnHandler handler, Duration timeout) {
        return transport.connect(routes.getOrDefault(to, to), loop, handler, timeout);
    }

    @Override
    public void close() {}
}
