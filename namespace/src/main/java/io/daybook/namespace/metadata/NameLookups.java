package io.daybook.namespace.metadata;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.StreamName;
import io.daybook.stream.StreamId;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Resolves stream names with at most one read in flight per name.
 *
 * <p>A caller never shares a read that started before its call, because that read could miss a change that was
 * acknowledged in between. Callers that arrive during a read share the next one. Results for a name are delivered in
 * the order of the calls.
 *
 * <p>Thread safety: confined to one loop.
 */
final class NameLookups {
    private final Function<StreamName, Promise<@Nullable StreamId>> read;
    private final Loop loop;

    /** For each name with a read in flight, the callers that wait for the next read. */
    private final TreeMap<String, List<Promise<@Nullable StreamId>>> waiting = new TreeMap<>();

    NameLookups(Function<StreamName, Promise<@Nullable StreamId>> read, Loop loop) {
        this.read = read;
        this.loop = loop;
    }

    /** Completes with the id of the stream that has this name, or null. */
    Promise<@Nullable StreamId> find(StreamName name) {
        Promise<@Nullable StreamId> found = loop.promise();
        List<Promise<@Nullable StreamId>> next = waiting.get(name.value());
        if (next == null) {
            start(name, List.of(found));
        } else {
            next.add(found);
        }
        return found;
    }

    private void start(StreamName name, List<Promise<@Nullable StreamId>> callers) {
        List<Promise<@Nullable StreamId>> next = new ArrayList<>();
        waiting.put(name.value(), next);
        read.apply(name)
                .onComplete(
                        id -> {
                            callers.forEach(caller -> caller.complete(id));
                            if (next.isEmpty()) {
                                waiting.remove(name.value());
                            } else {
                                start(name, next);
                            }
                        },
                        failure -> {
                            // The read has already been retried until its timeout. Also fail the callers that wait for
                            // the next read, so that they do not have to wait for a second timeout.
                            waiting.remove(name.value());
                            callers.forEach(caller -> caller.completeExceptionally(failure));
                            next.forEach(caller -> caller.completeExceptionally(failure));
                        });
    }
}
