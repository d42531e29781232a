package io.daybook.proxy.console;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.CachedValue;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupSource;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Shares one read of the Kafka consumer groups among the reads of many streams. Confined to its loop. */
final class RecentGroups {
    private static final Duration TTL = Duration.ofSeconds(1);

    /** Shorter than the timeout of a page, so that slow group streams do not keep the other figures from updating. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(2);

    private final GroupSource source;
    private final Loop loop;
    private final CachedValue<ConsumerGroups> recent;

    private ConsumerGroups groups = ConsumerGroups.EMPTY;
    private @Nullable String problem;

    RecentGroups(GroupSource source, Loop loop) {
        this.source = source;
        this.loop = loop;
        this.recent = new CachedValue<>(TTL, loop, this::read);
    }

    /** Completes with recent groups, or with the last known ones if they cannot be read. */
    Promise<ConsumerGroups> get() {
        return recent.get().copy();
    }

    private Promise<ConsumerGroups> read() {
        // A read that has timed out still stores its result.
        Promise<Void> read = loop.<ConsumerGroups>adopt(source.read()).thenAccept(result -> groups = result);
        return Async.withTimeout(loop, READ_TIMEOUT, "reading the groups", read.copy())
                .handle((done, failure) -> {
                    problem = failure == null ? null : describe(Futures.cause(failure));
                    return groups;
                });
    }

    /** Returns why the last read failed, or null. */
    @Nullable
    String problem() {
        return problem;
    }

    private static String describe(Throwable failure) {
        return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }
}
