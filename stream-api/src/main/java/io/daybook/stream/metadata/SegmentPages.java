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
    record Split(StreamRecord record, Map<Integer, SegmentPage> made, List<Integer> removed) {}

    private SegmentPages() {}

    /** Returns {@code record} with the segments of its {@code pages} inserted before its own. */
    static StreamRecord join(StreamRecord record, List<SegmentPage> pages) {
        if (pages.isEmpty()) {
            return record;
        }
        StreamRecord.Builder whole = record.toBuilder().clearSegments();
        for (int i = 0; i < pages.size(); i++) {
            PageReference page = record.getPages(i);
            List<SegmentDescriptor> held = pages.get(i).getSegmentsList();
            Check.argument(
                    page.getCount() == held.size() && page.getSkip() >= 0 && page.getSkip() < held.size(),
                    "page %s has %s segments, but its reference skips %s of %s",
                    page.getN(),
                    held.size(),
                    page.getSkip(),
                    page.getCount());
            whole.addAllSegments(held.subList(page.getSkip(), held.size()));
        }
        return whole.addAllSegments(record.getSegmentsList()).build();
    }

    /**
     * Splits a complete segment list; the inverse of {@link #join}. An existing page is kept if its remaining segments
     * are unchanged, and is replaced otherwise.
     *
     * @param before the stored metadata, with its page references and its complete segment list
     * @param next the new metadata, with its complete segment list
     * @param segmentsMax how many segments the stream's node lists before the older half moves to a page
     */
    static Split split(StreamRecord before, StreamRecord next, int most) {
        List<SegmentDescriptor> all = next.getSegmentsList();
        StreamRecord.Builder record = next.toBuilder().clearSegments().clearPages();
        Map<Integer, SegmentPage> made = new TreeMap<>();
        List<Integer> removed = new ArrayList<>();
        int heldTo = 0;
        int from = 0;
        for (PageReference page : before.getPagesList()) {
            int heldFrom = heldTo;
            heldTo += page.getCount() - page.getSkip();
            List<SegmentDescriptor> held = before.getSegmentsList().subList(heldFrom, heldTo);
            int to = from;
            while (to < all.size()
                    && all.get(to).getSeq() <= held.get(held.size() - 1).getSeq()) {
                to++;
            }
            List<SegmentDescriptor> left = all.subList(from, to);
            from = to;
            if (!left.isEmpty() && left.equals(held.subList(held.size() - left.size(), held.size()))) {
                record.addPages(page.toBuilder().setSkip(page.getCount() - left.size()));
                continue;
            }
            removed.add(page.getN());
            if (!left.isEmpty()) {
                add(left, record, made);
            }
        }
        while (all.size() - from > most) {
            add(all.subList(from, from + most / 2), record, made);
            from += most / 2;
        }
        // Format 2 makes older releases reject the metadata, instead of silently missing the pages.
        record.setFormat(record.getPagesCount() == 0 ? 1 : 2);
        return new Split(record.addAllSegments(all.subList(from, all.size())).build(), made, removed);
    }

    private static void add(
            List<SegmentDescriptor> segments, StreamRecord.Builder record, Map<Integer, SegmentPage> made) {
        int n = record.getLastPage() + 1;
        SegmentDescriptor last = segments.get(segments.size() - 1);
        record.setLastPage(n)
                .addPages(PageReference.newBuilder()
                        .setN(n)
                        .setFirstOffset(segments.get(0).getStartOffset())
                        .setEndOffset(last.getEndOffset())
                        .setMaxTimestamp(last.getMaxTimestamp())
                        .setMaxTxid(last.getMaxTxid())
                        .setCount(segments.size())
                        .setBytes(segments.stream()
                                .mapToLong(SegmentDescriptor::getBytes)
                                .sum()));
        made.put(n, SegmentPage.newBuilder().addAllSegments(segments).build());
    }
}
