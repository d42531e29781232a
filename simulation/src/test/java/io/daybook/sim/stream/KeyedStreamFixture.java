package io.daybook.sim.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.sim.SimNode;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.StreamFeature;
import java.time.Duration;

/** A simulated namespace with one stream of keyed records. */
abstract class KeyedStreamFixture {
    static final Duration ROUND = Duration.ofMinutes(1);
    static final ReaderOptions HOLES = ReaderOptions.skipping(Gap.Reason.REMOVED);

    final StreamWorld world = new StreamWorld(5);
    final Namespace namespace = world.process("a");
    LogStream stream;

    void create(StreamConfig config) {
        SimNode node = world.sim.node("operator");
        world.await(new NamespaceFeatures(node.metaStore(), world.layout(), node.loop("tool"))
                .enable(StreamFeature.supported()));
        stream = world.await(namespace.create("s", config));
    }

    /** Returns a value for a key, or a tombstone if the key starts with a minus sign. */
    static LogRecord record(String key) {
        return key.startsWith("-")
                ? LogRecord.tombstone(key.substring(1).getBytes(UTF_8))
                : LogRecord.of("").withKey(key.getBytes(UTF_8));
    }

    StreamWriter writer() {
        return world.await(namespace.openWriter("s"));
    }

    void segment(String... keys) {
        StreamWriter writer = writer();
        for (String key : keys) {
            world.await(writer.append(record(key)));
        }
        world.await(writer.close());
    }

    void startJanitor() {
        world.janitor();
        world.sim.runFor(ROUND);
    }

    StreamInfo info() {
        return world.await(stream.describe());
    }
}
