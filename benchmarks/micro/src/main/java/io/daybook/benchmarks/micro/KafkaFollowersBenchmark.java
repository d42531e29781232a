package io.daybook.benchmarks.micro;

import io.daybook.base.error.Check;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.proxy.server.KafkaPortConfig;
import io.daybook.proxy.server.ProxyConfig;
import io.daybook.proxy.server.ProxyProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/**
 * Measures fetches at the end of a partition, which share their checks for a new owner. The servers and the clients run in this JVM.
 * One operation is one delivery.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(
        value = 1,
        jvmArgsAppend = {LoopThreads.OPEN_NIO, LoopThreads.NETTY_REFLECTION, LoopThreads.NO_LEAK_DETECTION})
@SuppressWarnings("NullAway.Init") // JMH calls start()
public class KafkaFollowersBenchmark {
    private static final int FOLLOWERS = 100;
    private static final TopicPartition PARTITION = new TopicPartition("followed", 0);

    private final ProducerRecord<byte[], byte[]> record =
            new ProducerRecord<>(PARTITION.topic(), PARTITION.partition(), null, Bytes.array(100));
    private final List<KafkaConsumer<byte[], byte[]>> followers = new ArrayList<>();
    private EmbeddedBookies bookies;
    private ProxyProcess proxy;
    private KafkaProducer<byte[], byte[]> producer;

    @Setup
    public void start() throws InterruptedException, ExecutionException {
        bookies = EmbeddedBookies.start(3);
        proxy = ProxyProcess.start(new ProxyProcess.Config(
                bookies.uri(),
                ClientConfig.DEFAULT,
                NamespaceConfig.DEFAULT,
                ProxyConfig.builder().kafka(KafkaPortConfig.at(0)).build()));
        Map<String, Object> settings =
                Map.of("bootstrap.servers", proxy.kafkaAddress().orElseThrow().toString(), "linger.ms", 0);
        try (Admin admin = Admin.create(settings)) {
            admin.createTopics(List.of(new NewTopic(PARTITION.topic(), 1, (short) 3)))
                    .all()
                    .get();
        }
        producer = new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
        while (followers.size() < FOLLOWERS) {
            var follower = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            followers.add(follower);
            follower.assign(List.of(PARTITION));
            follower.seek(PARTITION, 0);
        }
    }

    @Benchmark
    @OperationsPerInvocation(FOLLOWERS)
    public void deliver() throws InterruptedException, ExecutionException {
        producer.send(record).get();
        for (var follower : followers) {
            int received = follower.poll(Duration.ofMinutes(1)).count();
            Check.state(received == 1, "a follower received %s records instead of one", received);
        }
    }

    @TearDown
    public void stop() {
        followers.forEach(follower -> follower.close(CloseOptions.timeout(Duration.ZERO)));
        producer.close();
        proxy.close();
        bookies.close();
    }
}
