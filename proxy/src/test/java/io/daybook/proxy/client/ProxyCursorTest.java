package io.daybook.proxy.client;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.CommonPools;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.grpc.GrpcService;
import io.daybook.base.exec.Awaiting;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.CursorResponse;
import io.daybook.proxy.proto.CursorsGrpc;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.ProxyLinks;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.stub.StreamObserver;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class ProxyCursorTest {

    /** Fails each call without waiting for a request. */
    private static final class StoppingProxy extends CursorsGrpc.CursorsImplBase {
        @Override
        public StreamObserver<CursorRequest> hold(StreamObserver<CursorResponse> caller) {
            caller.onError(Failures.of(new StreamException.Unavailable(Outcome.NOT_APPLIED, "stopping", null)));
            return new StreamObserver<>() {
                @Override
                public void onNext(CursorRequest request) {}

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {}
            };
        }
    }

    @Test
    void aCallThatFailsImmediatelyIsUnavailableSoThatAnotherProxyIsTried() {
        try (Server server = Server.builder()
                .http(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .service(GrpcService.builder().addService(new StoppingProxy()).build())
                .build()) {
            server.start().join();
            Peers peers = new Peers(List.of("http://127.0.0.1:" + server.activeLocalPort()), ProxyLinks.PLAIN);
            CompletableFuture<Void> callEnded = new CompletableFuture<>();
            Executor loop = CommonPools.workerGroup().next();
            Thread caller = Thread.currentThread();
            Executor stallingTheCaller = task -> {
                loop.execute(task);
                if (Thread.currentThread().equals(caller)) {
                    Awaiting.real(callEnded);
                }
            };
            ProxyCursor cursor = new ProxyCursor(stallingTheCaller, "billing", ended -> callEnded.complete(null));

            CompletableFuture<StreamCursor> taken = cursor.take(peers.any(), CursorRequest.getDefaultInstance());

            assertThatThrownBy(() -> Awaiting.real(taken)).isInstanceOf(StreamException.Unavailable.class);
        }
    }
}
