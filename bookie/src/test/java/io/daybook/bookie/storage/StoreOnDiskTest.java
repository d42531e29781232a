package io.daybook.bookie.storage;

import static io.daybook.bookie.storage.StoreFixture.body;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.time.SystemClock;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.disk.FileDisk;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.index.ScarceIndex;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the entry store with a real disk, real threads and RocksDB. */
final class StoreOnDiskTest {
    private static final int ENTRIES = 3000;
    private static final int LEDGERS = 8;

    @TempDir
    private Path directory;

    private final List<ThreadLoop> threads = new ArrayList<>();
    private final List<BookieException.Stopped> failures = new ArrayList<>();
    private StoreLoops loops;
    private Loop main;
    private EntryIndex index;
    private TieredEntryStore store;
    private StorageConfig config;
    private Supplier<EntryIndex> indexes = () -> EntryIndex.rocks(config.indexDirectory(), DataSize.mebibytes(8), 256);

    @BeforeEach
    void open() throws Exception {
        config = new StorageConfig(
                List.of(directory),
                DataSize.mebibytes(8),
                DataSize.mebibytes(4),
                DataSize.mebibytes(1),
                DataSize.mebibytes(8),
                DataSize.mebibytes(6),
                Duration.ofSeconds(60));
        loops = new StoreLoops(
                new Loops(List.of(thread("owner-0"), thread("owner-1"))),
                thread("flush"),
                new Loops(List.of(thread("read"))));
        main = thread("main");
        start();
    }

    private Loop thread(String name) {
        ThreadLoop thread = ThreadLoop.start(name, SystemClock.INSTANCE);
        threads.add(thread);
        return thread;
    }

    private void start() throws Exception {
        index = indexes.get();
        FileDisk disk = new FileDisk(List.of());
        store = get(TieredEntryStore.open(
                config, disk, loops, index, ByteBufAllocator.DEFAULT, failures::add, main, new Metrics()));
        get(on(main, () -> store.replay(main).finish(flush -> flush.completed(caller -> caller.completed(null)))));
    }

    private void stop() throws Exception {
        get(store.close(main));
        index.close();
    }

    @AfterEach
    void close() throws Exception {
        stop();
        threads.forEach(ThreadLoop::close);
        assertThat(failures).isEmpty();
    }

    private static <T> T get(CompletableFuture<T> future) throws Exception {
        return future.get(30, TimeUnit.SECONDS);
    }

    private static <T> CompletableFuture<T> on(Loop loop, Supplier<CompletableFuture<T>> step) {
        CompletableFuture<T> result = new CompletableFuture<>();
        loop.execute(() -> step.get().whenComplete((value, failure) -> {
            if (failure == null) {
                result.complete(value);
            } else {
                result.completeExceptionally(failure);
            }
        }));
        return result;
    }

    private void putAll() throws Exception {
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        for (long ledgerId = 0; ledgerId < LEDGERS; ledgerId++) {
            CompletableFuture<Void> written = new CompletableFuture<>();
            putFrom(ledgerId, 0, written);
            writers.add(written);
        }
        for (CompletableFuture<Void> writer : writers) {
            get(writer);
        }
    }

    private void putFrom(long ledgerId, int from, CompletableFuture<Void> written) {
        Loop owner = loops.owners().of(ledgerId);
        owner.execute(() -> {
            for (int entry = from; entry < ENTRIES; entry++) {
                if (!store.put(ledgerId, entry, Unpooled.wrappedBuffer(body(ledgerId, entry, 1, 900)), owner)) {
                    int next = entry;
                    store.flush(owner).thenRun(() -> putFrom(ledgerId, next, written));
                    return;
                }
            }
            written.complete(null);
        });
    }

    private void readAll() throws Exception {
        for (long ledgerId = 0; ledgerId < LEDGERS; ledgerId++) {
            long ledger = ledgerId;
            Loop owner = loops.owners().of(ledgerId);
            long next = 0;
            while (next < ENTRIES) {
                long first = next;
                List<ByteBuf> batch = get(on(owner, () -> store.readBatch(ledger, first, 1000, 1 << 20, owner)));
                assertThat(batch).isNotEmpty();
                for (ByteBuf each : batch) {
                    assertThat(StoreFixture.takeShared(each)).isEqualTo(body(ledgerId, next, 1, 900));
                    next++;
                }
            }
            assertThat(get(on(owner, () -> store.entries(ledger, owner)))).hasSize(ENTRIES);
            assertThat(get(on(owner, () -> store.read(ledger, ENTRIES, owner)))).isSameAs(ReadOutcome.MISSING);
        }
    }

    @Test
    void keepsEntriesThroughRestartsAndALostIndex() throws Exception {
        putAll();
        readAll();
        stop();
        start();
        readAll();
        stop();
        deleteIndex();
        start();
        readAll();
        for (Loop owner : loops.owners().all()) {
            long bytes = get(on(owner, () -> CompletableFuture.completedFuture(store.cacheBytes(owner))));
            assertThat(bytes).isLessThanOrEqualTo(6 << 20);
        }
    }

