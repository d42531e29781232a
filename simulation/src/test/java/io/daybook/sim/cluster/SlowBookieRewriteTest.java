package io.daybook.sim.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.ledger.Replication;
import io.daybook.sim.SimWorld;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SlowBookieRewriteTest {
    private static final int RECORDS = 1_536;

    private final SimWorld world = new SimWorld(1);
    private final SimCluster cluster = new SimCluster(world);

    @Test
    void aPassKeepsPaceWithASlowBookieThatNoOtherCanReplace() {
        SimCluster.Client client = world.await(cluster.connect(cluster.newNode("application")));
        LogStream stream = world.await(client.namespace()
                .create("s", StreamConfig.DEFAULT.withCodec(Codec.NONE).withReplication(new Replication(5, 5, 3))));
        StreamWriter writer = world.await(client.namespace().openWriter("s"));
        for (int i = 0; i < RECORDS; i++) {
            LogRecord record = LogRecord.of(new byte[8 << 10]);
            world.await(writer.append(i < 64 ? record.withKey(new byte[1]) : record));
        }
        world.await(writer.close());
        cluster.limitFrames(DataSize.kibibytes(64));
        cluster.limitLag(DataSize.mebibytes(4));
        for (ClusterProxy proxy : cluster.proxies()) {
            proxy.node().kill();
            proxy.node().restart();
            world.network().latency(proxy.node().name(), "b1", Duration.ofSeconds(2));
        }

        world.await(client.namespace().configure("s", config -> config.withCompaction(CompactionPolicy.ON)));
        world.runFor(Duration.ofMinutes(5));

        assertThat(world.await(stream.describe()).compaction().failure()).isNull();
        assertThat(world.await(stream.describe()).compaction().cleanOffset()).isEqualTo(RECORDS);
    }

    /** A bookie refuses the entries of a ledger that is already closed when it first looks that ledger up. */
    @ParameterizedTest
    @CsvSource({"5, 3, b1", "3, 2, b1", "3, 2, b2", "3, 2, b3", "3, 2, b4", "3, 2, b5"})
    void aSmallReplacementStaysOpenUntilASlowBookieHasItsEntries(int writeQuorum, int ackQuorum, String slow) {
        SimCluster.Client client = world.await(cluster.connect(cluster.newNode("application")));
        LogStream stream = world.await(client.namespace()
                .create("s", StreamConfig.DEFAULT.withReplication(new Replication(5, writeQuorum, ackQuorum))));
        StreamWriter writer = world.await(client.namespace().openWriter("s"));
        for (int i = 0; i < 3; i++) {
            world.await(writer.append(LogRecord.of("value").withKey(new byte[1])));
        }
        world.await(writer.close());
        cluster.proxies().forEach(proxy -> world.network().latency(proxy.node().name(), slow, Duration.ofMillis(500)));

        world.await(client.namespace().configure("s", config -> config.withCompaction(CompactionPolicy.ON)));
        world.runFor(Duration.ofMinutes(1));

        assertThat(world.await(stream.describe()).compaction().failure()).isNull();
        assertThat(world.await(stream.describe()).compaction().cleanOffset()).isEqualTo(3);
    }
}
