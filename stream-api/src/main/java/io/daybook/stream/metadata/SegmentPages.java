package io.daybook.stream.metadata;

import io.daybook.base.error.Check;
import io.daybook.stream.metadata.proto.PageReference;
import io.daybook.stream.metadata.proto.SegmentDescriptor;
import io.daybook.stream.metadata.proto.SegmentPage;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Pure functions that split a stream's segment list into pages and join it again. The stream's node lists only the
 * newest segments. Older ones move to pages, which are immutable and can therefore be cached. Only the metadata store
 * sees pages; {@link StreamMetadata} always has the complete list.
 */
final class SegmentPages {
    /**
     * The result of a split: the content of the stream's node, the new pages by number, and the numbers of the pages to
     * delete.
     */
    record Split(StreamRecord streamRecord, Map<Integer, SegmentPage> created, List<Integer> removed) {}

    private SegmentPages() {}

    /** Returns {@code streamRecord} with the segments of its {@code pages} inserted before its own. */
    static StreamRecord join(StreamRecord streamRecord, List<SegmentPage> pages) {
        if (pages.isEmpty()) {
            return streamRecord;
        }
        StreamRecord.Builder joined = streamRecord.toBuilder().clearSegments();
        for (int i = 0; i < pages.size(); i++) {
            PageReference page = streamRecord.getPages(i);
            List<SegmentDescriptor> pageSegments = pages.get(i).getSegmentsList();
            Check.argument(
                    page.getCount() == pageSegments.size()
                            && page.getSkip() >= 0
                            && page.getSkip() < pageSegments.size(),
                    "page %s has %s segments, but its reference skips %s of %s",
                    page.getN(),
                    pageSegments.size(),
                    page.getSkip(),
                    page.getCount());
            joined.addAllSegments(pageSegments.subList(page.getSkip(), pageSegments.size()));
        }
        return joined.addAllSegments(streamRecord.getSegmentsList()).build();
    }

    /**
     * Splits a complete segment list; the inverse of {@link #join}. An existing page is kept if its remaining segments
     * are unchanged, and is replaced otherwise.
     *
     * @param before the stored metadata, with its page references and its complete segment list
     * @param next the new metadata, with its complete segment list
     * @param segmentsMax how many segments the stream's node lists before the older half moves to a page
     */
    static Split split(StreamRecord before, StreamRecord next, int segmentsMax) {
        List<SegmentDescriptor> all = next.getSegmentsList();
        StreamRecord.Builder streamRecord = next.toBuilder().clearSegments().clearPages();
        Map<Integer, SegmentPage> created = new TreeMap<>();
        List<Integer> removed = new ArrayList<>();
        int pageEnd = 0;
        int from = 0;
        for (PageReference page : before.getPagesList()) {
            int pageStart = pageEnd;
            pageEnd += page.getCount() - page.getSkip();
            List<SegmentDescriptor> pageSegments = before.getSegmentsList().subList(pageStart, pageEnd);
            int to = from;
            while (to < all.size()
                    && all.get(to).getSeq() <= pageSegments.getLast().getSeq()) {
                to++;
            }
            List<SegmentDescriptor> remaining = all.subList(from, to);
            from = to;
            if (!remaining.isEmpty()
                    && remaining.equals(
                            pageSegments.subList(pageSegments.size() - remaining.size(), pageSegments.size()))) {
                streamRecord.addPages(page.toBuilder().setSkip(page.getCount() - remaining.size()));
                continue;
            }
            removed.add(page.getN());
            if (!remaining.isEmpty()) {
                addPage(remaining, streamRecord, created);
            }
        }
        while (all.size() - from > segmentsMax) {
            addPage(all.subList(from, from + segmentsMax / 2), streamRecord, created);
            from += segmentsMax / 2;
        }
        streamRecord.setFormat(StreamRecordFormats.required(streamRecord));
        return new Split(
                streamRecord.addAllSegments(all.subList(from, all.size())).build(), created, removed);
    }

    private static void addPage(
            List<SegmentDescriptor> segments, StreamRecord.Builder streamRecord, Map<Integer, SegmentPage> created) {
        int n = streamRecord.getLastPage() + 1;
        SegmentDescriptor last = segments.getLast();
        streamRecord
                .setLastPage(n)
                .addPages(PageReference.newBuilder()
                        .setN(n)
                        .setFirstOffset(segments.get(0).getStartOffset())
                        .setEndOffset(last.getEndOffset())
                        .setMaxTimestamp(last.getMaxTimestamp())
                        .setMaxTxid(last.getMaxTxid())
                        .setMaxEventTime(last.getMaxEventTime())
                        .setCount(segments.size())
                        .setBytes(segments.stream()
                                .mapToLong(SegmentDescriptor::getBytes)
                                .sum()));
        created.put(n, SegmentPage.newBuilder().addAllSegments(segments).build());
    }
}
