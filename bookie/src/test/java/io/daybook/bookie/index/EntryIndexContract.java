package io.daybook.bookie.index;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.entrylog.EntryIds;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.LedgerNote;
import io.daybook.suite.Soak;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tests that the index must pass with every implementation of its row store. */
abstract class EntryIndexContract {
    private EntryIndex index;

    abstract EntryIndex open();

    @BeforeEach
    void openIndex() {
        index = open();
    }

    @AfterEach
    void closeIndex() {
        index.close();
    }

    /** Returns the run that holds the current copy of an entry. */
    private @Nullable EntryRun found(long ledger, long entry) {
        ReadRange range = index.find(ledger, entry, entry, 0);
        return range == null ? null : range.runs().get(0);
    }

    static EntryRun run(long ledger, long file, long blockOffset, long... ids) {
        return new EntryRun(ledger, EntryIds.of(ids, ids.length), file, blockOffset, 1000, 40, 100 * ids.length);
    }

    static FileContents contents(long file, EntryRun... runs) {
        TreeMap<Long, LedgerNote> notes = new TreeMap<>();
        for (EntryRun run : runs) {
            notes.merge(
                    run.ledgerId(),
                    LedgerNote.empty(run.ledgerId()).withIds(run.ids().last(), -1),
                    LedgerNote::merge);
        }
        return new FileContents(file, true, List.copyOf(notes.values()), List.of(runs));
    }

    @Test
    void findsNothingWhereNothingWasPublished() {
        assertThat(found(7, 0)).isNull();
        assertThat(index.find(7, 0, Long.MAX_VALUE, 1000)).isNull();
        assertThat(index.entries(7)).isEmpty();
        assertThat(index.ledger(7)).isNull();
        assertThat(index.files()).isEmpty();
        assertThat(index.lastIncomplete()).isZero();
    }

    @Test
    void findsTheRunOfAnEntryAndNoneInItsGaps() {
        EntryRun run = run(7, 1, 0, 2, 4, 9);
        index.publish(contents(1, run, run(8, 1, 1000, 3)));

        assertThat(found(7, 4)).isEqualTo(run);
        assertThat(found(7, 3)).isNull();
        assertThat(found(7, 1)).isNull();
        assertThat(found(7, 10)).isNull();
        assertThat(found(6, 4)).isNull();
        assertThat(index.entries(7)).containsExactly(2, 4, 9);
        assertThat(index.files()).containsExactly(1);
    }

