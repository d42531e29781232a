package io.daybook.namespace.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.writer.WriterConfig;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class ArchivePlanTest {
    /** The pending copy may be committed after the info has been written. */
    @Test
    void theInfoListsThePendingCopyOnlyAfterATakeover() {
        StreamMetadata stream = StreamFeature.ARCHIVE.addedTo(
                StreamMetadata.created(new StreamId(1), "s", StreamConfig.DEFAULT.withArchive(ArchivePolicy.ON), 0));
        ArchivePlan plan = new ArchivePlan(
                ArchiveMutations.beginCopy("pending").apply(stream),
                new TreeMap<>(),
                JanitorConfig.of(WriterConfig.DEFAULT),
                true,
                0);

        assertThat(plan.info("1-a").getReplacementsList()).isEmpty();
        assertThat(plan.info("2-b").getReplacementsList()).containsExactly("pending");
    }
}
