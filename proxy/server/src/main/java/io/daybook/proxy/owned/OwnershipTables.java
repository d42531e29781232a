package io.daybook.proxy.owned;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.proxy.wire.ProxyState;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The ownership tables of a proxy, one for each loop. A stream is in the table of the loop that its id hashes to.
 *
 * <p>Thread safety: all methods may be called from any thread. Promises complete on the main loop, which is the first.
 */
final class OwnershipTables {
    private final List<OwnershipTable> all;
    private final Loops loops;

    /** Creates the set from one table for each of {@code loops}, in the same order. */
    OwnershipTables(List<OwnershipTable> all, Loops loops) {
        this.all = List.copyOf(all);
        this.loops = loops;
    }

    /** Returns the table of a stream, which may be used only on its loop. */
    OwnershipTable of(long streamId) {
        return all.get(loops.indexOf(streamId));
    }

    /** Runs {@code query} on the loop of each table, and concatenates the results. */
    <T> Promise<List<T>> collect(Function<OwnershipTable, List<T>> query) {
        return Async.<OwnershipTable, List<T>>map(
                        loops.of(0),
                        all,
                        all.size(),
                        table -> Async.on(table.loop(), () -> table.loop().completed(query.apply(table))))
                .thenApply(results -> results.stream().flatMap(List::stream).toList());
    }

    /** Starts {@code action} on the loop of each table. The actions of one caller run in the order of the calls. */
    void forEach(Consumer<OwnershipTable> action) {
        all.forEach(table -> table.loop().run(() -> action.accept(table)));
    }

    long acquisitions() {
        return all.stream().mapToLong(table -> table.acquisitions.get()).sum();
    }

    /** Returns the state of this proxy, with the load that was last measured. */
    Promise<ProxyState> state() {
        return collect(table -> List.of(table.state()))
                .thenApply(parts -> new ProxyState(
                        parts.get(0).address(),
                        parts.stream().mapToInt(ProxyState::streams).sum(),
                        parts.stream().mapToLong(ProxyState::bytesPerSecond).sum(),
                        parts.get(0).draining()));
    }
}
