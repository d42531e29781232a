package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.proxy.owned.SharedTails;
import io.daybook.sim.SimNode;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Gap;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StoredBatch;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.record.RecordCursor;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Followers of a proxy that key compaction overtakes. */
class FollowerHolesTest {
    private static final Duration ROUND = Duration.ofMinutes(1);

    @Test
    void continuesWithoutRepetitionOnlyIfHolesAreAccepted() {
        StreamWorld world = new StreamWorld(3);
        Namespace namespace = world.process("a");
        SimNode node = world.sim.node("a");
        world.await(new NamespaceFeatures(node.metaStore(), world.layout(), node.loop("tool"))
                .enable(StreamFeature.supported()));
        LogStream stream = world.await(namespace.create("s"));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (byte key : new byte[] {0, 1, 1, 2}) {
            world.await(writer.append(LogRecord.of("").withKey(new byte[] {key})));
        }
        world.await(writer.close());
        SharedTails tails = new SharedTails(namespace, node.loop("proxy"));
        StreamReader strict = world.await(tails.open(stream, StartPosition.head(), ReaderOptions.DEFAULT));
        ReaderOptions stored = ReaderOptions.skipping(Gap.Reason.REMOVED).withStored(true);
        StreamReader follower = world.await(tails.open(stream, StartPosition.head(), stored));
        assertThat(world.await(follower.next(1, 1, ROUND)).endOffset(0)).isEqualTo(1);

        world.await(stream.configure(config -> config.withCompaction(CompactionPolicy.ON)));
        world.janitor();
        world.sim.runFor(ROUND);
        world.await(stream.requestCompaction());
        world.sim.runFor(ROUND);

        StoredBatch batch = world.await(follower.next(1, 1, ROUND)).batches().get(0);
        RecordCursor records = RecordCursor.of(batch);
        assertThat(batch.firstOffset()).isEqualTo(1);
        assertThat(records.next()).isTrue();
        assertThat(records.offset()).isEqualTo(2);
        assertThatThrownBy(() -> world.await(strict.next(1, 1, ROUND))).isInstanceOf(StreamException.Unsupported.class);
    }
}
