package io.daybook.namespace.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.archive.ArchiveCatalog.Copy;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.proto.ArchiveStreamInfo;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.SegmentState;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/**
 * The choice among the copies of three generations. Segment n has only the offset n - 1, and the original copy of
 * segment 1 is missing.
 */
final class ArchiveCatalogTest {
    private static final String CURRENT = "3-c";

    private final Copy second = copy("second", "2-b", segment(2, 2));
    private final Copy third = copy("third", "2-b", segment(3, 2));

    @Test
    void fillsAGapWithAForeignRewrite() {
        assertThat(chosen(rewrite(1), second, third)).containsExactly("rewrite", "third");
    }

    @Test
    void replacesAnIncompleteCopyWithAForeignRewrite() {
        Copy incomplete = new Copy(copy("first", "1-a", segment(1, 1)).segment(), "1-a", false, 0, false, 0);

        assertThat(chosen(rewrite(1), incomplete, second, third)).containsExactly("rewrite", "third");
    }

    @Test
    void keepsAGapIfTheEpochOfAForeignRewriteWouldHideLaterCopies() {
        assertThat(chosen(rewrite(5), second, third)).containsExactly("gap", "second", "third");
    }

    @Test
    void keepsAGapIfAForeignRewriteWouldOpenAnother() {
        Copy fourth = copy("fourth", CURRENT, segment(4, 6));

        assertThat(chosen(rewrite(5), second, third, fourth)).containsExactly("gap", "second", "third", "fourth");
    }

    @Test
    void keepsACopyThatFollowsAGapInsteadOfAnotherForeignOne() {
        Copy compacted = copy("compacted", "1-a", segment(3, 5).setVersion(2));

        assertThat(chosen(rewrite(5), compacted, second, third)).containsExactly("gap", "second", "third");
    }

    @Test
    void keepsAGapIfAForeignRewriteOverlapsACopyOfTheCurrentGeneration() {
        Copy own = copy("own", CURRENT, segment(2, 2));

        assertThat(chosen(rewrite(1), own, third)).containsExactly("gap", "own", "third");
    }

    private static List<String> chosen(Copy... copies) {
        StreamMetadata stream =
                StreamFeature.ARCHIVE.addedTo(StreamMetadata.created(new StreamId(1), "s", StreamConfig.DEFAULT, 0));
        ArchiveStreamInfo info = ArchiveStreamInfo.newBuilder()
                .setStream(ArchiveState.summary(StreamMetadataFormat.decode(StreamMetadataFormat.encode(stream))))
                .setGeneration(CURRENT)
                .build();
        return ArchiveCatalog.metadata(info, List.of(copies)).segments().stream()
                .map(segment -> Objects.requireNonNullElse(segment.copy(), "gap"))
                .toList();
    }

    /** Returns the first generation's merge of segments 1 and 2. */
    private static Copy rewrite(long epoch) {
        return copy(
                "rewrite",
                "1-a",
                segment(2, epoch).setVersion(1).setFirstSeq(1).setFirstEpoch(1).setStartOffset(0));
    }

    private static SegmentDescriptor.Builder segment(long seq, long epoch) {
        return SegmentDescriptor.newBuilder()
                .setSeq(seq)
                .setLedgerId(seq)
                .setEpoch(epoch)
                .setState(SegmentState.SEGMENT_CLOSED)
                .setStartOffset(seq - 1)
                .setEndOffset(seq)
                .setLastEntry(1);
    }

    private static Copy copy(String name, String generation, SegmentDescriptor.Builder segment) {
        return new Copy(
                StreamMetadataFormat.segment(segment.build()).storedIn(name, true),
                generation,
                generation.equals(CURRENT),
                0,
                true,
                0);
    }
}
