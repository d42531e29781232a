package io.daybook.bookie.storage;

import static io.daybook.bookie.storage.StoreFixture.body;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.sim.SimDisk.CrashOutcome;
import io.daybook.sim.SimWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Injects a crash at every step, and damage into every file. No acknowledged data may be lost without being reported,
 * and no wrong data may be served.
 */
final class StoreCrashTest {
    private static final Path ENTRIES = Path.of("/data/entries");

    /** The possible states of the index after a crash, given that it is never synced. */
    private enum IndexAfterCrash {
        ALL,
        NOTHING,
        FIRST_FILES
    }

    /** The latest body of each entry, keyed by ledger id and entry id. */
    private final Map<List<Long>, byte[]> expected = new LinkedHashMap<>();

    /** The previous body of each entry that was rewritten. */
    private final Map<List<Long>, byte[]> earlier = new LinkedHashMap<>();

    private StoreFixture fixture(long seed) {
        expected.clear();
        earlier.clear();
        return new StoreFixture(
                new SimWorld(seed), StoreFixture.config(DataSize.kibibytes(512), DataSize.kibibytes(100)));
    }

    private void put(StoreFixture fixture, long ledgerId, long entryId, int version, int size) {
        byte[] body = body(ledgerId, entryId, version, size);
        fixture.mustPut(ledgerId, entryId, body);
        byte[] before = expected.put(List.of(ledgerId, entryId), body);
        if (before != null) {
            earlier.put(List.of(ledgerId, entryId), before);
        }
    }

    /** Returns a store with one completed flush, and enough cached entries for two more files. */
    private StoreFixture prepared(long seed) {
        StoreFixture fixture = fixture(seed);
        fixture.start();
        for (int entry = 0; entry < 12; entry++) {
            put(fixture, 7, entry, 1, 500);
            put(fixture, 8, entry * 3L, 1, 40);
        }
        fixture.fence(8);
        fixture.flush();
        for (int entry = 8; entry < 20; entry++) {
            put(fixture, 7, entry, 2, 9000);
        }
        put(fixture, 8, 3, 2, 50);
        put(fixture, 9, 0, 2, 0);
        fixture.fence(9);
        return fixture;
    }

    private void verify(StoreFixture fixture) {
        expected.forEach((key, body) -> assertThat(fixture.bytes(key.get(0), key.get(1)))
                .as("entry %s", key)
                .isEqualTo(body));
        assertThat(fixture.load(8).fenced()).isTrue();
        assertThat(fixture.load(9).fenced()).isTrue();
        assertThat(fixture.load(7).fenced()).isFalse();
        assertThat(fixture.load(7).lastEntry()).isEqualTo(19);
        assertThat(fixture.bytes(7, 20)).isNull();
        assertThat(fixture.bytes(8, 4)).isNull();
        assertThat(fixture.load(10)).isNull();
        assertThat(fixture.entries(7)).hasSize(20);
    }

    @Test
    @Tag("extended")
    void survivesACrashAtEveryStepOfAFlush() {
        int crashes = 0;
        for (CrashOutcome outcome : CrashOutcome.values()) {
            boolean ended = false;
            for (int step = 0; !ended; step++) {
                StoreFixture fixture = prepared(step * 31L + outcome.ordinal());
                var flushed = fixture.store.flush(fixture.node.loop("main"));
                for (int i = 0; i < step && !flushed.isDone(); i++) {
                    fixture.world.step();
                }
                ended = flushed.isDone();
                fixture.node.disk().nextCrash(outcome);
                fixture.crash();
                applyIndexState(fixture, IndexAfterCrash.values()[step % 3]);
                fixture.start();
                verify(fixture);
                crashes++;
            }
        }
        assertThat(crashes).isGreaterThan(150);
    }

    @Test
    @Tag("extended")
    void survivesACrashAtEveryStepOfAReplay() {
        boolean ended = false;
        for (int step = 0; !ended; step++) {
            StoreFixture fixture = prepared(step);
            fixture.crash();
            var started = fixture.startLater();
            for (int i = 0; i < step && !started.isDone(); i++) {
                fixture.world.step();
            }
            ended = started.isDone();
            fixture.node.disk().nextCrash(CrashOutcome.values()[step % CrashOutcome.values().length]);
            fixture.crash();
            applyIndexState(fixture, IndexAfterCrash.values()[step / 7 % 3]);
            fixture.start();
            verify(fixture);
        }
    }

