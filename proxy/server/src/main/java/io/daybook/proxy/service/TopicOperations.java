package io.daybook.proxy.service;

import io.daybook.namespace.ArchiveSupport;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.Topics;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations on {@link Topics}. Access rules are checked against the name of the topic, because a rule for a stream
 * also covers the streams below it. See {@link StreamService} for what all operations have in common.
 */
public final class TopicOperations {
    private static final Logger LOG = LoggerFactory.getLogger(TopicOperations.class);

    private final Namespace namespace;
    private final Dispatcher dispatcher;
    private final AtomicBoolean warnedOfRestore = new AtomicBoolean();

    TopicOperations(Namespace namespace, Dispatcher dispatcher) {
        this.namespace = namespace;
        this.dispatcher = dispatcher;
    }

    /** Describes a topic from its current metadata. */
    public CompletableFuture<TopicInfo> describe(Caller caller, String name) {
        return dispatcher.run(caller, Action.DESCRIBE_TOPIC_CONFIGS, name, cleanup -> topics().find(name));
    }

    /** Returns the configuration of new topics: the defaults of the namespace, with event times. */
    public CompletableFuture<TopicConfig> defaults(Caller caller) {
        return dispatcher.run(caller, Action.GET_DEFAULTS, "", cleanup -> defaults());
    }

    /** Checks whether a topic that gets the cleanup policy {@code compact} from now on is compacted. */
    public CompletableFuture<Boolean> permitsCompaction(Caller caller) {
        return dispatcher.run(caller, Action.GET_DEFAULTS, "", cleanup -> topics().permitsCompaction());
    }

    /** Checks whether topics can be archived. */
    public CompletableFuture<ArchiveSupport> archiveSupport(Caller caller) {
        return dispatcher.run(caller, Action.GET_DEFAULTS, "", cleanup -> topics().archiveSupport());
    }

    private CompletableFuture<TopicConfig> defaults() {
        return namespace.defaults().thenApply(TopicConfig::ofDefaults);
    }

    /** Creates a missing topic that a client has used, with one partition and the default configuration. */
    public CompletableFuture<TopicInfo> create(Caller caller, String name) {
        return create(caller, name, 1);
    }

    /**
     * Creates a missing topic that a client has used, with the default configuration.
     *
     * <p>Fails with NotFound during a restore, because the topic may then exist under another name. A new, empty topic
     * would reuse the restored topic's offsets, and replace the committed offsets of its consumer groups.
     */
    public CompletableFuture<TopicInfo> create(Caller caller, String name, int partitions) {
        return dispatcher.run(
                caller,
                Action.CREATE,
                name,
                cleanup -> refuseDuringRestore(name)
                        .thenCompose(permitted -> defaults())
                        .thenCompose(config -> topics().create(name, partitions, config)));
    }

    private CompletableFuture<Void> refuseDuringRestore(String name) {
        return topics().isRestoring().thenAccept(restoring -> {
            if (!restoring) {
                warnedOfRestore.set(false);
                return;
            }
            String message =
                    "there is no topic '%s', and topics are not created automatically until 'daybook cluster resume-gc'; rename its restored stream, or create it"
                            .formatted(name);
            if (!warnedOfRestore.getAndSet(true)) {
                LOG.warn("{}", message);
            }
            throw new StreamException.NotFound(message);
        });
    }

    /** Creates a topic. */
    public CompletableFuture<TopicInfo> create(Caller caller, String name, int partitions, TopicConfig config) {
        return dispatcher.run(
                caller,
                Action.CREATE,
                name,
                cleanup -> topics().create(name, partitions, config).thenApply(created -> {
                    reportGrowthWithoutLimit(name, created.config());
                    return created;
                }));
    }

    /** Fails as {@link #create} would, but creates nothing. */
    public CompletableFuture<Void> validateCreate(Caller caller, String name, int partitions) {
        return dispatcher.run(caller, Action.CREATE, name, cleanup -> {
            Topics.checkName(name);
            Topics.checkPartitionCount(partitions);
            return topics().checkVacant(name, 0, partitions);
        });
    }

