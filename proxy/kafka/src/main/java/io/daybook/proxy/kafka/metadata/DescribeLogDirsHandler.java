package io.daybook.proxy.kafka.metadata;

import com.github.benmanes.caffeine.cache.Cache;
import io.daybook.base.cache.Caches;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.namespace.Topics;
import io.daybook.proxy.kafka.api.ApiHandler;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.StreamOperations;
import io.daybook.proxy.service.StreamRef;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Serves DescribeLogDirs. A broker has one directory, with the partitions that it leads and that the caller may describe.
 * The size of a partition is that of one copy of its segments.
 *
 * <p>A measurement reads the stream's metadata and queries the bookies of its open segment. Requests therefore share
 * measurements, and accept older ones the more partitions they cover.
 *
 * <p>Thread safety: thread-safe. Measurements start on the loop.
 */
final class DescribeLogDirsHandler implements ApiHandler {
    private static final Logger LOG = LoggerFactory.getLogger(DescribeLogDirsHandler.class);
    private static final int PARALLELISM = 16;
    private static final long MEASUREMENTS_MAX = Runtime.getRuntime().maxMemory() / (8 << 10);

    /** A request accepts sizes that are one second old for each full multiple of this number of partitions. */
    private static final int MEASUREMENTS_PER_SECOND = 100;

    /** Shorter than the timeout of clients. A retry reuses the measurements that were made. */
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Requests share their measurements, and each reports only the topics that its caller may measure. */
    private static final Caller MEASURER = Caller.unrestricted("kafka-log-dirs");

    private record Measurement(long startNanos, CompletableFuture<Long> bytes) {}

    private record LedPartition(String topic, Topic.Partition partition) {}

    private final CachingTopicCatalog catalog;
    private final RegisteredBrokers brokers;
    private final StreamOperations streams;
    private final Loop loop;
    private final Cache<StreamRef, Measurement> measurements;

    DescribeLogDirsHandler(
            CachingTopicCatalog catalog, RegisteredBrokers brokers, StreamOperations streams, Loop loop) {
        this.catalog = catalog;
        this.brokers = brokers;
        this.streams = streams;
        this.loop = loop;
        this.measurements =
                Caches.builder(loop.clock()).maximumSize(MEASUREMENTS_MAX).build();
    }

    @Override
    public CompletableFuture<DescribeLogDirsResponse> handle(KafkaRequest request) {
        Listing listing = new Listing(request.caller(), request.message(DescribeLogDirsRequest.class));
        return Async.withTimeout(loop, TIMEOUT, "measuring partitions", listing.run())
                .exceptionally(DescribeLogDirsHandler::failed)
                .thenApply(directory -> new DescribeLogDirsResponse(new DescribeLogDirsResponseData()
                        .setResults(List.of(directory.setLogDir(MetadataApis.LOG_DIRECTORY)))));
    }

    private static DescribeLogDirsResult failed(Throwable thrown) {
        Throwable failure = Futures.cause(thrown);
        boolean retriable = failure instanceof TimeoutException || failure instanceof StreamException.Unavailable;
        LOG.atLevel(retriable ? Level.DEBUG : Level.WARN)
                .log("cannot report the sizes of partitions to a Kafka client: {}", failure.toString());
        return new DescribeLogDirsResult()
                .setErrorCode((retriable ? Errors.REQUEST_TIMED_OUT : Errors.KAFKA_STORAGE_ERROR).code());
    }

    private static CompletableFuture<Void> omitIfMissing(Throwable failure) {
        return CachingTopicCatalog.isMissing(failure)
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(failure);
    }

    /** The work of one request. Its collections are changed on the loop. */
    private final class Listing {
        private final Caller caller;
        private final boolean all;
        private final Map<String, Set<Integer>> requested = new HashMap<>();
        private final List<LedPartition> led = new ArrayList<>();
        private final Map<String, DescribeLogDirsTopic> results = new TreeMap<>();
        private final Deadline deadline = Deadline.after(loop.clock(), TIMEOUT);

        Listing(Caller caller, DescribeLogDirsRequest request) {
            this.caller = caller;
            this.all = request.isAllTopicPartitions();
            if (!all) {
                request.data()
                        .topics()
                        .forEach(topic -> requested
                                .computeIfAbsent(topic.topic(), name -> new HashSet<>())
                                .addAll(topic.partitions()));
            }
        }

        CompletableFuture<DescribeLogDirsResult> run() {
            CompletableFuture<List<String>> names =
                    all ? catalog.names() : CompletableFuture.completedFuture(List.copyOf(requested.keySet()));
            return names.thenCompose(found ->
                            forEach(found.stream().filter(this::isVisible).toList(), this::select))
                    .thenCompose(selected -> forEach(led, this::report))
                    .thenApply(reported -> new DescribeLogDirsResult().setTopics(List.copyOf(results.values())));
        }

        private boolean isVisible(String name) {
            return Topics.isValidName(name) && caller.permits(Action.MEASURE_TOPIC, name);
        }

        private <T> CompletableFuture<Void> forEach(List<T> items, Function<T, CompletableFuture<Void>> step) {
            return Async.forEach(
                    loop,
                    items,
                    PARALLELISM,
                    item -> deadline.expired(loop.clock())
                            ? CompletableFuture.failedFuture(new TimeoutException("measuring partitions took too long"))
                            : step.apply(item).exceptionallyCompose(DescribeLogDirsHandler::omitIfMissing));
        }

        private CompletableFuture<Void> select(String name) {
            return loop.<Topic>adopt(catalog.topic(name, CachingTopicCatalog.LIST_MAX_AGE))
                    .thenAccept(topic -> {
                        for (Topic.Partition partition : topic.partitions()) {
                            if ((all || requested.getOrDefault(name, Set.of()).contains(partition.index()))
                                    && brokers.leaderOf(partition).equals(Optional.of(brokers.self()))) {
                                led.add(new LedPartition(name, partition));
                            }
                        }
                    });
        }

        private CompletableFuture<Void> report(LedPartition each) {
            return loop.<Long>adopt(measure(each.partition().stream()))
                    .thenAccept(bytes -> results.computeIfAbsent(
                                    each.topic(), name -> new DescribeLogDirsTopic().setName(name))
                            .partitions()
                            .add(new DescribeLogDirsPartition()
                                    .setPartitionIndex(each.partition().index())
                                    .setPartitionSize(bytes)));
        }

        private CompletableFuture<Long> measure(StreamRef stream) {
            long now = loop.clock().nanos();
            long ageNanosMax =
                    Duration.ofSeconds(led.size() / MEASUREMENTS_PER_SECOND).toNanos();
            Measurement last = measurements.getIfPresent(stream);
            if (last == null
                    || last.bytes().isCompletedExceptionally()
                    || (last.bytes().isDone() && now - last.startNanos() >= ageNanosMax)) {
                last = new Measurement(
                        now,
                        streams.describe(MEASURER, stream)
                                .thenApply(info -> info.segments().stream()
                                        .mapToLong(StreamInfo.Segment::bytes)
                                        .sum()));
                measurements.put(stream, last);
            }
            return last.bytes().copy();
        }
    }
}
