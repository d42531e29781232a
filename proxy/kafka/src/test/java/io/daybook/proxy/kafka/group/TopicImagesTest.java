package io.daybook.proxy.kafka.group;

import static io.daybook.proxy.kafka.group.GroupClients.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.namespace.Topics;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.kafka.api.TopicCatalog;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class TopicImagesTest {
    private final CoordinatorThread thread = new CoordinatorThread("db-kafka-groups");
    private final Catalog catalog = new Catalog();
    private final List<Uuid> removed = new CopyOnWriteArrayList<>();
    private volatile MetadataImage image = MetadataImage.EMPTY;
    private final TopicImages images = new TopicImages(catalog, this::onUpdate, thread);

    @AfterEach
    void stopThread() {
        thread.close();
    }

    @Test
    void followsTopicsThatGrowAreRenamedOrAreCreatedAgain() {
        start(topic("grown", 1, 1), topic("old", 2, 1), topic("again", 3, 2), topic("deleted", 4, 1));
        assertThat(partitions()).isEqualTo(Map.of("grown", 1, "old", 1, "again", 2, "deleted", 1));

        catalog.set(topic("grown", 1, 3), topic("new", 2, 1), topic("again", 5, 1));

        eventually().untilAsserted(() -> assertThat(partitions()).isEqualTo(Map.of("grown", 3, "new", 1, "again", 1)));
        assertThat(removed).containsExactlyInAnyOrder(id(2), id(3), id(4));
    }

    @Test
    void reportsNoRemovalDuringARestore() {
        start(topic("newer", 1, 1), topic("renamed", 2, 1));

        catalog.restoring = true;
        catalog.set(topic("original", 2, 1));

        eventually().untilAsserted(() -> assertThat(partitions()).isEqualTo(Map.of("original", 1)));
        assertThat(removed).isEmpty();
    }

    @Test
    void keepsATopicWhoseMetadataCannotBeRead() {
        start(topic("damaged", 1, 1));

        catalog.missing = new StreamException.Corrupt("the metadata is damaged", null);
        catalog.set(topic("other", 2, 1));

        eventually().until(() -> partitions().containsKey("other"));
        assertThat(removed).isEmpty();
    }

    @Test
    void includesATopicAheadOfTheListing() {
        start();

        Awaiting.real(images.include(List.of(topic("fresh", 1, 2))));

        assertThat(partitions()).isEqualTo(Map.of("fresh", 2));
    }

    private void start(Topic... topics) {
        catalog.set(topics);
        images.start();
        Awaiting.real(images.complete());
    }

    private void onUpdate(MetadataDelta delta, MetadataImage next) {
        if (delta.topicsDelta() != null) {
            removed.addAll(delta.topicsDelta().deletedTopicIds());
        }
        image = next;
    }

    private Map<String, Integer> partitions() {
        return image.topics().topicsByName().values().stream()
                .collect(Collectors.toMap(
                        TopicImage::name, topic -> topic.partitions().size()));
    }

    private static Uuid id(long stream) {
        return Topic.idOf(new StreamId(stream));
    }

    private static Topic topic(String name, long stream, int partitions) {
        return new Topic(
                name,
                id(stream),
                StreamConfig.DEFAULT,
                IntStream.range(0, partitions)
                        .mapToObj(index ->
                                new Topic.Partition(index, StreamRef.named(Topics.streamName(name, index)), ""))
                        .toList());
    }

    private static final class Catalog implements TopicCatalog {
        private volatile List<Topic> topics = List.of();
        private volatile StreamException missing = new StreamException.NotFound("there is no such topic");
        private volatile boolean restoring;
        private Runnable callback = () -> {};

        void set(Topic... next) {
            topics = List.of(next);
            callback.run();
        }

        @Override
        public CompletableFuture<Topic> topic(String name) {
            return find(topic -> topic.name().equals(name));
        }

        @Override
        public CompletableFuture<Topic> topic(Uuid id) {
            return find(topic -> topic.id().equals(id));
        }

        private CompletableFuture<Topic> find(Predicate<Topic> wanted) {
            return topics.stream()
                    .filter(wanted)
                    .findAny()
                    .map(CompletableFuture::completedFuture)
                    .orElseGet(() -> CompletableFuture.failedFuture(missing));
        }

        @Override
        public CompletableFuture<List<Topic>> all() {
            return CompletableFuture.completedFuture(topics);
        }

        @Override
        public CompletableFuture<Boolean> keepsName(Uuid id) {
            return CompletableFuture.completedFuture(false);
        }

        @Override
        public CompletableFuture<Boolean> isRestoring() {
            return CompletableFuture.completedFuture(restoring);
        }

        @Override
        public void invalidate(String name) {}

        @Override
        public void onChange(Runnable next) {
            callback = next;
        }
    }
}
