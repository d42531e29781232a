package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Namespace;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.StreamMetadata;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests the rules of a stream's metadata on which its next owner relies. */
class OwnerSuccessionTest {

    /** SI13: both processes have read epoch 0, and the second one retries its claim after a version conflict. */
    @Test
    void rejectsSecondClaimOfAnEpoch() {
        StreamMetadata unowned = StreamMetadata.created(new StreamId(1), "s", StreamConfig.DEFAULT, 1_000);
        OwnerMutations first = new OwnerMutations(new StreamOwner("aa".repeat(16), "first", 5), 1, 100, 10);
        OwnerMutations second = new OwnerMutations(new StreamOwner("bb".repeat(16), "second", 5), 1, 100, 10);

        assertThat(second.claim().refusal(unowned)).isNull();
        assertThat(second.claim().refusal(first.claim().apply(unowned)))
                .isInstanceOf(StreamException.OwnershipLost.class);
    }

    /** SI8: the next owner loads the producers from that segment if the open one turns out to be empty. */
    @Test
    void truncationKeepsTheLastClosedSegment() {
        StreamWorld world = new StreamWorld(1);
        Namespace namespace = world.process("owner");
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int segment = 0; segment < 2; segment++) {
            world.await(writer.append(LogRecord.of("x")));
            world.await(writer.roll());
        }
        world.sim.runFor(Duration.ofSeconds(1));

        world.await(namespace.truncate("s", StartPosition.offset(2)));

        assertThat(world.await(namespace.describe("s")).segments())
                .filteredOn(segment -> segment.state().equals("CLOSED"))
                .extracting(StreamInfo.Segment::endOffset)
                .containsExactly(2L);
    }
}