    @Test
    void rebuildsIdenticalIndex() {
        StoreFixture fixture = prepared(3);
        fixture.flush();
        List<Object> before = contentsOf(fixture.index);
        fixture.crash();
        fixture.loseIndex();
        fixture.start();

        assertThat(contentsOf(fixture.index)).isEqualTo(before);
    }

    @Test
    void rebuildsIdenticalIndexWithoutFooters() {
        StoreFixture fixture = prepared(4);
        fixture.flush();
        List<Object> before = contentsOf(fixture.index);
        fixture.crash();
        for (Path file : files(fixture)) {
            int size = fixture.node.disk().content(file).length;
            // Damage the trailer.
            fixture.node.disk().flipBit(file, size - 40);
        }
        fixture.loseIndex();
        fixture.start();

        assertThat(contentsOf(fixture.index)).isEqualTo(before);
        assertThat(fixture.store.suspect()).isFalse();
        verify(fixture);
    }

    @Test
    @Tag("extended")
    void noFlippedBitIsServedOrReportedAsAbsence() {
        flipBits(at -> at + 8 + at * 5 % 89);
    }

    @Tag("soak")
    @Test
    void noFlippedBitIsServedInALongSearch() {
        flipBits(at -> at + 1);
    }

    /** Flips bits one at a time, alternately with and without an index. {@code next} selects the next bit. */
    private void flipBits(IntUnaryOperator next) {
        int damaged = 0;
        int harmless = 0;
        for (String name : List.of("entries-000000000001.log", "entries.manifest-0", "entries.manifest-1")) {
            int size = 1;
            for (int bit = 0; bit < size * 8; bit = next.applyAsInt(bit)) {
                StoreFixture fixture = fixture(bit);
                fixture.start();
                for (int entry = 0; entry < 6; entry++) {
                    put(fixture, 7, entry, 1, 100);
                }
                put(fixture, 8, 0, 1, 1);
                fixture.fence(8);
                fixture.flush();
                Path file = ENTRIES.resolve(name);
                size = fixture.node.disk().content(file).length;
                fixture.crash();
                fixture.node.disk().flipBit(file, bit / 8, bit % 8);
                if (bit % 2 == 0) {
                    fixture.loseIndex();
                }
                fixture.start();
                boolean noticed = verifyReads(fixture);
                damaged += noticed ? 1 : 0;
                harmless += noticed ? 0 : 1;
            }
        }
        assertThat(damaged).isGreaterThan(100);
        assertThat(harmless).isGreaterThan(100);
    }

    @Test
    void losingBothManifestsMakesTheStoreSuspect() {
        StoreFixture fixture = prepared(5);
        fixture.flush();
        fixture.crash();
        fixture.node.disk().flipBit(ENTRIES.resolve("entries.manifest-0"), 20);
        fixture.node.disk().flipBit(ENTRIES.resolve("entries.manifest-1"), 21);
        fixture.loseIndex();
        fixture.start();

        assertThat(verifyReads(fixture)).isTrue();
        expected.forEach(
                (key, body) -> assertThat(fixture.bytes(key.get(0), key.get(1))).isEqualTo(body));
        assertThat(fixture.load(1234).suspect()).isTrue();
        fixture.crash();
        fixture.start();
        assertThat(fixture.load(1234).suspect()).isTrue();
    }

    /** Simulates the loss of two disks, followed by the return of a third disk with a stale manifest. */
    @Test
    void keepsNewerFilesWhenManifestIsStale() {
        StoreFixture fixture = prepared(6);
        Path kept = ENTRIES.resolve("kept");
        Path second = ENTRIES.resolve("entries.manifest-1");
        Loop loop = fixture.node.loop("main");
        fixture.world.await(on(loop, () -> fixture.node.disk().rename(second, kept, loop)));
        fixture.flush();
        fixture.world.await(on(loop, () -> fixture.node.disk().delete(ENTRIES.resolve("entries.manifest-0"), loop)));
        fixture.world.await(on(loop, () -> fixture.node.disk().rename(kept, second, loop)));
        fixture.world.await(on(loop, () -> fixture.node.disk().syncDirectory(ENTRIES, loop)));
        fixture.crash();
        fixture.loseIndex();
        fixture.start();

        assertThat(verifyReads(fixture)).as("files may be missing").isTrue();
        expected.forEach(
                (key, body) -> assertThat(fixture.bytes(key.get(0), key.get(1))).isEqualTo(body));
    }

    private static Promise<Void> on(Loop loop, Supplier<Promise<Void>> step) {
        Promise<Void> done = loop.promise();
        loop.execute(() -> done.follow(step.get()));
        return done;
    }