    @Test
    void opensFilesWrittenInAnotherLocale() throws Exception {
        Locale before = Locale.getDefault();
        Locale persian = Locale.forLanguageTag("fa-IR-u-nu-arabext");
        try {
            for (Locale next : List.of(persian, Locale.ROOT)) {
                Locale.setDefault(next);
                putAll();
                stop();
                Locale.setDefault(next == persian ? Locale.ROOT : persian);
                start();
                readAll();
            }
        } finally {
            Locale.setDefault(before);
        }
        assertThat(entryLogs()).isNotEmpty().allMatch(name -> name.matches("entries-[0-9]{12}\\.log"));
    }

    @Test
    void findsFilesNamedWithNonAsciiDigits() throws Exception {
        putAll();
        stop();
        List<String> names = entryLogs();
        for (String name : names) {
            StringBuilder persian = new StringBuilder();
            name.chars().forEach(c -> persian.append((char) (c >= '0' && c <= '9' ? c - '0' + '۰' : c)));
            Files.move(entries().resolve(name), entries().resolve(persian.toString()));
        }

        start();

        readAll();
        assertThat(entryLogs()).containsExactlyElementsOf(names);
    }

    @Test
    void refusesToStartIfFileNumberIsUnparsable() throws Exception {
        putAll();
        stop();
        Path file = entries().resolve(entryLogs().get(0));
        Path unnumbered = Files.move(file, entries().resolve("entries-____________.log"));

        assertThatThrownBy(this::start)
                .hasCauseInstanceOf(BookieException.Refused.class)
                .hasMessageContaining("entries-____________.log")
                .hasMessageContaining(file.getFileName().toString());

        index.close();
        Files.move(unnumbered, file);
        start();
        readAll();
    }

    /** Simulates a replaced disk: many listed files are missing, and some are empty. */
    @Test
    @Tag("extended")
    void thousandsOfUnreadableFilesDoNotBlockCompaction() throws Exception {
        int files = 2000;
        writeFiles(files);
        List<String> names = entryLogs();
        for (int i = 0; i < names.size(); i++) {
            Path file = entries().resolve(names.get(i));
            Files.delete(file);
            if (i % 2 == 0) {
                Files.createFile(file);
            }
        }
        start();
        get(store.markSuspect(main));
        get(store.clearSuspect(main));
        removeLedgers(files);

        get(store.compact(false, main));

        assertThat(names).hasSizeGreaterThan(files / 2);
        assertThat(index.files()).hasSizeBetween(names.size() / 2, names.size() / 2 + 10);
    }

    @Test
    @Tag("extended")
    void deletesThousandsOfFilesOnFullDiskDespiteOneUnopenableFile() throws Exception {
        AtomicBoolean full = new AtomicBoolean();
        writeFiles(2000);
        indexes = () -> ScarceIndex.open(full);
        start();
        List<String> names = entryLogs();
        removeLedgers(2000);
        Path looping = entries().resolve(names.get(names.size() - 10));
        Files.delete(looping);
        Files.createSymbolicLink(looping, looping);
        full.set(true);

        assertThatThrownBy(() -> get(store.compact(true, main))).hasMessageContaining("no room");
        get(store.compact(true, main));

        full.set(false);
        assertThat(names).hasSizeGreaterThan(1000);
        assertThat(names)
                .filteredOn(entryLogs()::contains)
                .containsExactly(looping.getFileName().toString());
    }

    /** Writes one tiny file for each of {@code files} ledgers, and stops the store. */
    private void writeFiles(int files) throws Exception {
        stop();
        StorageConfig usual = config;
        config = new StorageConfig(
                usual.directories(),
                usual.writeCache(),
                usual.readCache(),
                usual.readAhead(),
                usual.indexCache(),
                // Each file holds one ledger.
                DataSize.bytes(100),
                usual.flushInterval());
        start();
        for (long ledgerId = 0; ledgerId < files; ledgerId++) {
            long ledger = ledgerId;
            Loop owner = loops.owners().of(ledger);
            owner.execute(() -> store.put(ledger, 0, Unpooled.wrappedBuffer(body(ledger, 0, 1, 10)), owner));
            if (ledger % 100 == 99) {
                get(store.flush(main));
            }
        }
        stop();
        config = usual;
    }

    private void removeLedgers(int count) throws Exception {
        for (long ledgerId = 0; ledgerId < count; ledgerId++) {
            long ledger = ledgerId;
            Loop owner = loops.owners().of(ledger);
            owner.execute(() -> store.remove(ledger, owner));
        }
        get(store.flush(main));
    }

    private Path entries() {
        return directory.resolve("entries");
    }

    private List<String> entryLogs() throws IOException {
        try (Stream<Path> files = Files.list(entries())) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.endsWith(".log"))
                    .sorted()
                    .toList();
        }
    }

    private void deleteIndex() throws IOException {
        Files.walkFileTree(config.indexDirectory(), new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.delete(file);
                return FileVisitResult.CONTINUE;
            }
        });
    }
}
