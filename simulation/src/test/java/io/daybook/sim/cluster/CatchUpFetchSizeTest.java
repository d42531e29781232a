package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.metrics.Metrics;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.sim.SimWorld;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.reader.ReaderConfig;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the number of reads from the bookies with a read-ahead as small as a proxy's. */
class CatchUpFetchSizeTest {
    private static final int MEBIBYTES = 16;
    private static final int RECORDS = 32 * MEBIBYTES;

    @Test
    void fillsTheBufferWithOneFetch() {
        SimWorld world = new SimWorld(1);
        SimCluster cluster = new SimCluster(world, 2, true);
        NamespaceConfig config =
                cluster.namespaceConfig().withReader(ReaderConfig.DEFAULT.withReadAheadSize(DataSize.mebibytes(1)));
        Namespace namespace =
                world.await(cluster.connect(cluster.newNode("client"), config)).namespace();
        LogStream stream = world.await(namespace.create("backlog", StreamConfig.DEFAULT.withCodec(Codec.NONE)));
        StreamWriter writer = world.await(stream.openWriter(WriterOptions.DEFAULT));
        for (int i = 0; i < RECORDS; i++) {
            world.await(writer.append(LogRecord.of(new byte[32 << 10])));
        }
        world.await(writer.close());

        try (StreamReader reader = world.await(stream.openReader(StartPosition.offset(0)))) {
            while (reader.offset() < RECORDS) {
                world.await(reader.next(RECORDS, 1 << 20, Duration.ofMinutes(1)));
            }
        }

        long reads = namespace.metrics().series().stream()
                .filter(series -> series.name().equals("daybook.client.read.tries"))
                .mapToLong(Metrics.Series::value)
                .sum();
        assertThat(reads).isBetween(1L, 2L * MEBIBYTES);
    }
}
