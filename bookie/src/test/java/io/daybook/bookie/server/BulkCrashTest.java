package io.daybook.bookie.server;

import static io.daybook.bookie.server.JournaledStore.ENTRY_BYTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.sim.PlantedProgram;
import io.daybook.sim.SimDisk.CrashOutcome;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntUnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Injects a power failure at every disk step of the bulk path, and damage into every part of an adopted file. No
 * acknowledged data may be lost without being reported, and no wrong data may be served.
 */
final class BulkCrashTest {
    private static final CrashOutcome[] OUTCOMES = CrashOutcome.values();

    private static JournaledStore start(long seed) {
        var bookie = new JournaledStore(seed);
        bookie.journalFileSize = DataSize.kibibytes(64);
        bookie.writeCache = DataSize.mebibytes(2);
        return bookie.start();
    }

    /** Enters bulk mode, flushes several files while appends continue, reuses some, leaves bulk mode, and flushes again. */
    private static void write(JournaledStore bookie) {
        bookie.enterBulkMode(1);
        bookie.appendNext(1, 24);
        bookie.fence(3);
        bookie.appendScattered(3);
        bookie.appendNext(2, 24, 2, ENTRY_BYTES);
        bookie.awaitAppends();

        Promise<Void> flushed = bookie.store.flush(bookie.main());
        bookie.appendNext(1, 24);
        bookie.fence(2);
        bookie.awaitAppends();
        bookie.await(flushed);
        assertThat(bookie.adoptedBytes()).isGreaterThan(24 * ENTRY_BYTES);

        bookie.appendNext(4, 64);
        bookie.awaitAppends();
        bookie.flush();
        bookie.collect(4);
        List<String> spares = bookie.spareFiles();
        bookie.appendNext(2, 96);
        bookie.awaitAppends();
        assertThat(bookie.spareFiles()).hasSizeLessThan(spares.size());

        bookie.leaveBulkMode();
        bookie.flush();
    }

    /** Checks the recovered data, and checks it again after the journal has reused its released files. */
    private static void verifyRecovery(JournaledStore bookie) {
        bookie.verify();
        bookie.appendNext(50, 90);
        bookie.awaitAppends();
        bookie.crash();
        bookie.start().verify();
        assertThat(bookie.failures).isEmpty();
        assertThat(bookie.rejections).isEmpty();
    }

    /** Crashes at every {@code stride}th disk step, and returns the number of crashes. */
    private static int crashWhileWriting(int stride, IntUnaryOperator outcomeOfStep) {
        for (int step = 1; ; step += stride) {
            CrashOutcome outcome = OUTCOMES[outcomeOfStep.applyAsInt(step) % OUTCOMES.length];
            JournaledStore bookie = start(step * 31L + outcome.ordinal());
            bookie.lastStep = bookie.disk.steps + step;
            boolean interrupted = bookie.isInterrupted(() -> write(bookie));
            EntryIndex index = bookie.index;
            bookie.node.disk().nextCrash(outcome);
            bookie.crash();
            bookie.index = step % 4 < 2 ? index : bookie.index;
            try {
                verifyRecovery(bookie.start());
            } catch (AssertionError violation) {
                throw new AssertionError(
                        "after a crash at step %d with outcome %s".formatted(step, outcome), violation);
            }
            if (!interrupted) {
                return step / stride;
            }
        }
    }

    @Test
    @Tag("extended")
    void survivesCrashesAtSampledSteps() {
        assertThat(crashWhileWriting(7, step -> step)).isGreaterThan(30);
    }

    @Tag("soak")
    @ParameterizedTest
    @EnumSource
    void survivesCrashAtEveryStep(CrashOutcome outcome) {
        assertThat(crashWhileWriting(1, step -> outcome.ordinal())).isGreaterThan(200);
    }

    @Test
    @Tag("extended")
    void survivesSecondCrashAtSampledStepsOfRecovery() {
        assertThat(crashTwice(67, 23)).isGreaterThan(10);
    }

    @Test
    void survivesCrashesWhileFlushOverwritesLongerFile() {
        boolean interrupted = true;
        for (int step = 1; interrupted; step++) {
            var bookie = new JournaledStore(step);
            bookie.writeCache = DataSize.mebibytes(2);
            bookie.entryLogSize = DataSize.mebibytes(1);
            // A separate journal device rules out bulk files.
            bookie.node.disk().partition(JournaledStore.JOURNAL, 1L << 30);
            bookie.start();
            // Two ledgers fill the caches of different loops.
            long other = LongStream.range(2, 20)
                    .filter(id -> bookie.owner(id) != bookie.owner(1))
                    .findFirst()
                    .orElseThrow();
            bookie.appendNext(1, 24, 1, 15_000);
            bookie.appendNext(other, 24, 1, 15_000);
            bookie.awaitAppends();
            bookie.flush();
            bookie.delete(other);
            bookie.collect(1);
            assertThat(bookie.spareFiles()).hasSize(1);
            bookie.appendNext(bookie.nextLedgerOnSameLoop(1), 20, 1, 15_000);
            bookie.appendNext(bookie.nextLedgerOnSameLoop(other), 20, 1, 15_000);
            bookie.awaitAppends();

            bookie.lastStep = bookie.disk.steps + step;
            interrupted = bookie.isInterrupted(() -> {
                bookie.flush();
                assertThat(bookie.spareFiles()).isEmpty();
                assertThat(bookie.entryLogs())
                        .allSatisfy(file -> assertThat(bookie.node.disk().content(file).length)
                                .isLessThan(44 * 15_000));
            });
            bookie.node.disk().nextCrash(OUTCOMES[step % OUTCOMES.length]);
            bookie.crash();
            bookie.start().verify();
        }
    }

