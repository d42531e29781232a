package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** The log of a replicated state machine, as one leader uses it. Each call fails with a {@code StreamException}. */
interface LeaderLog {
    /** Returns the tail at the takeover, up to which the leader must replay. */
    long tail();

    CompletableFuture<AppendResult> append(String command);

    CompletableFuture<?> barrier();

    CompletableFuture<?> truncate(long offset);

    CompletableFuture<?> close();

    /** Takes a stream over as an application does with the direct client, whose writer reopens it after an outage. */
    static CompletableFuture<LeaderLog> direct(Namespace namespace, String stream, WriterOptions options) {
        return namespace
                .openWriter(stream, options)
                .thenCompose(writer -> namespace.describe(stream).<LeaderLog>handle((info, failure) -> {
                    if (failure != null) {
                        writer.abort();
                        throw new CompletionException(Futures.cause(failure));
                    }
                    return new Direct(writer, info.tail());
                }));
    }

    /** A leader with the direct client. */
    record Direct(StreamWriter writer, long tail) implements LeaderLog {
        @Override
        public CompletableFuture<AppendResult> append(String command) {
            // An append blocks while the writer reopens the stream, and the simulator has only one thread.
            return writer.writable().thenCompose(space -> writer.append(LogRecord.of(command)));
        }

        @Override
        public CompletableFuture<?> barrier() {
            return writer.barrier();
        }

        @Override
        public CompletableFuture<?> truncate(long offset) {
            return writer.truncate(offset);
        }

        @Override
        public CompletableFuture<?> close() {
            return writer.close();
        }
    }
}
