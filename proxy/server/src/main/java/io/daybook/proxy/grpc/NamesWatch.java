package io.daybook.proxy.grpc;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.proto.WatchResponse;
import io.daybook.proxy.wire.Failures;
import io.grpc.stub.ServerCallStreamObserver;
import io.netty.channel.EventLoop;

/** Tells one caller when streams have come, gone or got other names; changes that come faster than he listens share an answer. Belongs to the thread of his connection. */
final class NamesWatch {
    private final ServerCallStreamObserver<WatchResponse> caller;
    private final EventLoop loop = ServiceRequestContext.current().eventLoop();
    private boolean news = true; // the first answer says that changes are seen from now on

    private NamesWatch(ServerCallStreamObserver<WatchResponse> caller) {
        this.caller = caller;
    }

    static void begin(Namespace namespace, ServerCallStreamObserver<WatchResponse> caller) {
        NamesWatch watch = new NamesWatch(caller);
        AutoCloseable changes = namespace.watch(() -> watch.loop.execute(() -> {
            watch.news = true;
            watch.tell();
        }));
        caller.setOnReadyHandler(watch::tell);
        caller.setOnCancelHandler(() -> {
            try {
                changes.close();
            } catch (Exception impossible) { // it only stops listening
                throw Failures.of(impossible);
            }
        });
    }

    private void tell() {
        if (news && caller.isReady()) {
            news = false;
            caller.onNext(WatchResponse.getDefaultInstance());
        }
    }
}
