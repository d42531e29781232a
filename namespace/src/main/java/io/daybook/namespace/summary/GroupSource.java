package io.daybook.namespace.summary;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import java.util.concurrent.CompletableFuture;

/**
 * Reads the Kafka consumer groups of a namespace. The artifact {@code daybook-proxy-kafka} implements this interface,
 * because the stored form of a group is Kafka's.
 *
 * <p>Thread safety: {@link #read} may be called from any thread.
 */
public interface GroupSource {
    /** The source of a process that does not load Kafka's classes. */
    GroupSource NONE = () -> CompletableFuture.completedFuture(ConsumerGroups.EMPTY);

    /**
     * Reads all groups. The commits of the last moment can be missing. Each offset identifies its stream by id, so it
     * never applies to a later topic of the same name.
     *
     * @return a future with the groups, which fails with a {@code StreamException} if they cannot be read
     */
    CompletableFuture<ConsumerGroups> read();

    /** The service that {@link java.util.ServiceLoader} finds. */
    interface Provider {
        /**
         * Creates a source, which needs no closing.
         *
         * @param namespace a namespace that is connected to the metadata store and the bookies, not to a proxy
         * @param loop the loop on which the groups are decoded
         */
        GroupSource open(Namespace namespace, Loop loop);
    }
}
