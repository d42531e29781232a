package io.daybook.stream.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.StreamMetadataFormat.Written;
import io.daybook.stream.metadata.proto.AllowedWriters;
import io.daybook.stream.metadata.proto.PageReference;
import io.daybook.stream.metadata.proto.SegmentPage;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.record.TailState;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class StreamMetadataFormatTest {
    private static final StreamOwner SELF = new StreamOwner("ab".repeat(16), "here", 5);
    private static final OwnerMutations OWNER = new OwnerMutations(SELF, 1, 100, 10);
    private static final StreamMetadata NEW_STREAM =
            StreamMetadata.created(new StreamId(77), "orders", StreamConfig.DEFAULT.withInitialOffset(9), 1_000);

    @Test
    void readsBackEveryStateOfAStream() {
        StreamMetadata owned = OWNER.claim().apply(NEW_STREAM);
        StreamMetadata open = OWNER.openSegment(1, new LedgerId(50), 9, 1_001).apply(owned);
        StreamMetadata next = OWNER.addNext(2, new LedgerId(51), 1_002).apply(open);
        SegmentEnding ending = new SegmentEnding(1, 9, 20, 4, 400, 1_001, 1_003, 1_003, false);
        StreamMetadata rolled = OWNER.completeRoll(ending, 2, new TailState(20, 1_003, 1_003, 0), 1_004)
                .apply(next);
        StreamMetadata released =
                OWNER.release(null, rolled.tail(), true, 1_005).apply(rolled);

        for (StreamMetadata metadata : List.of(NEW_STREAM, owned, open, next, rolled, released, released.deleting())) {
            StreamMetadata read = roundTrip(metadata);
            assertThat(read.with(draft -> draft.stored = metadata.stored())).isEqualTo(metadata);
            assertThat(Leadership.hasDirectLeader(read, 1)).isEqualTo(metadata.epoch() == 1);
        }
        assertThat(rolled.segments()).extracting(SegmentInfo::startOffset).containsExactly(9L, 20L);
    }

    @Test
    void preservesUnknownFields() throws Exception {
        UnknownFieldSet later = UnknownFieldSet.newBuilder()
                .addField(
                        900,
                        UnknownFieldSet.Field.newBuilder()
                                .addLengthDelimited(ByteString.copyFromUtf8("later"))
                                .build())
                .build();
        StreamMetadata open = OWNER.openSegment(1, new LedgerId(50), 9, 1_001)
                .apply(OWNER.claim().apply(NEW_STREAM));
        StreamRecord.Builder stored = StreamRecord.parseFrom(StreamMetadataFormat.encode(open)).toBuilder();
        stored.setUnknownFields(later);
        stored.getConfigBuilder().setUnknownFields(later).setRequireFence(true);
        stored.getSegmentsBuilder(0).setUnknownFields(later);
        stored.getOwnerBuilder().setUnknownFields(later);

        StreamMetadata read = StreamMetadataFormat.decode(stored.build().toByteArray());
        StreamMetadata changed = OWNER.addNext(2, new LedgerId(51), 1_002).apply(read);
        StreamRecord written = StreamRecord.parseFrom(StreamMetadataFormat.encode(changed));

        assertThat(written.getUnknownFields()).isEqualTo(later);
        assertThat(written.getConfig().getUnknownFields()).isEqualTo(later);
        assertThat(written.getConfig().getRequireFence()).isTrue();
        assertThat(written.getSegments(0).getUnknownFields()).isEqualTo(later);
        assertThat(written.getOwner().getUnknownFields()).isEqualTo(later);
        assertThat(written.getSegmentsCount()).isEqualTo(2);
    }

    @Test
    void treatsStreamRestrictedToOtherWritersAsNotWritable() {
        StreamRecord.Builder stored;
        try {
            stored = StreamRecord.parseFrom(StreamMetadataFormat.encode(NEW_STREAM)).toBuilder();
        } catch (com.google.protobuf.InvalidProtocolBufferException impossible) {
            throw new AssertionError(impossible);
        }
        stored.getConfigBuilder().setWriters(AllowedWriters.PROXY_ONLY);

        assertThat(StreamMetadataFormat.writable(
                        StreamMetadataFormat.decode(stored.build().toByteArray())))
                .isFalse();
        assertThat(StreamMetadataFormat.writable(NEW_STREAM)).isTrue();
    }

    @Test
    void usesFormat3OnlyWithEventTimesAndKeepsTheLargestEventTime() {
        assertThat(StreamMetadataFormat.parse(StreamMetadataFormat.encode(NEW_STREAM))
                        .getFormat())
                .isEqualTo(1);
        Map<Integer, byte[]> nodes = new TreeMap<>();
        StreamMetadata created = StreamMetadata.created(
                NEW_STREAM.id(), "orders", NEW_STREAM.config().withEventTimes(true), 1);
        assertThat(store(created, nodes).stored().getFormat()).isEqualTo(3);

        StreamMetadata metadata =
                OWNER.openSegment(1, new LedgerId(1), 9, 1).apply(OWNER.claim().apply(created));
        for (int seq = 2; seq <= 5; seq++) {
            SegmentEnding ending =
                    new SegmentEnding(seq - 1, 7 + seq, 8 + seq, 4, 400, 1, 3, 3, false, 0, 0, 100L * seq);
            TailState tail = new TailState(8 + seq, 3, 3, 0, 100L * seq);
            metadata = store(
                    OWNER.replaceSegment(ending, seq, new LedgerId(seq), tail, 4)
                            .apply(metadata),
                    nodes);
        }

        assertThat(metadata.stored().getFormat()).isEqualTo(3);
        assertThat(metadata.config().eventTimes()).isTrue();
        assertThat(metadata.segments())
                .extracting(SegmentInfo::maxEventTime)
                .containsExactly(200L, 300L, 400L, 500L, 0L);
        assertThat(metadata.stored().getPages(0).getMaxEventTime()).isEqualTo(300);
        assertThat(metadata.tail().maxEventTime()).isEqualTo(500);
    }

    @Test
    void rejectsALaterFormatAndInvalidData() {
        byte[] later =
                StreamRecord.newBuilder().setFormat(5).setStreamId(1).build().toByteArray();

        assertThatThrownBy(() -> StreamMetadataFormat.decode(later)).isInstanceOf(StreamException.Unsupported.class);
        byte[] laterFeature = StreamRecord.newBuilder()
                .setFormat(4)
                .setStreamId(1)
                .addFeaturesValue(99)
                .build()
                .toByteArray();
        assertThatThrownBy(() -> StreamMetadataFormat.decode(laterFeature))
                .isInstanceOf(StreamException.Unsupported.class);
        assertThatThrownBy(() -> StreamMetadataFormat.decode(new byte[] {(byte) 0xFF, 1, 2}))
                .isInstanceOf(StreamException.Corrupt.class);
        assertThatThrownBy(() -> StreamMetadataFormat.decode(new byte[0])).isInstanceOf(StreamException.Corrupt.class);
    }

    @Test
    void rejectsMetadataAboveTheSizeLimit() {
        String name = "n".repeat(StreamMetadataFormat.RECORD_BYTES_MAX);
        StreamMetadata large =
                StreamMetadata.created(NEW_STREAM.id(), name, NEW_STREAM.config(), NEW_STREAM.createdMillis());

        assertThatThrownBy(() -> StreamMetadataFormat.encode(large)).isInstanceOf(StreamException.LimitExceeded.class);
    }

    /** Writes metadata and reads it back. {@code nodes} holds the pages, as the metadata store would. */
    private static StreamMetadata store(StreamMetadata metadata, Map<Integer, byte[]> nodes) {
        Written written = StreamMetadataFormat.write(metadata, 4);
        nodes.putAll(written.createdPages());
        nodes.keySet().removeAll(written.removedPages());
        List<Integer> numbers = StreamMetadataFormat.pages(written.record());
        assertThat(numbers)
                .as("exactly the pages that the metadata lists exist")
                .containsExactlyInAnyOrderElementsOf(nodes.keySet());
        StreamMetadata read = StreamMetadataFormat.decode(
                written.record(),
                numbers.stream()
                        .map(n -> StreamMetadataFormat.page(nodes.get(n)))
                        .toList());
        assertThat(read).isEqualTo(written.metadata());
        assertThat(read.segments()).isEqualTo(metadata.segments());
        return read;
    }

    @Test
    void movesOldSegmentsToImmutablePages() {
        Map<Integer, byte[]> nodes = new TreeMap<>();
        StreamMetadata metadata =
                OWNER.openSegment(1, new LedgerId(1), 9, 1).apply(OWNER.claim().apply(NEW_STREAM));
        for (int seq = 2; seq <= 20; seq++) {
            SegmentEnding ending = new SegmentEnding(seq - 1, 7 + seq, 8 + seq, 4, 400, 1, 3, 3, false);
            metadata = store(
                    OWNER.replaceSegment(ending, seq, new LedgerId(seq), new TailState(8 + seq, 3, 3, 0), 4)
                            .apply(metadata),
                    nodes);
        }
        assertThat(metadata.segments()).hasSize(20);
        assertThat(nodes).hasSizeGreaterThanOrEqualTo(8);
        Map<Integer, byte[]> before = new TreeMap<>(nodes);

        UpkeepMutations upkeep = new UpkeepMutations(1, 1);
        // Removes only the first segment of a page.
        metadata = store(upkeep.truncate(9 + 7, 5).apply(metadata), nodes);
        assertThat(metadata.segments().get(0).seq()).isEqualTo(8);
        assertThat(before).containsAllEntriesOf(nodes);

        int left = nodes.size();
        metadata = store(UpkeepMutations.forceClose(10, 6).apply(metadata), nodes);
        assertThat(metadata.segment(10).state()).isEqualTo(SegmentInfo.State.LOST);
        assertThat(nodes).hasSize(left);
        metadata = store(upkeep.truncate(100, 7).apply(metadata), nodes);
        assertThat(metadata.segments()).hasSize(2);
        assertThat(nodes).isEmpty();
    }

    /** Reads golden bytes of format 2: six segments, of which each of the first three has its own page. */
    @Test
    void readsStoredMetadataOfFormat2() throws IOException {
        StreamMetadata read = StreamMetadataFormat.decode(
                stored("record"),
                List.of(
                        StreamMetadataFormat.page(stored("p1")),
                        StreamMetadataFormat.page(stored("p2")),
                        StreamMetadataFormat.page(stored("p3"))));

        assertThat(StreamMetadataFormat.pages(stored("record"))).containsExactly(1, 2, 3);
        assertThat(read.name()).isEqualTo("orders");
        assertThat(read.segments()).extracting(SegmentInfo::startOffset).containsExactly(9L, 10L, 11L, 12L, 13L, 14L);
        assertThat(StreamMetadataFormat.write(read, 256).record()).isEqualTo(stored("record"));
    }

    private static byte[] stored(String file) throws IOException {
        try (InputStream in = StreamMetadataFormatTest.class.getResourceAsStream("format-2/" + file)) {
            return in.readAllBytes();
        }
    }

    @Test
    void rejectsMetadataWithoutItsPages() {
        StreamRecord stored = StreamRecord.newBuilder()
                .setStreamId(1)
                .addPages(PageReference.newBuilder().setN(1).setCount(2))
                .build();

        assertThatThrownBy(() -> StreamMetadataFormat.decode(stored.toByteArray()))
                .isInstanceOf(StreamException.Corrupt.class);
        assertThatThrownBy(() ->
                        StreamMetadataFormat.decode(stored.toByteArray(), List.of(SegmentPage.getDefaultInstance())))
                .isInstanceOf(StreamException.Corrupt.class);
    }

    @Test
    void dropsEmptySegmentUnlessItIsTheOnlyOne() {
        StreamMetadata open = OWNER.openSegment(1, new LedgerId(50), 9, 1_001)
                .apply(OWNER.claim().apply(NEW_STREAM));
        SegmentEnding empty = new SegmentEnding(1, 9, 9, 0, 100, 0, 0, 0, true);

        StreamMetadata kept = OWNER.finishRecovery(List.of(empty), TailState.initial(9), -1, 1_002)
                .apply(open);
        StreamMetadata replaced = OWNER.replaceSegment(empty, 2, new LedgerId(51), TailState.initial(9), 1_002)
                .apply(open);

        assertThat(kept.segments())
                .singleElement()
                .satisfies(s -> assertThat(s.endOffset()).isEqualTo(9));
        assertThat(kept.garbage()).isEmpty();
        assertThat(replaced.segments())
                .singleElement()
                .satisfies(s -> assertThat(s.seq()).isEqualTo(2));
        assertThat(replaced.garbage()).containsExactly(new GarbageLedger(new LedgerId(50), 1_102, false));
    }

    @Test
    void rejectsChangesByEarlierOwner() {
        StreamMetadata mine = OWNER.claim().apply(NEW_STREAM);
        OwnerMutations later = new OwnerMutations(new StreamOwner("cd".repeat(16), "there", 6), 2, 100, 10);
        StreamMetadata theirs = later.claim().apply(mine);

        assertThat(OWNER.addNext(1, new LedgerId(1), 0).refusal(theirs))
                .isInstanceOfSatisfying(
                        StreamException.OwnershipLost.class,
                        e -> assertThat(e.owner().address()).isEqualTo("there"));
        assertThat(OWNER.claim().refusal(theirs)).isInstanceOf(StreamException.OwnershipLost.class);
        assertThat(OWNER.addNext(1, new LedgerId(1), 0).refusal(mine.deleting()))
                .isInstanceOf(StreamException.Deleted.class);
    }

    @Test
    void acceptsChangesOnlyFromTheStoredClaimOfAProcess() {
        StreamOwner other = new StreamOwner(SELF.instanceId(), SELF.address(), SELF.sinceMillis() + 1);
        StreamMetadata theirs = new OwnerMutations(other, 1, 100, 10).claim().apply(NEW_STREAM);

        assertThat(OWNER.ownerRefusal(theirs)).isInstanceOf(StreamException.OwnershipLost.class);
        assertThat(OWNER.ownerRefusal(OWNER.claim().apply(NEW_STREAM))).isNull();
    }

    private static StreamMetadata roundTrip(StreamMetadata metadata) {
        return StreamMetadataFormat.decode(StreamMetadataFormat.encode(metadata));
    }
}