    /** The next start must not delete a file because of a manifest that is not durable yet. */
    @Test
    void survivesPowerFailureAfterKillDuringManifestUpdate() {
        for (int seed = 0; seed < 40; seed++) {
            JournaledStore bookie = start(seed);
            bookie.appendNext(1, 4);
            bookie.awaitAppends();
            bookie.flush();
            Path obsolete = bookie.entryLogs().get(0);
            bookie.delete(1);
            bookie.flush();

            bookie.disk.fault = (operation, path) ->
                    operation == InterceptedDisk.Operation.SYNC_DIRECTORY && path.equals(JournaledStore.ENTRIES)
                            ? new IOException("the process was killed")
                            : null;
            assertThatThrownBy(() -> bookie.await(bookie.store.compact(false, bookie.main())))
                    .hasMessageContaining("killed");
            bookie.node.kill();
            bookie.node.restart();
            bookie.disk.fault = (operation, path) -> {
                if (operation == InterceptedDisk.Operation.DELETE && path.equals(obsolete)) {
                    bookie.lastStep = bookie.disk.steps + 2;
                }
                return null;
            };
            assertThat(bookie.isInterrupted(bookie::start)).isTrue();

            bookie.disk.fault = InterceptedDisk.Fault.NONE;
            bookie.node.disk().nextCrash(CrashOutcome.WRITES);
            bookie.crash();
            bookie.start().verify();
        }
    }

    @Test
    void syncsTheMarkOfAKilledProcessBeforeItChangesJournalFiles() {
        JournaledStore bookie = start(1);
        Path mark = Layout.journalMark(JournaledStore.JOURNAL);
        bookie.appendScattered(400);
        bookie.awaitAppends();
        bookie.disk.fault = (operation, path) -> operation == InterceptedDisk.Operation.SYNC && path.equals(mark)
                ? new IOException("the process was killed")
                : null;
        bookie.store.flush(bookie.main());
        bookie.runUntil(() -> bookie.disk.injectedFaults > 0);
        bookie.node.kill();
        bookie.node.restart();
        byte[] found = bookie.node.disk().content(mark);
        assertThat(bookie.node.disk().durableContent(mark)).isNotEqualTo(found);

        List<byte[]> durableAtWrites = new ArrayList<>();
        bookie.disk.fault = (operation, path) -> {
            if (operation == InterceptedDisk.Operation.WRITE && path.startsWith(JournaledStore.JOURNAL)) {
                durableAtWrites.add(bookie.node.disk().durableContent(mark));
            }
            return null;
        };
        bookie.start().appendScattered(1);
        bookie.awaitAppends();
        assertThat(durableAtWrites.get(0)).isEqualTo(found);
    }

    /** The process dies while it prepares the second file, and the power fails after the next start has used it. */
    @Test
    void survivesPowerFailureAfterKillDuringPreparation() {
        for (int step = 1; step < 24; step++) {
            JournaledStore bookie = start(step);
            bookie.lastStep = bookie.disk.steps + step;
            assertThat(bookie.isInterrupted(() -> write(bookie))).isTrue();
            bookie.node.kill();
            bookie.node.restart();
            bookie.start().appendNext(50, 1);
            bookie.awaitAppends();
            bookie.node.disk().nextCrash(CrashOutcome.NONE);
            bookie.crash();
            bookie.start().verify();
        }
    }

    @Tag("soak")
    @Test
    void survivesSecondCrashAtEveryStepOfRecovery() {
        assertThat(crashTwice(15, 1)).isGreaterThan(500);
    }

