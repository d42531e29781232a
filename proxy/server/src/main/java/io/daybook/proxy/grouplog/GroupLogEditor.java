package io.daybook.proxy.grouplog;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;

/** Edits the group streams without a coordinator. Writing fences the owning proxy, so the stream is loaded again. */
public final class GroupLogEditor {
    private static final int PARALLELISM = 1_000;

    private GroupLogEditor() {}

    /**
     * Appends the changes that {@code choose} derives from the state of each group stream.
     *
     * @return a promise of the number of changes. A failure is reported after the other streams have been changed
     */
    public static Promise<Integer> change(
            Namespace namespace, Function<List<GroupRecord>, CompletableFuture<List<GroupRecord>>> choose, Loop loop) {
        GroupLogReader reader = new GroupLogReader(namespace, loop);
        List<Exception> failures = new ArrayList<>();
        return Async.on(loop, reader::streams)
                .thenCompose(streams -> Async.map(
                        loop,
                        streams,
                        1,
                        stream -> reader.readStream(stream, false)
                                .thenCompose(choose)
                                .thenCompose(chosen -> append(stream, chosen, loop))
                                .recover(StreamException.class, failure -> {
                                    failures.add(failure);
                                    return 0;
                                })))
                .thenCompose(counts -> failures.isEmpty()
                        ? loop.completed(
                                counts.stream().mapToInt(Integer::intValue).sum())
                        : loop.failed(failures.get(0)));
    }

    /**
     * Appends the records whose keys a group stream lacks, and creates that stream if necessary.
     *
     * @param byIndex the records for each group stream
     * @return a promise of the number of appended records
     */
    public static Promise<Integer> addMissing(Namespace namespace, Map<Integer, List<GroupRecord>> byIndex, Loop loop) {
        GroupLogReader reader = new GroupLogReader(namespace, loop);
        return Async.on(loop, namespace::defaults)
                .thenCompose(defaults -> Async.map(
                        loop,
                        List.copyOf(byIndex.entrySet()),
                        GroupLogs.COUNT,
                        records -> loop.<LogStream>adopt(namespace
                                        .systemStreams()
                                        .openOrCreate(
                                                GroupLogFormat.streamName(records.getKey()),
                                                GroupLogFormat.streamConfig(defaults)))
                                .thenCompose(stream -> reader.readStream(stream, false)
                                        .thenCompose(
                                                state -> append(stream, missing(records.getValue(), state), loop)))))
                .thenApply(counts -> counts.stream().mapToInt(Integer::intValue).sum());
    }

    private static List<GroupRecord> missing(List<GroupRecord> records, List<GroupRecord> state) {
        Set<ByteBuffer> keys =
                state.stream().map(each -> ByteBuffer.wrap(each.key())).collect(Collectors.toSet());
        return records.stream()
                .filter(each -> !keys.contains(ByteBuffer.wrap(each.key())))
                .toList();
    }

    private static Promise<Integer> append(LogStream stream, List<GroupRecord> changes, Loop loop) {
        if (changes.isEmpty()) {
            return loop.completed(0);
        }
        return loop.<StreamWriter>adopt(stream.openWriter(WriterOptions.takingOver()))
                .thenCompose(writer -> Async.forEach(
                                loop,
                                changes,
                                PARALLELISM,
                                record -> loop.adopt(
                                        writer.append(GroupLogFormat.encode(GroupLogFormat.Kind.CHANGE, record))))
                        .thenCompose(done -> writer.close())
                        .whenComplete((done, failure) -> {
                            if (failure != null) {
                                writer.abort();
                            }
                        })
                        .thenApply(closed -> changes.size()));
    }
}
