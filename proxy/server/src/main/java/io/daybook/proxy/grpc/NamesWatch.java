package io.daybook.proxy.grpc;

import io.daybook.proxy.proto.WatchResponse;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

/**
 * Serves one {@code Admin.Watch} call, which notifies the client when streams are created, renamed or deleted. If
 * changes occur faster than the client reads, they are combined into one response. Runs on the event loop of the call.
 */
final class NamesWatch {
    private final OpenCall<?, ?> call = OpenCall.current();
    private final ServerCallStreamObserver<WatchResponse> client;
    private boolean changed;

    private NamesWatch(StreamObserver<WatchResponse> client) {
        this.client = (ServerCallStreamObserver<WatchResponse>) client;
    }

    static void start(StreamObserver<WatchResponse> client) {
        NamesWatch watch = new NamesWatch(client);
        OpenCall<?, ?> call = watch.call;
        watch.client.setOnReadyHandler(watch::send);
        CallResults.start(
                        call,
                        (service, caller) -> service.streams()
                                .watch(caller, () -> call.loop().execute(watch::onChange)))
                .whenComplete((never, failure) -> call.fail(failure));
        // The first response tells the client that changes are reported from now on.
        watch.onChange();
    }

    private void onChange() {
        changed = true;
        send();
    }

    private void send() {
        if (changed && !call.hasEnded() && client.isReady()) {
            changed = false;
            client.onNext(WatchResponse.getDefaultInstance());
        }
    }
}
