package io.daybook.proxy.grpc;

import io.daybook.proxy.proto.Cursor;
import io.daybook.proxy.proto.CursorEpochRequest;
import io.daybook.proxy.proto.CursorEpochResponse;
import io.daybook.proxy.proto.CursorList;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.CursorResponse;
import io.daybook.proxy.proto.CursorsGrpc;
import io.daybook.proxy.proto.DeleteCursorResponse;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.service.CursorStatus;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.CursorInfo;
import io.grpc.stub.StreamObserver;
import java.util.List;
import java.util.OptionalLong;

/** Implements the gRPC service {@code Cursors} by delegating to the proxy's protocol-independent operations. */
final class CursorService extends CursorsGrpc.CursorsImplBase {

    @Override
    public void list(StreamRequest request, StreamObserver<CursorList> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        String after = request.getAfterCursor();
        if (request.getWithLag()) {
            CallResults.unary(
                    client,
                    (service, caller) -> service.cursors().listWithLag(caller, stream),
                    all -> page(all.stream().map(CursorService::withLag).toList(), after));
            return;
        }
        CallResults.unary(
                client,
                (service, caller) -> service.cursors().list(caller, stream),
                all -> page(all.stream().map(cursor -> message(cursor).build()).toList(), after));
    }

    /**
     * Returns one page of the sorted {@code cursors}. The page starts after the name {@code after}, and has as many
     * cursors as fit into a response.
     */
    static CursorList page(List<Cursor> cursors, String after) {
        CursorList.Builder page = CursorList.newBuilder();
        ResponseSize size = new ResponseSize();
        for (Cursor cursor : cursors) {
            if (cursor.getName().compareTo(after) > 0) {
                if (!size.tryAdd(cursor)) {
                    return page.setNext(
                                    page.getCursors(page.getCursorsCount() - 1).getName())
                            .build();
                }
                page.addCursors(cursor);
            }
        }
        return page.build();
    }

    private static Cursor withLag(CursorStatus status) {
        return message(status.cursor()).setLag(status.lag()).build();
    }

    private static Cursor.Builder message(CursorInfo cursor) {
        return Cursor.newBuilder()
                .setName(cursor.name())
                .setOffset(cursor.offset())
                .setHolder(cursor.holder())
                .setKept(cursor.kept())
                .setUpdated(cursor.updatedMillis())
                .setLeaseMs(cursor.leaseMillis());
    }

    @Override
    public void delete(CursorRequest request, StreamObserver<DeleteCursorResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        OptionalLong version = Requests.optional(request.hasNameVersion(), request.getNameVersion());
        CallResults.unary(
                client,
                (service, caller) -> service.cursors().delete(caller, stream, request.getCursor(), version),
                deleted -> DeleteCursorResponse.newBuilder().setDeleted(deleted).build());
    }

    @Override
    public void epoch(CursorEpochRequest request, StreamObserver<CursorEpochResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client,
                (service, caller) -> service.cursors().epoch(caller, stream, request.getCursor()),
                epoch -> CursorEpochResponse.newBuilder().setLeaseEpoch(epoch).build());
    }

    @Override
    public StreamObserver<CursorRequest> hold(StreamObserver<CursorResponse> client) {
        return new CursorSession(client);
    }
}
