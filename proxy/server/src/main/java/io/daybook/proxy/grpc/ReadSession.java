package io.daybook.proxy.grpc;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.proxy.owned.SharedTails;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.Records;
import io.daybook.stream.StreamReader;
import io.grpc.stub.ServerCallStreamObserver;
import io.netty.channel.EventLoop;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Sends one caller what its reader reads, as fast as the caller takes it. Belongs to the thread of its connection, except {@link #begin}. */
final class ReadSession {
    private static final int BYTES_MAX = 256 << 10;
    private static final Duration HEARTBEAT = Duration.ofSeconds(5);

    private final ServerCallStreamObserver<ReadResponse> caller;
    private final int recordsMax;
    private final EventLoop loop = ServiceRequestContext.current().eventLoop();
    private @Nullable StreamReader reader;
    private long until; // offset in front of which it ends
    private boolean reading;
    private boolean over;

    ReadSession(ServerCallStreamObserver<ReadResponse> caller, int recordsMax) {
        this.caller = caller;
        this.recordsMax = recordsMax;
        caller.setOnReadyHandler(this::next);
        caller.setOnCancelHandler(this::end);
    }

    /** @param end offset in front of which the session ends */
    void begin(StreamReader opened, long end) {
        loop.execute(() -> {
            reader = opened;
            until = end;
            if (over) {
                opened.close();
            } else {
                caller.onNext(response(Records.NONE, opened, opened.offset()));
                next();
            }
        });
    }

    private void next() {
        StreamReader from = reader;
        if (from == null || reading || over || !caller.isReady()) {
            return;
        }
        long left = until - from.offset();
        if (left <= 0) {
            end();
            caller.onCompleted();
            return;
        }
        reading = true;
        from.next((int) Math.min(recordsMax, left), BYTES_MAX, HEARTBEAT).whenComplete((records, failure) -> {
            long offset = from.offset();
            loop.execute(() -> deliver(records, failure, from, offset));
        });
    }

    private static ReadResponse response(Records records, StreamReader from, long offset) {
        return Messages.of(records, offset).toBuilder()
                .setTail(SharedTails.tail(from))
                .build();
    }

    private void deliver(@Nullable Records records, @Nullable Throwable failure, StreamReader from, long offset) {
        reading = false;
        if (over) {
            return;
        }
        if (records == null) {
            end();
            caller.onError(Failures.of(failure == null ? new IllegalStateException("no answer") : failure));
            return;
        }
        caller.onNext(response(records, from, offset));
        if (records.endOfStream()) {
            end();
            caller.onCompleted();
        } else {
            next();
        }
    }

    private void end() {
        over = true;
        if (reader != null) {
            reader.close();
        }
    }
}
