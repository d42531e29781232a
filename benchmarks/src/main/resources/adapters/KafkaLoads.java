import io.daybook.base.time.SystemClock;
import io.daybook.benchmarks.compare.Comparison;
import io.daybook.benchmarks.compare.TopicFigure;
import io.daybook.benchmarks.load.CompilerWarmup;
import io.daybook.benchmarks.load.PageCache;
import io.daybook.benchmarks.load.ProgressMonitor;
import io.daybook.benchmarks.load.Usage;
import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.peer.PeerResult;
import io.daybook.benchmarks.peer.PeerTask;
import io.daybook.benchmarks.peer.TopicPart;
import io.daybook.benchmarks.peer.TopicRecords;
import io.daybook.benchmarks.peer.TopicTask;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;

/**
 * Measures each {@link TopicFigure} with Kafka's Java client, against Kafka or against a proxy's Kafka port. The
 * arguments are the result file and those of a {@link TopicTask}.
 */
public final class KafkaLoads {
    private static final int COMMITS_IN_FLIGHT = 64;
    private static final int JSON_PARTITIONS = 16;
    // Compression needs large batches.
    private static final int JSON_WINDOW_FACTOR = 16;
    private static final int BACKLOG_WINDOW = 16_000;
    private static final int REPLAY_RECORDS = 4_000_000;
    private static final int CATCH_UP_RECORDS = 500_000;
    private static final int FOLLOWERS = 100;
    private static final int FOLLOWED_RECORDS = 100;

    private final TopicTask task;
    private final PeerTask client;
    private final Admin admin;
    private final CompilerWarmup bursts;
    private final Map<String, Object> figures = new TreeMap<>();
    private int topics;

    /** Does some work, and counts it in the sample. It is repeated until the sample's time is over. */
    private interface Step {
        void run(LoadSample sample) throws Exception;
    }

    private KafkaLoads(TopicTask task) {
        this.task = task;
        client = task.client();
        admin = Admin.create(Map.of("bootstrap.servers", client.address()));
        bursts = CompilerWarmup.of(client.serverPids(), SystemClock.INSTANCE, ProgressMonitor.NONE);
    }

    public static void main(String[] args) {
        int status = 0;
        try {
            KafkaLoads loads = new KafkaLoads(TopicTask.parse(List.of(args).subList(1, args.length)));
            Files.write(Path.of(args[0]), loads.runAll().lines());
        } catch (Throwable failure) {
            failure.printStackTrace();
            System.err.println(failure.toString().replace('\n', ' '));
            status = 1;
        }
        // Kafka's clients have non-daemon threads.
        Runtime.getRuntime().halt(status);
    }

    private PeerResult runAll() throws Exception {
        awaitBrokers();
        try {
            for (TopicPart part : task.parts()) {
                run(part);
            }
            return new PeerResult(figures, null);
        } catch (VerificationException mismatch) {
            return new PeerResult(figures, mismatch.getMessage());
        }
    }

    /** Waits for the brokers, which accept connections before they have registered with the controller. */
    private void awaitBrokers() throws Exception {
        long deadline = System.nanoTime() + LoadTopic.TIMEOUT.toNanos();
        while (admin.describeCluster().nodes().get().size() < task.brokers()) {
            if (System.nanoTime() - deadline > 0) {
                throw new IOException(
                        "not all brokers registered within %d s".formatted(LoadTopic.TIMEOUT.toSeconds()));
            }
            TimeUnit.MILLISECONDS.sleep(100);
        }
    }

    private void run(TopicPart part) throws Exception {
        int window = client.plan().window();
        PageCache cache = new PageCache(task.directory());
        switch (part) {
            case SMALL, LARGE -> {
                for (TopicFigure.Load load : TopicFigure.Load.values()) {
                    if (load.part() == part) {
                        produce(randomTopic(load.partitions(), load.recordBytes()), window, load.rate(), load.p99());
                    }
                }
            }
            case JSON ->
                produce(
                        jsonTopic(JSON_PARTITIONS),
                        JSON_WINDOW_FACTOR * window,
                        TopicFigure.JSON_RATE,
                        TopicFigure.JSON_P99);
            case REPLAY -> {
                LoadSample replay =
                        replay(null, TopicFigure.REPLAY_RATE, TopicFigure.REPLAY_CPU, TopicFigure.REPLAY_DISK);
                put(TopicFigure.REPLAY_BYTES, (double) replay.receivedBytes / replay.count);
            }
            case REPLAY_COLD ->
                replay(cache, TopicFigure.COLD_REPLAY_RATE, TopicFigure.COLD_REPLAY_CPU, TopicFigure.COLD_REPLAY_DISK);
            case CATCH_UP -> catchUp(null, TopicFigure.CATCH_UP, TopicFigure.CATCH_UP_DISK);
            case CATCH_UP_COLD -> catchUp(cache, TopicFigure.COLD_CATCH_UP, TopicFigure.COLD_CATCH_UP_DISK);
            case FOLLOWERS -> follow();
            case LATENCY -> sendSingleRecords();
            case COMMIT -> commit();
        }
    }

