package io.daybook.bookie.index;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.FileContents;
import io.daybook.bookie.entrylog.LedgerNote;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

final class RocksIndexTest extends EntryIndexContract {
    private static final DataSize MEMORY = DataSize.mebibytes(8);

    @TempDir
    private Path directory;

    @Override
    EntryIndex open() {
        return EntryIndex.rocks(directory.resolve("main"), MEMORY, 256);
    }

    @Test
    void keepsPublishedFilesAcrossAGracefulClose() {
        Path own = directory.resolve("own");
        try (EntryIndex index = EntryIndex.rocks(own, MEMORY, 256)) {
            index.publish(contents(1, run(7, 1, 0, 0, 1)));
        }
        try (EntryIndex index = EntryIndex.rocks(own, MEMORY, 256)) {
            assertThat(index.files()).containsExactly(1);
            assertThat(index.entries(7)).containsExactly(0, 1);
        }
    }

    /** This takes seconds, but would take many minutes if each lookup scanned the deleted rows of other ledgers. */
    @Test
    @Timeout(60)
    @Tag("benchmark")
    void deletedLedgersDoNotSlowDownLookups() {
        int deleted = 100_000;
        try (EntryIndex index = EntryIndex.rocks(directory.resolve("own"), DataSize.mebibytes(256), 256)) {
            index.publish(contents(
                    1,
                    LongStream.rangeClosed(0, deleted)
                            .mapToObj(id -> run(id, 1, 0, 0))
                            .toArray(EntryRun[]::new)));
            index.publish(new FileContents(
                    2,
                    true,
                    LongStream.range(0, deleted).mapToObj(LedgerNote::deletion).toList(),
                    List.of()));

            for (long id = 0; id < deleted && !Thread.currentThread().isInterrupted(); id++) {
                assertThat(index.entries(id)).isEmpty();
                assertThat(index.find(deleted, 0, 0, 1000)).isNotNull();
            }
        }
    }

    @Test
    void doesNotTreatFullDiskAsDamage() throws IOException {
        Path own = directory.resolve("own");
        try (EntryIndex index = EntryIndex.rocks(own, MEMORY, 256)) {
            index.publish(contents(1, run(7, 1, 0, 0, 1)));
        }
        Files.delete(own.resolve("IDENTITY"));
        // RocksDB writes this temporary file and renames it to IDENTITY.
        Path next = Files.createSymbolicLink(own.resolve("000000.dbtmp"), Path.of("/dev/full"));

        assertThatThrownBy(() -> EntryIndex.rocks(own, MEMORY, 256))
                .isInstanceOf(BookieException.Refused.class)
                .hasMessageContaining(own.toString());

        // RocksDB may have deleted it already.
        Files.deleteIfExists(next);
        try (EntryIndex index = EntryIndex.rocks(own, MEMORY, 256)) {
            assertThat(index.files()).containsExactly(1);
        }
    }

    /**
     * With any damage to its files, an index must return correct results for the files that it covers, report the
     * damage, or start empty.
     */
    @Test
    void neverReturnsWrongResultsFromDamagedFiles() throws IOException {
        Path good = directory.resolve("good");
        try (EntryIndex index = EntryIndex.rocks(good, MEMORY, 256)) {
            for (int file = 1; file <= 20; file++) {
                index.publish(contents(file, run(7, file, 0, file * 10, file * 10 + 1), run(8, file, 1000, file)));
            }
        }
        Random random = new Random(1);
        int damaged = 0;
        for (int round = 0; round < 40; round++) {
            Path copy = directory.resolve("copy" + round);
            copyDirectory(good, copy);
            damage(copy, random, round % 3);
            damaged += check(copy);
        }
        assertThat(damaged).isPositive();
    }

    /** Checks a damaged copy of the index. Returns 1 if the damage was detected, and otherwise 0. */
    private static int check(Path copy) {
        try (EntryIndex index = EntryIndex.rocks(copy, MEMORY, 256)) {
            long[] files = index.files();
            for (int i = 0; i < files.length; i++) {
                assertThat(files[i]).isEqualTo(i + 1);
            }
            for (int file = 1; file <= files.length; file++) {
                assertThat(index.find(7, file * 10 + 1, Long.MAX_VALUE, 0).file())
                        .isEqualTo(file);
                assertThat(index.find(8, file, Long.MAX_VALUE, 0).file()).isEqualTo(file);
            }
            return files.length == 20 ? 0 : 1;
        } catch (BookieException.Damaged noticed) {
            try (EntryIndex index = EntryIndex.rocks(copy, MEMORY, 256)) {
                // The next start rebuilds the index.
                assertThat(index.files()).isEmpty();
            }
            return 1;
        }
    }

    private static void damage(Path copy, Random random, int how) throws IOException {
        List<Path> files = new ArrayList<>();
        try (Stream<Path> all = Files.list(copy)) {
            all.filter(file -> !file.getFileName().toString().startsWith("LOG"))
                    .sorted()
                    .forEach(files::add);
        }
        Path file = files.get(random.nextInt(files.size()));
        byte[] bytes = Files.readAllBytes(file);
        if (how == 0 && bytes.length > 0) {
            bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
            Files.write(file, bytes);
        } else if (how == 1) {
            Files.write(file, java.util.Arrays.copyOf(bytes, bytes.length / 2));
        } else {
            Files.delete(file);
        }
    }

    private static void copyDirectory(Path from, Path to) throws IOException {
        Files.createDirectories(to);
        try (Stream<Path> files = Files.list(from)) {
            for (Path file : files.toList()) {
                Files.copy(file, to.resolve(file.getFileName().toString()));
            }
        }
    }
}