    /**
     * Adds partitions to a topic.
     *
     * @param partitions the new total
     * @param validateOnly whether to report failures without changing anything
     */
    public CompletableFuture<Void> grow(Caller caller, String name, int partitions, boolean validateOnly) {
        return grow(caller, name, partitions, topic -> {}, validateOnly);
    }

    /** Adds partitions to a topic, unless {@code check} throws for its current state. */
    public CompletableFuture<Void> grow(
            Caller caller, String name, int partitions, Consumer<TopicInfo> check, boolean validateOnly) {
        return withTopic(caller, Action.ADD_PARTITIONS, name, topic -> {
            int count = topic.partitions().size();
            Topics.checkGrowth(name, count, partitions);
            check.accept(topic);
            return validateOnly
                    ? topics().checkVacant(name, count, partitions)
                    : topics().grow(name, topic.id(), partitions);
        });
    }

    /**
     * Changes the configuration of a topic.
     *
     * @param change an idempotent function; the operation fails with the exception that it throws
     * @param validateOnly whether to report failures without changing anything
     */
    public CompletableFuture<Void> configure(
            Caller caller, String name, UnaryOperator<TopicConfig> change, boolean validateOnly) {
        return configureFrom(caller, name, topic -> change, validateOnly);
    }

    /**
     * Changes the configuration of a topic in a way that depends on the topic as a whole.
     *
     * @param plan returns the idempotent change of each partition; the operation fails if either function throws
     * @param validateOnly whether to report the failures of partition 0 without changing anything
     */
    public CompletableFuture<Void> configureFrom(
            Caller caller, String name, Function<TopicInfo, UnaryOperator<TopicConfig>> plan, boolean validateOnly) {
        return configureFrom(caller, Action.CONFIGURE, name, plan, validateOnly);
    }

    /** Sets the replication factor that a topic reports. {@code factor} computes it from the topic, or throws. */
    public CompletableFuture<Void> reassign(Caller caller, String name, ToIntFunction<TopicInfo> factor) {
        return configureFrom(
                caller,
                Action.REASSIGN,
                name,
                topic -> {
                    int next = factor.applyAsInt(topic);
                    return config -> config.withReplicationFactor(next);
                },
                false);
    }

    private CompletableFuture<Void> configureFrom(
            Caller caller,
            Action action,
            String name,
            Function<TopicInfo, UnaryOperator<TopicConfig>> plan,
            boolean validateOnly) {
        return withTopic(caller, action, name, topic -> {
            UnaryOperator<TopicConfig> change = plan.apply(topic);
            TopicConfig next = change.apply(topic.config());
            if (validateOnly) {
                return CompletableFuture.<Void>completedFuture(null);
            }
            return topics().configure(name, topic.id(), change).thenRun(() -> {
                if (next.cleanup() != topic.config().cleanup()) {
                    topics().findFirstPartition(name, topic.id())
                            .thenAccept(stored -> reportGrowthWithoutLimit(name, stored.config()));
                }
            });
        });
    }

    /** Deletes the topic with a name, and returns its last description. */
    public CompletableFuture<TopicInfo> delete(Caller caller, String name) {
        return withTopic(caller, Action.DELETE_TOPIC, name, this::delete);
    }

    /** Deletes a topic that the caller has looked up, and never a later topic of the same name. */
    public CompletableFuture<Void> delete(Caller caller, String name, StreamId id) {
        return dispatcher.run(caller, Action.DELETE_TOPIC_BY_ID, name, cleanup -> topics().delete(name, id));
    }

    private <T> CompletableFuture<T> withTopic(
            Caller caller, Action action, String name, Function<TopicInfo, CompletableFuture<T>> body) {
        return dispatcher.run(
                caller, action, name, cleanup -> topics().find(name).thenCompose(body));
    }

    private CompletableFuture<TopicInfo> delete(TopicInfo topic) {
        return topics().delete(topic.name(), topic.id()).thenApply(deleted -> topic);
    }

    private static void reportGrowthWithoutLimit(String name, TopicConfig config) {
        if (config.cleanup() == TopicConfig.Cleanup.COMPACT
                && !config.stream().compaction().enabled()) {
            LOG.info(
                    "topic {} has cleanup.policy=compact, but keeps every record and grows without limit until 'daybook cluster enable compaction --existing-topics'",
                    name);
        }
    }

    private Topics topics() {
        return namespace.topics();
    }
}