    // ---- measuring

    /** Warms up with all variants of a load, measures each, and returns the fastest. */
    private LoadSample measure(TopicFigure figure, Step... variants) throws Exception {
        return measure(figure, null, variants);
    }

    /** Measures a load, and evicts {@code evicted} before each step unless it is null. */
    private LoadSample measure(TopicFigure figure, PageCache evicted, Step[] variants) throws Exception {
        CompilerWarmup.Load<Exception> all = time -> {
            long bytes = 0;
            for (Step variant : variants) {
                bytes += sample(variant, evicted, time.dividedBy(variants.length)).sentBytes;
            }
            return bytes;
        };
        Duration warmup = client.plan().warmup();
        if (client.steady()) {
            warmup = bursts.run(warmup, all);
        } else {
            all.run(warmup);
        }

        List<LoadSample> samples = new ArrayList<>();
        for (Step variant : variants) {
            LoadSample sample = sample(variant, evicted, client.plan().duration());
            samples.add(sample);
            if (client.steady()) {
                bursts.rest(sample.sentBytes, sample.startNanos);
            }
        }
        LoadSample best =
                samples.stream().max(Comparator.comparing(LoadSample::rate)).orElseThrow();
        figures.put(figure + ".warmupSeconds", warmup.toSeconds());
        figures.put(
                figure + ".variants",
                samples.stream().map(each -> Math.round(each.rate())).toList());
        figures.put(figure + ".compilerShare", Comparison.compilerShare(best.usage));
        return best;
    }

    private LoadSample sample(Step step, PageCache evicted, Duration time) throws Exception {
        Usage before = usage();
        LoadSample sample = new LoadSample(time);
        while (sample.continues()) {
            if (evicted != null) {
                Usage paused = usage();
                evicted.evict();
                before = before.skipping(paused, usage());
                sample.skippedNanos += SystemClock.INSTANCE.nanos() - paused.nanos();
            }
            step.run(sample);
        }
        sample.nanos = sample.elapsedNanos();
        Usage after = usage();
        after.put(sample.usage, before, sample.count);
        sample.diskReadBytes = after.diskReadSince(before);
        return sample;
    }

    private Usage usage() {
        return Usage.of(client.serverPids(), List.of(ProcessHandle.current().pid()), SystemClock.INSTANCE);
    }

    /** Returns a step that counts an operation and records its latency. */
    private static Step timed(Step operation) {
        return sample -> {
            long start = System.nanoTime();
            operation.run(sample);
            sample.latencies.recordValue(System.nanoTime() - start);
            sample.count++;
        };
    }

    private void put(TopicFigure figure, double value) {
        figures.put(figure.name(), value);
    }

    // ---- the loads

    private void produce(LoadTopic topic, int window, TopicFigure rate, TopicFigure p99) throws Exception {
        try (topic;
                KafkaProducer<byte[], byte[]> prompt = topic.producer(0);
                KafkaProducer<byte[], byte[]> lingering = topic.producer(5)) {
            LoadSample best = measure(
                    rate,
                    sample -> topic.sendWhile(prompt, window, sample, sample::continues),
                    sample -> topic.sendWhile(lingering, window, sample, sample::continues));
            put(rate, best.rate());
            put(p99, best.millis(99));
            topic.verifyLast();
        }
    }

    private LoadSample replay(PageCache evicted, TopicFigure rate, TopicFigure cpu, TopicFigure disk) throws Exception {
        LoadSample replay = consume(jsonTopic(JSON_PARTITIONS), REPLAY_RECORDS, evicted, rate, disk);
        put(rate, replay.rate());
        if (replay.usage.get("serverCpuUser") instanceof Double user
                && replay.usage.get("serverCpuSys") instanceof Double system) {
            put(cpu, (user + system) * 1e9 / replay.count);
        }
        return replay;
    }

    private void catchUp(PageCache evicted, TopicFigure rate, TopicFigure disk) throws Exception {
        LoadSample catchUp = consume(randomTopic(1, 1024), CATCH_UP_RECORDS, evicted, rate, disk);
        put(rate, catchUp.rate() * 1024 / 1e6);
    }

    /** Writes a backlog, and reads all of it repeatedly. It evicts {@code evicted} before each pass unless it is null. */
    private LoadSample consume(LoadTopic topic, int records, PageCache evicted, TopicFigure rate, TopicFigure disk)
            throws Exception {
        // After each pass, the consumer has a fetch outstanding at the end of the topic.
        try (topic;
                TopicVerifier reader = new TopicVerifier(topic, Map.of("fetch.max.wait.ms", 10))) {
            try (KafkaProducer<byte[], byte[]> producer = topic.producer(100)) {
                topic.sendWhile(producer, BACKLOG_WINDOW, new LoadSample(Duration.ZERO), () -> topic.sent < records);
            }
            Step pass = sample -> {
                sample.receivedBytes -= LoadTopic.total(reader.consumer.metrics(), "incoming-byte-total");
                reader.seek(0);
                reader.readUpTo(records);
                sample.receivedBytes += LoadTopic.total(reader.consumer.metrics(), "incoming-byte-total");
                sample.count += records;
            };
            LoadSample passes = measure(rate, evicted, new Step[] {pass});
            if (passes.diskReadBytes != null) {
                put(disk, (double) passes.diskReadBytes / passes.receivedBytes);
            }
            return passes;
        }
    }

