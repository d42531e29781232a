package io.daybook.migrate.copy;

import io.daybook.migrate.source.Dlsn;
import io.daybook.migrate.source.SourceLog;
import io.daybook.stream.StreamException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;

/** Keeps the cursors of one stream at the positions of its log's subscribers. For use by one thread at a time. */
final class CursorCopy {
    /** The positions that this object has stored, by subscriber. */
    private final Map<String, CopyMark> stored = new HashMap<>();

    /**
     * Creates the missing cursors, and moves those whose subscribers have moved.
     *
     * @param mayRewind true only in the cutover, because the positions of a concurrent copier can be older
     */
    void update(SourceLog log, TargetStream target, boolean mayRewind, Consumer<String> warnings) {
        stored.keySet().retainAll(log.subscribers().keySet());
        for (Map.Entry<String, Dlsn> subscriber : log.subscribers().entrySet()) {
            String name = subscriber.getKey();
            Dlsn head = target.state().head().dlsn();
            Dlsn position = subscriber.getValue().max(head).min(target.end().dlsn());
            CopyMark previous = stored.get(name);
            if (previous != null && previous.dlsn().equals(position)) {
                continue;
            }
            if (!subscriber.getValue().isBefore(Dlsn.INITIAL)
                    && subscriber.getValue().isBefore(head)) {
                warnings.accept(
                        "subscriber '%s' is at %s, which is truncated; its cursor starts at the first remaining record"
                                .formatted(name, subscriber.getValue()));
            }
            long offset = target.offsetOf(
                    position, previous != null && previous.dlsn().isBefore(position) ? previous.offset() : 0);
            // After a cutover by another process, the cursor belongs to its consumer.
            target.refresh();
            if (target.state().cutover() != null) {
                return;
            }
            try {
                target.stream()
                        .moveCursor(name, offset, mayRewind, /* takeOver= */ false)
                        .join();
            } catch (CompletionException e) {
                if (mayRewind || !(e.getCause() instanceof StreamException.Invalid)) {
                    throw e;
                }
                warnings.accept(
                        "cursor '%s' is ahead of its subscriber; the cutover sets its final position".formatted(name));
            }
            stored.put(name, new CopyMark(offset, position));
        }
    }

    /** Makes the next update store all positions again. */
    void clear() {
        stored.clear();
    }
}
