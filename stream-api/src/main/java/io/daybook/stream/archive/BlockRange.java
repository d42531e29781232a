package io.daybook.stream.archive;

import io.daybook.stream.metadata.proto.ArchiveIndex;
import java.util.function.IntPredicate;

/** Adjacent blocks of one object, which one request reads: those from {@code first} up to {@code end}, exclusive. */
record BlockRange(ArchiveIndex index, int first, int end) {
    /**
     * Returns the longest range of at most {@code bytesMax}. It has at least one block, and then only {@code wanted}
     * ones.
     */
    static BlockRange from(ArchiveIndex index, int first, long bytesMax, IntPredicate wanted) {
        int end = first + 1;
        while (end < index.getBlocksCount()
                && index.getBlocks(end).getObject() == index.getBlocks(first).getObject()
                && new BlockRange(index, first, end + 1).length() <= bytesMax
                && wanted.test(end)) {
            end++;
        }
        return new BlockRange(index, first, end);
    }

    String key() {
        return ArchiveFormat.dataKey(index, index.getBlocks(first).getObject());
    }

    int position() {
        return index.getBlocks(first).getPosition();
    }

    int length() {
        return positionOf(end - 1) + index.getBlocks(end - 1).getLength();
    }

    /** Returns where a block starts within this range. */
    int positionOf(int block) {
        return index.getBlocks(block).getPosition() - position();
    }

    /** Returns {@code content}, or throws Corrupt. */
    byte[] checked(byte[] content) {
        for (int block = first; block < end; block++) {
            ArchiveFormat.checkBlock(key(), content, positionOf(block), index.getBlocks(block));
        }
        return content;
    }
}
