package io.daybook.proxy.grpc;

import io.daybook.proxy.owned.Serving;
import io.daybook.proxy.proto.Cursor;
import io.daybook.proxy.proto.CursorList;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.CursorResponse;
import io.daybook.proxy.proto.CursorsGrpc;
import io.daybook.proxy.proto.DeleteCursorResponse;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamCursor;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Cursors of streams, held for callers as long as their call lasts. Safe from any thread. */
public final class CursorService extends CursorsGrpc.CursorsImplBase {
    private final Supplier<Serving> serving;

    public CursorService(Supplier<Serving> serving) {
        this.serving = serving;
    }

    @Override
    public void list(StreamRequest request, StreamObserver<CursorList> caller) {
        Answers.unary(
                caller,
                serving,
                request.getId(),
                () -> serving.get()
                        .streams()
                        .open(request.getStream(), request.getId())
                        .thenCompose(LogStream::cursors)
                        .thenApply(all -> {
                            CursorList.Builder list = CursorList.newBuilder();
                            all.forEach(cursor -> list.addCursors(Cursor.newBuilder()
                                    .setName(cursor.name())
                                    .setOffset(cursor.offset())
                                    .setHolder(cursor.holder())
                                    .setKept(cursor.kept())
                                    .setUpdated(cursor.updatedMillis())));
                            return list.build();
                        }));
    }

    @Override
    public void delete(CursorRequest request, StreamObserver<DeleteCursorResponse> caller) {
        Answers.unary(
                caller,
                serving,
                request.getId(),
                () -> serving.get()
                        .streams()
                        .deleteCursor(
                                request.getStream(),
                                request.getId(),
                                request.getCursor(),
                                Messages.nameVersion(request.hasNameVersion(), request.getNameVersion()))
                        .thenApply(deleted -> DeleteCursorResponse.newBuilder()
                                .setDeleted(deleted)
                                .build()));
    }

    @Override
    public StreamObserver<CursorRequest> hold(StreamObserver<CursorResponse> caller) {
        return new Holding((ServerCallStreamObserver<CursorResponse>) caller);
    }

    /** One cursor, for one caller. Requests come one after the other: the next is asked for when the one before is answered. */
    private final class Holding implements StreamObserver<CursorRequest> {
        private final ServerCallStreamObserver<CursorResponse> caller;
        private CompletableFuture<StreamCursor> cursor = new CompletableFuture<>();
        private boolean asked;

        Holding(ServerCallStreamObserver<CursorResponse> caller) {
            this.caller = caller;
            caller.disableAutoRequest();
            caller.setOnCancelHandler(this::release);
            caller.request(1);
        }

        @Override
        public void onNext(CursorRequest request) {
            CompletableFuture<StreamCursor> known = cursor;
            if (!asked) {
                asked = true;
                cursor = take(request);
                answer(cursor.thenApply(StreamCursor::offset));
            } else {
                long offset = request.getOffset();
                answer(known.thenCompose(held -> request.getBack() ? held.reset(offset) : held.commit(offset))
                        .thenApply(moved -> offset));
            }
        }

        private CompletableFuture<StreamCursor> take(CursorRequest request) {
            try {
                CursorOptions options = CursorOptions.DEFAULT
                        .withTakeOver(request.getTakeOver())
                        .withKept(!request.getNotKept());
                CursorOptions wanted =
                        request.getLease() == 0 ? options : options.withLease(Duration.ofMillis(request.getLease()));
                return KnownById.orNewName(
                        serving,
                        request.getId(),
                        serving.get()
                                .streams()
                                .open(request.getStream(), request.getId())
                                .thenCompose(stream -> stream.openCursor(request.getCursor(), wanted)));
            } catch (RuntimeException refused) {
                return CompletableFuture.failedFuture(refused);
            }
        }

        private void answer(CompletableFuture<Long> moved) {
            moved.whenComplete((offset, failure) -> {
                if (failure != null) {
                    release(); // gRPC tells nobody that a call ended which we end
                    caller.onError(Failures.of(failure));
                } else {
                    caller.onNext(CursorResponse.newBuilder().setOffset(offset).build());
                    caller.request(1);
                }
            });
        }

        @Override
        public void onError(Throwable gone) {
            release();
        }

        @Override
        public void onCompleted() {
            if (!asked) {
                caller.onCompleted();
                return;
            }
            cursor.thenCompose(StreamCursor::release).whenComplete((done, failure) -> {
                if (failure == null) {
                    caller.onCompleted();
                } else {
                    caller.onError(Failures.of(failure));
                }
            });
        }

        private void release() {
            cursor.thenAccept(StreamCursor::close);
        }
    }
}
