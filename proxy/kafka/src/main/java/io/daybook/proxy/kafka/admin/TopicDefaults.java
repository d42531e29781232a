package io.daybook.proxy.kafka.admin;

import io.daybook.namespace.ArchiveSupport;
import io.daybook.namespace.TopicConfig;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.TopicOperations;
import java.util.concurrent.CompletableFuture;

/** The configuration of a namespace's new topics, and whether its topics can be archived. */
record TopicDefaults(TopicConfig config, ArchiveSupport archive) {
    static CompletableFuture<TopicDefaults> read(TopicOperations topics, Caller caller) {
        return topics.defaults(caller).thenCombine(topics.archiveSupport(caller), TopicDefaults::new);
    }
}