    /** Sends a batch whenever all followers have received the previous one. */
    private void follow() throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(FOLLOWERS);
        try (LoadTopic topic = jsonTopic(1);
                KafkaProducer<byte[], byte[]> producer = topic.producer(100)) {
            List<TopicVerifier> readers = IntStream.range(0, FOLLOWERS)
                    .mapToObj(index -> new TopicVerifier(topic, Map.of()))
                    .toList();
            LoadSample batches = measure(TopicFigure.FOLLOWERS_RATE, timed(sample -> {
                long end = topic.sent + FOLLOWED_RECORDS;
                List<Future<?>> deliveries = new ArrayList<>();
                readers.forEach(reader -> deliveries.add(threads.submit(() -> reader.readUpTo(end))));
                List<Future<?>> appends = new ArrayList<>();
                while (topic.sent < end) {
                    appends.add(producer.send(topic.nextRecord()));
                }
                producer.flush();
                awaitAll(appends);
                awaitAll(deliveries);
            }));
            put(TopicFigure.FOLLOWERS_RATE, batches.rate() * FOLLOWERS * FOLLOWED_RECORDS);
            put(TopicFigure.FOLLOWERS_P99, batches.millis(99));
            awaitAll(readers.stream()
                    .<Future<?>>map(reader -> threads.submit(reader::close))
                    .toList());
        } finally {
            threads.shutdown();
        }
    }

    private static void awaitAll(List<Future<?>> tasks) throws Exception {
        try {
            for (Future<?> task : tasks) {
                task.get();
            }
        } catch (ExecutionException failed) {
            throw failed.getCause() instanceof VerificationException mismatch ? mismatch : failed;
        }
    }

    private void sendSingleRecords() throws Exception {
        try (LoadTopic topic = randomTopic(1, 100);
                KafkaProducer<byte[], byte[]> producer = topic.producer(0);
                TopicVerifier reader = new TopicVerifier(topic, Map.of())) {
            LoadSample single = measure(
                    TopicFigure.SINGLE_P50,
                    timed(sample -> producer.send(topic.nextRecord()).get()));
            put(TopicFigure.SINGLE_P50, single.millis(50));
            put(TopicFigure.SINGLE_P99, single.millis(99));
            reader.readUpTo(topic.sent);

            LoadSample delivery = measure(TopicFigure.DELIVERY_P50, timed(sample -> {
                producer.send(topic.nextRecord());
                reader.readUpTo(topic.sent);
            }));
            put(TopicFigure.DELIVERY_P50, delivery.millis(50));
            put(TopicFigure.DELIVERY_P99, delivery.millis(99));
        }
    }

    private void commit() throws Exception {
        try (LoadTopic topic = randomTopic(1, 100);
                KafkaConsumer<ByteBuffer, ByteBuffer> consumer =
                        topic.consumer(Map.of("group.id", topic.name, "enable.auto.commit", false))) {
            TopicPartition partition = topic.partitions.get(0);
            Step commitSync = sample -> consumer.commitSync(Map.of(partition, new OffsetAndMetadata(sample.count)));
            put(
                    TopicFigure.COMMIT_P50,
                    measure(TopicFigure.COMMIT_P50, timed(commitSync)).millis(50));

            CompletableFuture<Void> failed = new CompletableFuture<>();
            LoadSample pipelined = measure(TopicFigure.COMMIT_RATE, sample -> {
                for (int i = 1; i < COMMITS_IN_FLIGHT; i++) {
                    consumer.commitAsync(Map.of(partition, new OffsetAndMetadata(sample.count)), (offsets, failure) -> {
                        if (failure != null) {
                            failed.completeExceptionally(failure);
                        }
                    });
                }
                sample.count += COMMITS_IN_FLIGHT;
                commitSync.run(sample);
                failed.getNow(null);
            });
            put(TopicFigure.COMMIT_RATE, pipelined.rate());
            long stored = consumer.committed(Set.of(partition)).get(partition).offset();
            if (stored != pipelined.count) {
                throw new VerificationException("committed offset %d, but read %d".formatted(pipelined.count, stored));
            }
        }
    }

    // ---- the topics

    private LoadTopic randomTopic(int partitions, int recordBytes) throws Exception {
        return new LoadTopic(admin, client, "bench-" + topics++, partitions, TopicRecords.random(recordBytes), "none");
    }

    private LoadTopic jsonTopic(int partitions) throws Exception {
        return new LoadTopic(admin, client, "bench-" + topics++, partitions, TopicRecords.json(), "lz4");
    }
}
