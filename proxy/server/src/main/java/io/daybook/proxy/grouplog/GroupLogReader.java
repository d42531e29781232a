package io.daybook.proxy.grouplog;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads the state of all consumer groups without owning their streams, and without changing anything. The reader keeps
 * the state in memory, so each read after the first fetches only the new records. It holds no other resources.
 *
 * <p>Thread safety: {@link #read} may be called from any thread. The state is confined to the loop.
 */
public final class GroupLogReader {
    private static final int PARALLELISM = 4;

    private final Namespace namespace;
    private final Loop loop;

    // By stream id.
    private final TreeMap<Long, GroupLogFold> folds = new TreeMap<>();
    private @Nullable Promise<List<GroupRecord>> lastRead;

    /**
     * @param namespace a namespace that is connected to the metadata store and the bookies, not to a proxy
     * @param loop the loop on which the records are folded
     */
    public GroupLogReader(Namespace namespace, Loop loop) {
        this.namespace = namespace;
        this.loop = loop;
    }

    /**
     * Reads all group streams up to their committed tails. The most recent commits can be missing, because a reader
     * learns of an append slightly later than its writer. A call during another read shares the result of that read.
     *
     * @return a future with the last value of each key, without tombstones. The records of one group are in the order
     *     of their last writes. The future fails with a {@code StreamException} if a stream cannot be read.
     */
    public CompletableFuture<List<GroupRecord>> read() {
        return Async.on(loop, () -> {
            if (lastRead == null || lastRead.isDone()) {
                lastRead = readAll();
            }
            return lastRead.copy();
        });
    }

    Promise<List<LogStream>> streams() {
        return loop.<List<LogStream>>adopt(namespace.systemStreams().list())
                .thenApply(streams -> streams.stream()
                        .filter(stream -> GroupLogFormat.indexOf(stream.name()) >= 0)
                        .toList());
    }

    private Promise<List<GroupRecord>> readAll() {
        return streams()
                .thenCompose(streams -> Async.map(loop, streams, PARALLELISM, stream -> readStream(stream, true)))
                .thenApply(states -> states.stream().flatMap(List::stream).toList());
    }

    /** @param complete whether to read on after missing records until a whole snapshot has replaced them */
    Promise<List<GroupRecord>> readStream(LogStream stream, boolean complete) {
        GroupLogFold fold = folds.computeIfAbsent(stream.id().value(), id -> new GroupLogFold(stream.name()));
        // The tail is only a lower bound. After a truncation it can be inside the snapshot that replaces the truncated
        // records, so the read continues to the end of that snapshot.
        return loop.<Long>adopt(stream.tail())
                .thenCompose(tail -> new GroupLogScan(stream, fold, loop)
                        .readUntil(() -> fold.nextOffset() >= tail && (fold.isComplete() || !complete)))
                .thenApply(read -> fold.state().records());
    }
}
