package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.LedgerId;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.Janitor;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimObjectStore;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.Codec;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.TxidMode;
import io.daybook.stream.archive.ArchiveConfig;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.Feature;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/**
 * A simulated namespace with an archive, a janitor and one stream. Each record has its offset, times ten, as its txid
 * and event time.
 */
abstract class ArchiveFixture {
    static final Duration ROUND = Duration.ofMinutes(1);
    static final ArchivePolicy EVICTING = ArchivePolicy.ON.withKeepLocal(Duration.ZERO);
    static final StreamConfig CONFIG = StreamConfig.DEFAULT
            .withCodec(Codec.NONE)
            .withTxidMode(TxidMode.APPLICATION)
            .withEventTimes(true)
            .withArchive(EVICTING);
    static final ReaderOptions HOLES = ReaderOptions.skipping(Gap.Reason.REMOVED);
    static final String LOCATION = "/archive";

    final StreamWorld world = new StreamWorld(5);
    final SimObjectStore store = new SimObjectStore(world.sim);
    final SimNode operator = world.sim.node("operator");
    final Loop loop = operator.loop("tool");
    final Namespace namespace;
    Janitor janitor;
    LogStream stream;
    long tail;

    ArchiveFixture() {
        world.config = world.config.withArchive(ArchiveConfig.DEFAULT.withStores(store));
        namespace = world.process("a");
    }

    void create(StreamConfig config) {
        create(config, StreamFeature.supported());
    }

    /** Creates the stream in an upgraded namespace, in which the newest closed segment stays on the bookies. */
    void createWithoutFullEviction(StreamConfig config) {
        create(
                config,
                StreamFeature.supported().stream()
                        .filter(feature -> feature != StreamFeature.FULL_EVICTION.stored())
                        .toList());
    }

    private void create(StreamConfig config, List<Feature> features) {
        world.await(new NamespaceFeatures(operator.metaStore(), world.layout(), loop).enable(features));
        world.await(
                new ArchiveSetup(operator.metaStore(), world.layout(), world.config.archive(), operator.entropy(), loop)
                        .init(LOCATION));
        stream = world.await(namespace.create("s", config));
        janitor = world.janitor();
    }

    /** Appends closed segments of three records, which have the keys 0, 1 and 2. */
    void segments(int count) {
        for (int i = 0; i < count; i++) {
            segment(3, 1);
        }
    }

    void segment(int records, int valueBytes) {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int i = 0; i < records; i++) {
            append(writer, i, valueBytes);
        }
        world.await(writer.close());
    }

    void append(StreamWriter writer, int key, int valueBytes) {
        world.await(writer.append(LogRecord.of(new byte[valueBytes])
                .withKey(new byte[] {(byte) key})
                .withTxid(10 * tail)
                .withEventTime(10 * tail)));
        tail++;
    }

    void run(int rounds) {
        world.sim.runFor(ROUND.multipliedBy(rounds));
    }

    void setPolicy(ArchivePolicy policy) {
        world.await(stream.configure(config -> config.withArchive(policy)));
    }

    StreamInfo info() {
        return world.await(stream.describe());
    }

    ArchiveStatus status() {
        return info().archive();
    }

    StreamMetadata metadata() {
        return world.await(new StreamNodes(operator.metaStore(), world.layout()).readLinearizable(stream.id(), loop))
                .value();
    }

    /** Returns the key of an object of the segment with the given index. */
    String key(int segment, String object) {
        return ArchiveFormat.copyPrefix(
                        stream.id(), metadata().segments().get(segment).copy())
                + object;
    }

    long copyCount() {
        return store.keys(ArchiveFormat.STREAMS).stream()
                .filter(key -> key.endsWith("/0"))
                .count();
    }

    List<Long> ledgers() {
        return world.await(world.ledgers.client(operator.loops("ledgers", 1)).list()).stream()
                .map(LedgerId::value)
                .toList();
    }

    StreamReader reader(ReaderOptions options) {
        return world.await(stream.openReader(StartPosition.head(), options));
    }

    /** Reads to the tail, and closes the reader unless it fails. */
    List<Long> offsets(StreamReader reader) {
        List<Long> offsets = new ArrayList<>();
        while (reader.offset() < tail) {
            long before = reader.offset();
            for (ReadRecord record : world.await(reader.next(100, 1 << 20, ROUND.multipliedBy(5)))) {
                assertThat(record.txid()).isEqualTo(10 * record.offset());
                offsets.add(record.offset());
            }
            assertThat(reader.offset()).isGreaterThan(before);
        }
        reader.close();
        return offsets;
    }

    List<Long> offsetsFrom(long first) {
        return LongStream.range(first, tail).boxed().toList();
    }

    void assertAllReadable() {
        assertThat(offsets(reader(HOLES))).isEqualTo(offsetsFrom(info().head()));
    }
}