    /** The first crash is alternately a power failure and the death of the process, which leaves unsynced data. */
    private static int crashTwice(int firstStride, int secondStride) {
        int crashes = 0;
        boolean writing = true;
        for (int first = firstStride; writing; first += firstStride) {
            boolean recovering = true;
            for (int second = 1 + first % secondStride; recovering; second += secondStride) {
                JournaledStore bookie = start(first * 1000L + second);
                bookie.lastStep = bookie.disk.steps + first;
                writing = bookie.isInterrupted(() -> write(bookie));
                if (first % 2 == 0) {
                    bookie.crash();
                } else {
                    bookie.node.kill();
                    bookie.node.restart();
                }
                bookie.lastStep = bookie.disk.steps + second;
                recovering = bookie.isInterrupted(bookie::start);
                bookie.crash();
                try {
                    verifyRecovery(bookie.start());
                } catch (AssertionError violation) {
                    throw new AssertionError("after crashes at steps %d and %d".formatted(first, second), violation);
                }
                crashes++;
            }
        }
        return crashes;
    }

    @Tag("process")
    @ParameterizedTest
    @ValueSource(strings = {"BULK_ACKS_BEFORE_SYNC", "ADOPTED_TAIL_NOT_SYNCED"})
    void findsPlantedBug(String bug) {
        assertThatThrownBy(() -> PlantedProgram.play(bug, Search.class)).hasMessageContaining("after a crash at step");
    }

    /** The search that must find the planted bugs. */
    static final class Search implements Runnable {
        @Override
        public void run() {
            crashWhileWriting(1, step -> step);
        }
    }

    // ---- damage

    @Test
    @Tag("extended")
    void neverServesSampledFlippedBitsOrReportsThemAsAbsence() {
        flipBits(997, 101);
    }

    @Tag("soak")
    @Test
    void neverServesAnyFlippedBitOrReportsItAsAbsence() {
        // Every field of the journal's headers has at least four bytes.
        flipBits(3, 1);
    }

    /**
     * Flips bits of an adopted file one at a time, and undoes each flip. The reads use the old index, a rebuilt index,
     * and an index that is rebuilt without the footer.
     *
     * @param journalStride the distance in bytes between flips in the journal's data
     * @param tailStride the distance in bits between flips in the blocks that the flush has appended
     */
    private static void flipBits(int journalStride, int tailStride) {
        var search = new FlipSearch();
        for (int at = 0; at < search.tailStart; at += journalStride) {
            if (!search.isPadding(at) || at % 7 == 0) {
                search.flip(at, at % 8);
            }
        }
        for (int bit = search.tailStart * 8; bit < search.content.length * 8; bit += tailStride) {
            if (!search.isPadding(bit / 8) || bit % 97 == 0) {
                search.flip(bit / 8, bit % 8);
            }
        }
        assertThat(search.noticed).isGreaterThan(20);
        assertThat(search.flips - search.noticed).isGreaterThan(20);
    }

    /** A bookie whose only entry log is a small adopted file with a fence, adopted entries and copied entries. */
    private static final class FlipSearch {
        private JournaledStore bookie;
        private Path file;
        private EntryIndex intactIndex;
        private byte[] content;
        private int tailStart;
        private int flips;
        private int noticed;

        FlipSearch() {
            create();
        }

        private void create() {
            bookie = new JournaledStore(1);
            bookie.writeCache = DataSize.mebibytes(1);
            bookie.start().enterBulkMode(1);
            bookie.appendNext(1, 8);
            bookie.awaitAppends();
            bookie.delete(1);
            bookie.flush();
            long other = bookie.nextLedgerOnSameLoop(2);
            for (int round = 0; round < 4; round++) {
                bookie.appendNext(other, 1, 1, 32);
                bookie.appendNext(2, 1, 1, 32);
                bookie.appendNext(other, 1, 1, 32);
                bookie.appendNext(2, 3, 1 + round, 3200);
            }
            bookie.fence(other);
            bookie.awaitAppends();
            bookie.flush();
            List<Path> files = bookie.adoptedFiles();
            assertThat(files).hasSize(1);
            file = files.get(0);
            content = bookie.node.disk().content(file);
            tailStart = (int) bookie.adoptedBytes();
            intactIndex = bookie.index;
        }

        boolean isPadding(int at) {
            int from = Math.max(0, at - 16);
            int to = Math.min(content.length, at + 16);
            return Arrays.equals(content, from, to, new byte[to - from], 0, to - from);
        }

        void flip(int at, int bit) {
            int variant = flips++ % 3;
            bookie.crash();
            bookie.index = variant == 0 ? intactIndex : bookie.index;
            toggle(at, bit, variant == 2);
            try {
                noticed += bookie.start().verifyOrCountDamage() > 0 ? 1 : 0;
            } catch (AssertionError violation) {
                throw new AssertionError("with bit %d of byte %d flipped".formatted(bit, at), violation);
            }
            toggle(at, bit, variant == 2);
            if (bookie.store.suspect()) {
                // A suspect store reports no absence, which would hide the result of the later flips.
                create();
            }
        }

        private void toggle(int at, int bit, boolean alsoTrailer) {
            bookie.node.disk().flipBit(file, at, bit);
            if (alsoTrailer) {
                bookie.node.disk().flipBit(file, content.length - 40, (bit + 1) % 8);
            }
        }
    }
}