    @Test
    void findsEntriesWithTheLargestPossibleIds() {
        EntryRun run = run(Long.MAX_VALUE, 1, 0, Long.MAX_VALUE - 1, Long.MAX_VALUE);
        index.publish(contents(1, run));

        assertThat(found(Long.MAX_VALUE, Long.MAX_VALUE)).isEqualTo(run);
        assertThat(index.find(Long.MAX_VALUE, Long.MAX_VALUE, Long.MAX_VALUE, 10_000)
                        .lastEntry())
                .isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void prefersTheNewestFileWhereRunsOverlap() {
        index.publish(contents(1, run(7, 1, 0, 0, 1, 2, 3, 4, 5, 6, 7)));
        index.publish(contents(2, run(7, 2, 0, 3)));
        index.publish(contents(3, run(7, 3, 0, 2, 5)));

        assertThat(found(7, 0).file()).isEqualTo(1);
        assertThat(found(7, 2).file()).isEqualTo(3);
        assertThat(found(7, 3).file()).isEqualTo(2);
        assertThat(found(7, 4).file()).isEqualTo(1);
        assertThat(found(7, 5).file()).isEqualTo(3);
        assertThat(found(7, 7).file()).isEqualTo(1);
        assertThat(index.entries(7)).containsExactly(0, 1, 2, 3, 4, 5, 6, 7);
    }

    @Test
    void extendsARangeOverAdjacentBlocksUpToTheSizeLimit() {
        index.publish(
                contents(1, run(7, 1, 0, 0, 1), run(7, 1, 1000, 2, 3), run(7, 1, 2000, 4, 5), run(7, 1, 9000, 6)));

        assertThat(index.find(7, 1, Long.MAX_VALUE, 2000).runs()).hasSize(2);
        assertThat(index.find(7, 1, Long.MAX_VALUE, 2000).lastEntry()).isEqualTo(3);
        assertThat(index.find(7, 2, Long.MAX_VALUE, 100_000).runs()).hasSize(2);
        assertThat(index.find(7, 2, Long.MAX_VALUE, 1).runs()).hasSize(1);
        assertThat(index.find(7, 1, Long.MAX_VALUE, 2000).length()).isEqualTo(2000);
    }

    @Test
    void extendsARangeUpToTheNextEntryOfANewerRunWithGaps() {
        index.publish(
                contents(1, run(7, 1, 0, 1, 2), run(7, 1, 1000, 3, 4), run(7, 1, 2000, 5, 6), run(7, 1, 3000, 7, 8)));
        index.publish(contents(2, run(7, 2, 0, 0, 6, 20)));

        ReadRange range = index.find(7, 1, Long.MAX_VALUE, 100_000);

        assertThat(range.lastEntry()).isEqualTo(5);
        assertThat(range.runs()).hasSize(3);
        assertThat(index.find(7, 5, Long.MAX_VALUE, 100_000).lastEntry()).isEqualTo(5);
        assertThat(index.find(7, 7, Long.MAX_VALUE, 100_000).lastEntry()).isEqualTo(8);
    }

    @Test
    void mergesNotesAndKeepsFences() {
        index.publish(new FileContents(1, true, List.of(LedgerNote.fence(7)), List.of()));
        index.publish(new FileContents(2, true, List.of(LedgerNote.key(7, new byte[] {1})), List.of()));

        assertThat(index.ledger(7).fenced()).isTrue();
        assertThat(index.ledger(7).masterKey()).containsExactly(1);
    }

    @Test
    void deletesALedgerButKeepsLaterDataFromTheSameFile() {
        index.publish(contents(1, run(7, 1, 0, 0, 1), run(8, 1, 1000, 0)));
        index.publish(
                new FileContents(2, true, List.of(LedgerNote.deletion(7).withIds(5, 4)), List.of(run(7, 2, 0, 5))));
        index.publish(new FileContents(3, true, List.of(LedgerNote.deletion(8)), List.of()));

        assertThat(index.entries(7)).containsExactly(5);
        assertThat(index.ledger(7).lastEntry()).isEqualTo(5);
        assertThat(index.ledger(7).deleted()).isFalse();
        assertThat(index.ledger(8)).isNull();
        assertThat(index.entries(8)).isEmpty();
    }

    @Test
    void reportsAnIncompleteFile() {
        index.publish(contents(1, run(7, 1, 0, 0)));
        index.publish(FileContents.lost(2));

        assertThat(index.lastIncomplete()).isPositive();
        assertThat(index.files()).containsExactly(1, 2);
        index.clear();
        assertThat(index.lastIncomplete()).isZero();
        assertThat(index.files()).isEmpty();
        assertThat(found(7, 0)).isNull();
    }

    /** Compares the index with a map from entry to file, using random runs with many overlaps. */
    @Test
    void agreesWithAMapForAnyOverlaps() {
        agreesWithAMap(0, 12);
    }

    @Test
    @Tag("soak")
    void agreesWithAMapForManyMoreSeeds() {
        Soak.repeat(getClass().getSimpleName(), 1, seed -> {
            index.clear();
            agreesWithAMap(new Random(seed));
        });
    }

    private void agreesWithAMap(int firstSeed, int endSeed) {
        for (int seed = firstSeed; seed < endSeed; seed++) {
            index.clear();
            agreesWithAMap(new Random(seed));
        }
    }

    private void agreesWithAMap(Random random) {
        TreeMap<Long, Long> fileOf = new TreeMap<>();
        int files = 1 + random.nextInt(12);
        for (long file = 1; file <= files; file++) {
            TreeSet<Long> ids = new TreeSet<>();
            int dense = random.nextInt(3);
            long base = random.nextInt(60);
            for (int i = 0; i < 30; i++) {
                if (dense > 0 || random.nextInt(4) == 0) {
                    ids.add(base + (dense == 2 ? i * 3L : i));
                }
            }
            List<EntryRun> runs = new ArrayList<>();
            long block = 0;
            for (long[] part : parts(ids, random)) {
                runs.add(run(7, file, block, part));
                block += random.nextInt(5) == 0 ? 5000 : 1000;
            }
            for (long id : ids) {
                fileOf.put(id, file);
            }
            index.publish(contents(file, runs.toArray(EntryRun[]::new)));
        }

        assertThat(index.entries(7))
                .isEqualTo(fileOf.keySet().stream().mapToLong(Long::longValue).toArray());
        for (long id = 0; id < 200; id++) {
            EntryRun found = found(7, id);
            assertThat(found == null ? null : found.file()).as("entry %d", id).isEqualTo(fileOf.get(id));
            ReadRange range = index.find(7, id, Long.MAX_VALUE, 3500);
            assertThat(range == null).isEqualTo(found == null);
            if (range != null) {
                assertThat(range.length()).isLessThanOrEqualTo(3500);
                assertThat(range.firstEntry()).isLessThanOrEqualTo(id);
                assertThat(range.lastEntry()).isGreaterThanOrEqualTo(id);
                for (EntryRun part : range.runs()) {
                    part.ids().forEach(each -> {
                        if (each >= range.firstEntry() && each <= range.lastEntry()) {
                            assertThat(fileOf.get(each)).as("entry %d", each).isEqualTo(range.file());
                        }
                    });
                }
            }
        }
    }

    private static List<long[]> parts(TreeSet<Long> ids, Random random) {
        long[] all = ids.stream().mapToLong(Long::longValue).toArray();
        List<long[]> parts = new ArrayList<>();
        for (int at = 0; at < all.length; ) {
            int end = Math.min(all.length, at + 1 + random.nextInt(10));
            parts.add(Arrays.copyOfRange(all, at, end));
            at = end;
        }
        return parts;
    }
}
