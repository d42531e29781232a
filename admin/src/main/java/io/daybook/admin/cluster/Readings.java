package io.daybook.admin.cluster;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Several readings that are under way at once. */
final class Readings {
    private Readings() {}

    /** All results in their order; fails with the first failure. Only from {@code loop}, on which all complete. */
    static <T extends @Nullable Object> Promise<List<T>> all(List<Promise<T>> readings, Loop loop) {
        Promise<List<T>> all = loop.completed(new ArrayList<>());
        for (Promise<T> each : readings) {
            all = all.thenCompose(before -> each.thenApply(read -> {
                before.add(read);
                return before;
            }));
        }
        return all;
    }
}
