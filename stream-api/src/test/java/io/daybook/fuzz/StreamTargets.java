package io.daybook.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.ledger.LedgerId;
import io.daybook.stream.PositionToken;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.OwnerMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataFormat;
import io.daybook.stream.metadata.StreamMetadataFormat.Written;
import io.daybook.stream.metadata.proto.PageReference;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.SegmentPage;
import io.daybook.stream.metadata.proto.SegmentState;
import io.daybook.stream.metadata.proto.StreamRecord;
import io.daybook.stream.metadata.proto.StreamSettings;
import io.daybook.stream.metadata.proto.StreamState;
import io.daybook.stream.record.BatchTargets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** The fuzz targets for the decoders in this module. */
public final class StreamTargets implements Targets {

    @Override
    public List<Target> all() {
        List<Target> all = new ArrayList<>(BatchTargets.all());
        all.add(Target.of("stream-record", StreamTargets::record, StreamException.Corrupt.class, records())
                .orRefusedWith(StreamException.Unsupported.class));
        all.add(Target.of(
                "segment-page",
                StreamTargets::page,
                StreamException.Corrupt.class,
                List.of(SegmentPage.newBuilder()
                        .addSegments(SegmentDescriptor.newBuilder()
                                .setSeq(1)
                                .setLedgerId(50)
                                .setState(SegmentState.SEGMENT_CLOSED)
                                .setStartOffset(0)
                                .setEndOffset(7))
                        .build()
                        .toByteArray())));
        String token = new PositionToken(new StreamId(77), 1_000, 3, 200).toString();
        all.add(Target.of(
                "position-token",
                StreamTargets::token,
                IllegalArgumentException.class,
                List.of(token.getBytes(UTF_8))));
        return all;
    }

    /** Decodes the input as a page of segments that stream metadata refers to. */
    private static void page(byte[] input) {
        SegmentPage page = StreamMetadataFormat.page(input);
        StreamRecord record = StreamRecord.newBuilder()
                .setStreamId(77)
                .setState(StreamState.ACTIVE)
                .setConfig(StreamMetadataFormat.settings(StreamConfig.DEFAULT, StreamSettings.getDefaultInstance()))
                .addPages(PageReference.newBuilder().setN(1).setCount(page.getSegmentsCount()))
                .setLastPage(1)
                .build();
        StreamMetadata read = StreamMetadataFormat.decode(record.toByteArray(), List.of(page));
        Written written = StreamMetadataFormat.write(read, 1_000);
        List<SegmentPage> pages = new ArrayList<>();
        for (int n : StreamMetadataFormat.pages(written.record())) {
            byte[] created = written.createdPages().get(n);
            pages.add(created == null ? page : StreamMetadataFormat.page(created));
        }
        if (!read.segments()
                .equals(StreamMetadataFormat.decode(written.record(), pages).segments())) {
            throw new AssertionError("what was written is read otherwise");
        }
    }

    private static List<byte[]> records() {
        StreamMetadata created =
                StreamMetadata.created(new StreamId(77), "orders", StreamConfig.DEFAULT.withInitialOffset(9), 1_000);
        OwnerMutations owner = new OwnerMutations(new StreamOwner("ab".repeat(16), "here", 5), 1, 100, 10);
        StreamMetadata open = owner.openSegment(1, new LedgerId(50), 9, 1_001)
                .apply(owner.claim().apply(created));
        StreamMetadata next = owner.addNext(2, new LedgerId(51), 1_002).apply(open);
        return List.of(
                StreamMetadataFormat.encode(created),
                StreamMetadataFormat.encode(open),
                StreamMetadataFormat.encode(next));
    }

    private static void record(byte[] input) {
        StreamMetadata read = StreamMetadataFormat.decode(input);
        StreamMetadataFormat.writable(read);
        byte[] written = StreamMetadataFormat.encode(read);
        byte[] again = StreamMetadataFormat.encode(StreamMetadataFormat.decode(written));
        if (!Arrays.equals(written, again)) {
            throw new AssertionError("a stream's record changed from one write to the next");
        }
    }

    private static void token(byte[] input) {
        PositionToken read = PositionToken.parse(new String(input, UTF_8));
        if (!PositionToken.parse(read.toString()).equals(read)) {
            throw new AssertionError("position " + read + " came back as another");
        }
    }
}
