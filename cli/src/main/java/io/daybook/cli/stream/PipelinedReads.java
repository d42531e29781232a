package io.daybook.cli.stream;

import io.daybook.base.time.SystemClock;
import io.daybook.cli.output.Progress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Function;

/** Reads the state of many streams with a bounded number of requests in flight. */
final class PipelinedReads {
    private static final int READS_IN_FLIGHT_MAX = 32;

    /** A shorter listing shows no progress, because a finished bar would stand above every result. */
    private static final int SILENT_STREAMS_MAX = 500;

    private PipelinedReads() {}

    /** Starts a read for each stream, and passes the reads in order to {@code await}, on the calling thread. */
    static <S, R> void forEach(
            List<S> streams, Function<S, CompletableFuture<R>> read, BiConsumer<S, CompletableFuture<R>> await) {
        Deque<CompletableFuture<R>> inFlight = new ArrayDeque<>();
        int started = 0;
        try (Progress progress = streams.size() > SILENT_STREAMS_MAX
                ? new Progress("listing", "streams", streams.size(), SystemClock.INSTANCE)
                : null) {
            for (int done = 0; done < streams.size(); done++) {
                while (started < streams.size() && inFlight.size() < READS_IN_FLIGHT_MAX) {
                    inFlight.add(read.apply(streams.get(started++)));
                }
                await.accept(streams.get(done), inFlight.remove());
                if (progress != null) {
                    progress.reach(done + 1);
                }
            }
        }
    }
}
