package io.daybook.proxy.grpc;

import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.service.LiveReader;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.transport.StalledClients;
import io.daybook.proxy.transport.WriteTracker;
import io.daybook.stream.StreamException;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves one {@code Data.ReadSession} call. It applies back-pressure by reading the next page only after the previous
 * one has been written to the client. Runs on the event loop of the call.
 */
final class ReadSession {
    private final OpenCall<?, ?> call = OpenCall.current();
    private final ServerCallStreamObserver<ReadResponse> client;
    private final ResponseMemory memory = ReadResponses.memory(call);
    private final WriteTracker writes = WriteTracker.of(call.context());
    private final boolean kafkaBodies;
    private @Nullable LiveReader reader;

    /** The rest of the page that is being sent; null while the next page is being read. */
    private @Nullable ReadResponses unsent;

    private ReadSession(StreamObserver<ReadResponse> client, boolean kafkaBodies) {
        this.kafkaBodies = kafkaBodies;
        this.client = (ServerCallStreamObserver<ReadResponse>) client;
    }

    static void start(ReadRequest request, StreamObserver<ReadResponse> client) {
        ReadSession session = new ReadSession(client, request.getKafkaBodies());
        session.client.setOnReadyHandler(session::proceed);
        session.writes.onWritten(session::onWritten);
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        session.whenDone(
                CallResults.start(
                        session.call,
                        (service, caller) ->
                                service.reads().follow(caller, stream, Requests.follow(request), session.memory)),
                session::onOpened);
    }

    private void onOpened(LiveReader opened) {
        call.onEnd(opened::close);
        reader = opened;
        onPage(opened.position());
    }

    private void onPage(Page page) {
        unsent = new ReadResponses(page, Long.MAX_VALUE, kafkaBodies);
        StalledClients.watch(call.context(), memory.reservation());
        proceed();
    }

    private void onWritten() {
        if (unsent != null) {
            StalledClients.watch(call.context(), memory.reservation());
            proceed();
        }
    }

    private void proceed() {
        while (reader != null && unsent != null && !call.hasEnded() && client.isReady()) {
            if (unsent.hasNext()) {
                sendNext(unsent);
            } else if (reader.isFinished()) {
                client.onCompleted();
            } else if (writes.isWriting()) {
                return;
            } else {
                unsent = null;
                memory.reservation().release();
                whenDone(reader.next(), this::onPage);
            }
        }
    }

    private void sendNext(ReadResponses responses) {
        ReadResponse response;
        try {
            response = responses.next();
        } catch (StreamException unconvertible) {
            unsent = null;
            call.fail(unconvertible);
            return;
        }
        if (response.getBatchesCount() > 0
                && response.getSerializedSize() > memory.reservation().bytes()) {
            memory.reservation().resize(response.getSerializedSize());
        }
        client.onNext(response);
    }

    private <T> void whenDone(CompletableFuture<T> future, Consumer<T> action) {
        future.thenAcceptAsync(action, call.loop()).whenComplete((done, failure) -> {
            if (failure != null) {
                call.fail(failure);
            }
        });
    }
}
