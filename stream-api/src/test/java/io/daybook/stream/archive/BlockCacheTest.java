package io.daybook.stream.archive;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.sim.SimLoop;
import io.daybook.sim.SimWorld;
import io.daybook.stream.metadata.proto.ArchiveBlock;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class BlockCacheTest {
    private static final int BLOCK_BYTES = 100_000;
    private static final int BUDGET_BLOCKS = 8;
    private static final int READERS = 50;

    private final SimWorld world = new SimWorld(1);
    private final SimLoop loop = world.node("client").loop("archive");
    private final ArchiveIndex index = index();
    private final BlockCache cache = new BlockCache(
            (long) BUDGET_BLOCKS * BLOCK_BYTES,
            (stream, copy) -> loop.completed(index),
            range -> loop.completed(new byte[range.length()]),
            new Metrics(),
            loop);

    private static ArchiveIndex index() {
        ArchiveIndex.Builder index = ArchiveIndex.newBuilder().setCopy("copy");
        for (int block = 0; block < 2 * READERS; block++) {
            index.addBlocks(ArchiveBlock.newBuilder().setObject(block).setLength(BLOCK_BYTES));
        }
        return index.build();
    }

    @Test
    void downloadsWaitUntilBusyReadersHaveTakenTheirBlocks() {
        List<BlockCache.Loan> untaken = new ArrayList<>();
        List<Promise<Void>> reads = new ArrayList<>();
        loop.enter(() -> {
            for (int reader = 0; reader < READERS; reader++) {
                // No block follows another, so none is read ahead.
                reads.add(cache.block(index, 2 * reader).thenAccept(content -> {
                    BlockCache.Loan loan = cache.newLoan();
                    loan.lend(content);
                    untaken.add(loan);
                }));
            }
        });

        while (!reads.stream().allMatch(Promise::isDone)) {
            world.runUntilIdle();
            assertThat(untaken).hasSizeBetween(1, BUDGET_BLOCKS);
            untaken.forEach(BlockCache.Loan::close);
            untaken.clear();
        }
        assertThat(reads).allSatisfy(read -> assertThat(read).isCompleted());
    }

    @Test
    void aBlockForManyReadersCountsOnce() {
        List<Promise<byte[]>> reads = new ArrayList<>();
        loop.enter(() -> reads.add(cache.block(index, 0)));
        byte[] shared = world.await(reads.get(0));
        for (int reader = 0; reader < READERS; reader++) {
            cache.newLoan().lend(shared);
        }

        loop.enter(() -> reads.add(cache.block(index, 2)));
        world.runUntilIdle();

        assertThat(reads.get(1)).isCompleted();
    }

    @Test
    void aSharedBlockCountsUntilItsLastLoanEnds() {
        byte[] shared = new byte[BUDGET_BLOCKS * BLOCK_BYTES];
        BlockCache.Loan first = cache.newLoan();
        BlockCache.Loan last = cache.newLoan();
        first.lend(shared);
        last.lend(shared);
        List<Promise<byte[]>> reads = new ArrayList<>();
        loop.enter(() -> reads.add(cache.block(index, 0)));

        first.close();
        first.close();
        world.runUntilIdle();
        assertThat(reads.get(0)).isNotDone();

        last.close();
        world.runUntilIdle();
        assertThat(reads.get(0)).isCompleted();
    }
}