    /** With any amount of random damage, each read must return the right data or an error. */
    @Test
    void damagedDisksNeverCauseWrongResults() {
        for (int seed = 0; seed < 60; seed++) {
            StoreFixture fixture = prepared(seed);
            var random = fixture.world.random("damage");
            switch (seed % 4) {
                case 0 -> fixture.node.disk().loseNextWrite();
                case 1 -> fixture.node.disk().misdirectNextWrite(4096);
                case 2 -> fixture.node.disk().shortNextWrite();
                default -> fixture.node.disk().failNextWrite("no space left on device");
            }
            var flushed = fixture.store.flush(fixture.node.loop("main"));
            fixture.world.runFor(Duration.ofSeconds(5));
            assertThat(flushed.isDone()).isTrue();
            boolean stopped = flushed.isCompletedExceptionally();
            assertThat(fixture.failures).hasSize(stopped ? 1 : 0);
            fixture.crash();
            fixture.node.disk().evict();
            if (random.flip()) {
                fixture.loseIndex();
            }
            fixture.start();
            if (stopped) {
                verify(fixture);
            } else {
                verifyReads(fixture);
            }
        }
    }

    /**
     * Fails if wrong data is served, or if an entry or fence is reported as absent. Returns whether damage was
     * detected.
     */
    private boolean verifyReads(StoreFixture fixture) {
        boolean noticed = fixture.store.suspect();
        for (Map.Entry<List<Long>, byte[]> entry : expected.entrySet()) {
            ReadOutcome outcome =
                    fixture.read(entry.getKey().get(0), entry.getKey().get(1));
            if (outcome instanceof ReadOutcome.Found found) {
                byte[] body = StoreFixture.take(found.body());
                byte[] before = earlier.get(entry.getKey());
                // If the file with the newer copy is known to be lost, serving the older copy is acceptable.
                boolean older = fixture.store.suspect() && before != null && Arrays.equals(body, before);
                assertThat(older || Arrays.equals(body, entry.getValue()))
                        .as("entry %s", entry.getKey())
                        .isTrue();
            } else {
                assertThat(outcome).as("entry %s", entry.getKey()).isInstanceOf(ReadOutcome.Damaged.class);
                noticed = true;
            }
        }
        var state = fixture.load(8);
        assertThat(state).isNotNull();
        assertThat(state.fenced() || state.suspect()).isTrue();
        return noticed;
    }

    private static List<Path> files(StoreFixture fixture) {
        List<Path> files = new ArrayList<>();
        for (long number : fixture.index.files()) {
            files.add(ENTRIES.resolve("entries-%012d.log".formatted(number)));
        }
        return files;
    }

    private static List<Object> contentsOf(EntryIndex index) {
        List<Object> all = new ArrayList<>();
        for (long ledger = 0; ledger < 12; ledger++) {
            all.add(String.valueOf(index.ledger(ledger)));
            for (long entry : index.entries(ledger)) {
                all.add(index.find(ledger, entry, Long.MAX_VALUE, 100_000));
            }
        }
        return all;
    }

    private void applyIndexState(StoreFixture fixture, IndexAfterCrash left) {
        EntryIndex kept = fixture.index;
        if (left == IndexAfterCrash.NOTHING) {
            fixture.loseIndex();
        } else if (left == IndexAfterCrash.FIRST_FILES) {
            fixture.index = firstFiles(kept);
        }
    }

    /** Returns an index that covers all files except the last. */
    private static EntryIndex firstFiles(EntryIndex kept) {
        EntryIndex first = EntryIndex.heap();
        long[] files = kept.files();
        for (int i = 0; i < files.length - 1; i++) {
            first.publish(contentsOf(kept, files[i]));
        }
        return first;
    }

    private static FileContents contentsOf(EntryIndex index, long file) {
        TreeMap<Long, io.daybook.bookie.entrylog.LedgerNote> notes = new TreeMap<>();
        List<io.daybook.bookie.entrylog.EntryRun> runs = new ArrayList<>();
        for (long ledger = 0; ledger < 12; ledger++) {
            io.daybook.bookie.entrylog.@Nullable LedgerNote note = index.ledger(ledger);
            if (note != null) {
                notes.put(ledger, note);
            }
            io.daybook.bookie.entrylog.EntryRun last = null;
            for (long entry : index.entries(ledger)) {
                var run = index.find(ledger, entry, entry, 0).runs().get(0);
                if (run.file() == file && !run.equals(last)) {
                    runs.add(run);
                    last = run;
                }
            }
        }
        return new FileContents(file, true, List.copyOf(notes.values()), runs);
    }
}
