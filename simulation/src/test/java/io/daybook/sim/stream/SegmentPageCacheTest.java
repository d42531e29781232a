package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.sim.SimMetadata;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the cache of segment pages in {@link StreamNodes}. */
final class SegmentPageCacheTest {
    private final StreamWorld world = new StreamWorld(7);
    private Namespace namespace;

    @BeforeEach
    void createStream() {
        world.config = world.config.withRecordSegmentsMax(4);
        namespace = world.process("a");
        world.await(namespace.create("s", StreamConfig.DEFAULT));
    }

    private void writeSegments(Namespace client, int recordsEach) {
        StreamWriter writer = world.await(client.openWriter("s"));
        for (int segment = 0; segment < 10; segment++) {
            for (int i = 0; i < recordsEach; i++) {
                world.await(writer.append(LogRecord.of("x")));
            }
            world.await(writer.roll());
        }
        world.await(writer.close());
    }

    private int readsToDescribe(Namespace client) {
        int before = world.metadataReads;
        world.await(client.describe("s"));
        return world.metadataReads - before;
    }

    @Test
    void readsEachPageOnce() {
        writeSegments(namespace, 1);
        Namespace reading = world.process("b");
        StreamId stream = world.await(namespace.open("s")).id();
        List<String> pages = world.sim.metadata().children(world.layout().stream(stream));

        int first = readsToDescribe(reading);
        int second = readsToDescribe(reading);

        assertThat(pages).isNotEmpty().hasSize(first - second);
    }

    @Test
    void ignoresPagesCachedBeforeRestore() {
        SimMetadata.Backup withoutSegments = world.sim.metadata().backup();
        writeSegments(namespace, 1);
        world.await(namespace.describe("s"));

        world.sim.metadata().restore(withoutSegments);
        world.sim.runFor(Duration.ofMinutes(1));
        Namespace other = world.process("b");
        writeSegments(other, 2);

        assertThat(world.await(namespace.describe("s")).segments())
                .isEqualTo(world.await(other.describe("s")).segments());
    }
}
