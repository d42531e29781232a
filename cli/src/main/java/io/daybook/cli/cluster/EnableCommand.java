package io.daybook.cli.cluster;

import io.daybook.base.exec.Futures;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.TopicCompaction;
import io.daybook.namespace.TopicConfig;
import io.daybook.namespace.TopicInfo;
import io.daybook.namespace.Topics;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.StreamFeature;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook cluster enable}: permits the streams of a namespace to use a feature. */
@Command(
        name = "enable",
        description =
                "Permits the streams of a namespace to use a feature. Earlier releases cannot open a stream that has used it, so this ends the possibility of a rollback. A namespace that this release has created permits all features.",
        footer = {"", "Example: daybook cluster enable merge --dry-run"})
final class EnableCommand extends ConnectedCommand {
    @Parameters(
            paramLabel = "FEATURE",
            description =
                    "merge: merge small adjacent segments into one ledger; kafka-batches: keep the compression of Kafka producers in new topics; compaction: allow key compaction, and apply it to topics that get cleanup.policy=compact from now on; archive: allow 'archive init', and segments that are stored in the archive; full-eviction: also evict the newest closed segment of a stream, after which a writer of an earlier release needs access to the archive")
    private String label = "";

    @Option(
            names = "--existing-topics",
            description =
                    "with compaction: also compact the topics that already have cleanup.policy=compact, with the configs that they have stored; with kafka-batches: also keep the compression in the existing topics that have no compression.type")
    private boolean existingTopics;

    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    private int exitCode = ExitCode.OK;

    /** The lists have the existing topics to which the feature applies, and that did not use it before this command. */
    record Enabled(
            String namespace,
            String feature,
            boolean enabled,
            @Nullable List<String> converted,
            @Nullable List<String> uncompacted) {}

    @Override
    protected void check() {
        namespace.check();
        if (feature() != StreamFeature.COMPACTION && feature() != StreamFeature.KAFKA_BATCHES && existingTopics) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--existing-topics applies only to the features compaction and kafka-batches");
        }
    }

    private StreamFeature feature() {
        List<String> labels =
                Arrays.stream(StreamFeature.values()).map(StreamFeature::label).toList();
        if (!labels.contains(label)) {
            throw new CommandFailure(
                    ExitCode.USAGE, "there is no feature '%s'; choose from %s".formatted(label, labels));
        }
        return StreamFeature.values()[labels.indexOf(label)];
    }

    @Override
    protected int run(Connection connection) {
        NamespaceLayout layout =
                connection.binding(namespace.root, namespace.name).resolve().join();
        NamespaceFeatures features = new NamespaceFeatures(connection.store(), layout, connection.loop());
        boolean enabled = features.isEnabled(feature()).join();
        if (!enabled) {
            NamespaceFeatures.Lacking lacking = features.lacking(feature()).join();
            if (!lacking.servers().isEmpty()) {
                throw new CommandFailure(
                        ExitCode.REFUSED,
                        "the proxies or janitors %s lack the feature %s; upgrade them first"
                                .formatted(lacking.servers(), label));
            }
            if (!lacking.clients().isEmpty()) {
                System.err.printf(
                        "warning: the clients %s lack the feature, and cannot open a stream that has used it%n",
                        lacking.clients());
            }
            enabled = confirm.proceed("enable %s in %s, after which earlier releases cannot open all streams%s"
                    .formatted(label, layout.root(), existingTopics ? ", and convert existing topics" : ""));
            if (enabled) {
                features.enable(List.of(feature().stored())).join();
            }
        }
        if (feature() == StreamFeature.COMPACTION) {
            try (Namespace opened = connection.namespace(namespace.root, namespace.name)) {
                return updateTopics(layout, opened.topics(), enabled);
            }
        }
        List<String> converted = null;
        if (existingTopics) {
            try (Namespace opened = connection.namespace(namespace.root, namespace.name)) {
                converted = keepCompression(opened.topics());
            }
        }
        output.printFields(new Enabled(layout.root(), label, enabled, converted, null));
        if (converted != null && !output.json()) {
            converted.forEach(name -> System.out.printf("topic %s keeps the compression of new batches%n", name));
        }
        return exitCode;
    }

    /** A topic that has stored a compression type is left out, because all its consumers would need the codecs. */
    private List<String> keepCompression(Topics topics) {
        List<TopicInfo> pending = new ArrayList<>();
        for (String name : topics.names().join()) {
            attempt(name, () -> {
                TopicInfo topic = topics.find(name).join();
                if (topic.config().stream().eventTimes()
                        && !topic.config().declared().containsKey(TopicConfig.COMPRESSION_TYPE)
                        && topic.anyPartition(config -> !config.kafkaBatches())) {
                    pending.add(topic);
                }
            });
        }
        List<String> converted = new ArrayList<>();
        if (!pending.isEmpty()
                && confirm.proceed("keep the compression of new batches in the topics "
                        + pending.stream().map(TopicInfo::name).toList())) {
            for (TopicInfo topic : pending) {
                attempt(topic.name(), () -> {
                    topics.configure(topic.name(), topic.id(), config -> config.withKafkaBatches(true))
                            .join();
                    converted.add(topic.name());
                });
            }
        }
        return converted;
    }

    private int updateTopics(NamespaceLayout layout, Topics topics, boolean enabled) {
        List<TopicInfo> pending = new ArrayList<>();
        for (String name : topics.names().join()) {
            attempt(name, () -> {
                TopicInfo topic = topics.find(name).join();
                if (topic.anyPartition(config -> config.cleanup().compacts()
                        && !config.stream().compaction().enabled())) {
                    pending.add(topic);
                }
                if (confirm.isConfirmed()
                        && TopicCompaction.CONFIGS.stream()
                                .anyMatch(topic.config().declared()::containsKey)) {
                    // Any change copies these configs to the streams, so that 'stream config --compact' respects them.
                    topics.configure(name, topic.id(), config -> config).join();
                }
            });
        }
        List<String> uncompacted =
                new ArrayList<>(pending.stream().map(TopicInfo::name).toList());
        List<String> converted = new ArrayList<>();
        if (existingTopics
                && !pending.isEmpty()
                && confirm.proceed("remove the older records of each key from the topics " + uncompacted)) {
            for (TopicInfo topic : pending) {
                attempt(topic.name(), () -> {
                    topics.configure(
                                    topic.name(),
                                    topic.id(),
                                    config -> config.cleanup().compacts() ? config.withCompacted(true) : config)
                            .join();
                    uncompacted.remove(topic.name());
                    converted.add(topic.name());
                });
            }
        }
        output.printFields(new Enabled(layout.root(), label, enabled, converted, uncompacted));
        if (!output.json()) {
            converted.forEach(name -> System.out.printf("topic %s is compacted from now on%n", name));
            uncompacted.forEach(name -> System.out.printf(
                    "topic %s has cleanup.policy=compact, but is not compacted; --existing-topics converts it%n",
                    name));
        }
        return exitCode;
    }

    /** Reports the failure of one topic, so that the others are still served. An outage ends the command. */
    private void attempt(String topic, Runnable step) {
        try {
            step.run();
        } catch (CompletionException failure) {
            Throwable cause = Futures.cause(failure);
            if (cause instanceof StreamException.Unavailable) {
                throw failure;
            }
            if (!(cause instanceof StreamException.NotFound || cause instanceof StreamException.Deleted)) {
                System.err.printf("error: topic %s: %s%n", topic, cause.getMessage());
                exitCode = ExitCode.FAILED;
            }
        }
    }
}
