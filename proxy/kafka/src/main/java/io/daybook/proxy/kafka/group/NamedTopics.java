package io.daybook.proxy.kafka.group;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.stream.StreamException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The topics that a group request names, each with its metadata or with the error to report for it. Immutable. */
final class NamedTopics {
    private record Lookup(@Nullable Topic topic, Errors error) {}

    private final Map<String, CompletableFuture<Lookup>> lookups;

    private NamedTopics(Map<String, CompletableFuture<Lookup>> lookups) {
        this.lookups = lookups;
    }

    /** Looks up the topics on which the caller may perform {@code action}. */
    static CompletableFuture<NamedTopics> lookUp(
            TopicCatalog catalog, Caller caller, Action action, Stream<String> names) {
        Map<String, CompletableFuture<Lookup>> lookups = new HashMap<>();
        names.distinct()
                .forEach(name -> lookups.put(
                        name,
                        caller.tryAuthorize(action, name)
                                ? catalog.topic(name).handle((topic, failure) -> new Lookup(topic, errorOf(failure)))
                                : CompletableFuture.completedFuture(
                                        new Lookup(null, Errors.TOPIC_AUTHORIZATION_FAILED))));
        return CompletableFuture.allOf(lookups.values().toArray(CompletableFuture<?>[]::new))
                .thenApply(all -> new NamedTopics(lookups));
    }

    private static Errors errorOf(@Nullable Throwable failure) {
        if (failure == null) {
            return Errors.NONE;
        }
        Throwable cause = Futures.cause(failure);
        if (cause instanceof StreamException.NotFound
                || cause instanceof StreamException.Deleted
                || cause instanceof StreamException.Invalid) {
            return Errors.UNKNOWN_TOPIC_OR_PARTITION;
        }
        if (cause instanceof StreamException) {
            return Errors.COORDINATOR_NOT_AVAILABLE;
        }
        throw new CompletionException(cause);
    }

    /** Returns a copy in which some topics have an error instead of their metadata. */
    NamedTopics withError(Set<String> names, Errors error) {
        Map<String, CompletableFuture<Lookup>> changed = new HashMap<>(lookups);
        names.forEach(name -> changed.put(name, CompletableFuture.completedFuture(new Lookup(null, error))));
        return new NamedTopics(changed);
    }

    /** Returns whether the lookup of any topic has ended with {@code error}. */
    boolean any(Errors error) {
        return lookups.values().stream().anyMatch(lookup -> lookup.join().error() == error);
    }

    /** Returns the error after which the client must repeat the whole request, or NONE. */
    Errors coordinatorError() {
        return Stream.of(Errors.NOT_COORDINATOR, Errors.COORDINATOR_LOAD_IN_PROGRESS, Errors.COORDINATOR_NOT_AVAILABLE)
                .filter(this::any)
                .findFirst()
                .orElse(Errors.NONE);
    }

    /** Returns the topics that were found. */
    List<Topic> found() {
        return lookups.values().stream()
                .flatMap(lookup -> Stream.ofNullable(lookup.join().topic()))
                .toList();
    }

    /** Returns the id of a topic, or the zero id if it was not found. */
    Uuid id(String name) {
        Topic topic = lookup(name).topic();
        return topic == null ? Uuid.ZERO_UUID : topic.id();
    }

    /** Returns the error for a topic, which is NONE if it was found. */
    Errors error(String name) {
        return lookup(name).error();
    }

    /** Returns the error for a partition, which is NONE if it was found. */
    Errors error(String name, int partition) {
        Topic topic = lookup(name).topic();
        return topic != null && topic.partition(partition) == null ? Errors.UNKNOWN_TOPIC_OR_PARTITION : error(name);
    }

    private Lookup lookup(String name) {
        return Objects.requireNonNull(lookups.get(name), "the topic was not looked up")
                .join();
    }
}
