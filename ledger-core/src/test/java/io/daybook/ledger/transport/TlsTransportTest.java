package io.daybook.ledger.transport;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Awaiting;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Conn;
import io.daybook.base.seam.ConnHandler;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportContract;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TestAuthority;
import io.daybook.base.tls.TlsMode;
import io.daybook.base.tls.TlsSettings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the transport contract over TLS. The connecting side finishes its handshake first, so the contract applies once
 * both sides have the connection.
 */
final class TlsTransportTest extends TransportContract {
    private static final int FRAME_SIZE_MAX = 2 << 20;

    @TempDir
    static Path directory;

    private static TlsSettings ofServer;
    private static TlsSettings ofClient;

    private NettyLoops loops;
    private NettyTransport server;
    private NettyTransport client;
    private volatile CompletableFuture<Boolean> accepted;

    @BeforeAll
    static void certify() {
        TestAuthority authority = new TestAuthority(directory, "authority");
        ofServer = new TlsSettings(TlsMode.REQUIRED, authority.peer("bookie/b1"));
        ofClient = new TlsSettings(TlsMode.REQUIRED, authority.peer("client/app"));
    }

    @BeforeEach
    void open() {
        loops = NettyLoops.start("test", 2, SystemClock.INSTANCE);
        server = NettyTransport.open(loops, DataSize.bytes(FRAME_SIZE_MAX), ofServer);
        client = NettyTransport.open(loops, DataSize.bytes(FRAME_SIZE_MAX), ofClient);
    }

    @AfterEach
    void close() {
        client.close();
        server.close();
        loops.close();
    }

    @Override
    protected Transport server() {
        return new Transport() {
            @Override
            public Promise<Listener> listen(HostPort at, Acceptor acceptor, Loop loop) {
                return server.listen(
                        at,
                        conn -> {
                            ConnHandler handler = acceptor.accept(conn);
                            accepted.complete(true);
                            return handler;
                        },
                        loop);
            }

            @Override
            public Promise<Conn> connect(HostPort to, Loop loop, ConnHandler handler, Duration timeout) {
                return server.connect(to, loop, handler, timeout);
            }

            @Override
            public void close() {
                server.close();
            }
        };
    }

    /** Treats every address that it connects to as bookie b1. */
    @Override
    protected Transport client() {
        return new Transport() {
            @Override
            public Promise<Listener> listen(HostPort at, Acceptor acceptor, Loop loop) {
                return client.listen(at, acceptor, loop);
            }

            @Override
            public Promise<Conn> connect(HostPort to, Loop loop, ConnHandler handler, Duration timeout) {
                accepted = new CompletableFuture<>();
                return client.connect(new Transport.Peer(to, "b1", true), loop, handler, timeout)
                        .thenCompose(conn -> accepted.thenApply(both -> conn));
            }

            @Override
            public void close() {
                client.close();
            }
        };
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
}
