package io.daybook.bookie.server;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog.Kind;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.StoredLedger;
import io.daybook.bookie.StoredRecords;
import io.daybook.bookie.UnverifiedRecords;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.bookie.storage.StoreLoops;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.protocol.Records;
import io.daybook.ledger.protocol.RunLayout;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The real journals and entry store on a simulated disk, together with a model of what they must contain. */
final class JournaledStore {
    static final Path JOURNAL = Path.of("/journal");
    static final Path DATA = Path.of("/data");
    static final Path ENTRIES = DATA.resolve("entries");

    /** The size of an entry. Eight of them fill a group of the default configuration. */
    static final int ENTRY_BYTES = 2000;

    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final int BULK_FLAG_OFFSET = 39;

    final SimWorld world;
    final SimNode node;
    final InterceptedDisk disk;
    final List<BookieException> failures = new ArrayList<>();
    final List<BookieException> rejections = new ArrayList<>();

    // The configuration of the next start.
    List<Path> journalDirectories = List.of(JOURNAL);
    List<Path> dataDirectories = List.of(DATA);
    DataSize groupSize = DataSize.kibibytes(16);
    DataSize journalFileSize = DataSize.kibibytes(128);
    DataSize entryLogSize = DataSize.kibibytes(128);
    DataSize writeCache = DataSize.mebibytes(4);
    EntryIndex index = EntryIndex.heap();

    /** The disk step at which the script of {@link #isInterrupted} ends. */
    int lastStep = Integer.MAX_VALUE;

    TieredEntryStore store;
    Journals journals;

    private final ByteBufAllocator buffers = new UnpooledByteBufAllocator(false);
    private final Map<Long, LedgerModel> ledgers = new TreeMap<>();
    private Metrics metrics;
    private Loops owners;
    private int pendingAppends;
    // Makes all bodies differ, including those of entries with the same ids.
    private int bodies;

    /** Interrupts a test's script at {@link #lastStep}. */
    private static final class StepReached extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    private static final class LedgerModel {
        final TreeMap<Long, byte[]> entries = new TreeMap<>();
        final Set<Long> acknowledged = new TreeSet<>();
        boolean fenced;
    }

    JournaledStore(long seed) {
        world = new SimWorld(seed);
        node = world.node("b1");
        disk = new InterceptedDisk(node.disk());
    }

    // ---- life cycle

    /** Opens the store and the journals, as a bookie does before it registers. */
    JournaledStore start() {
        metrics = new Metrics();
        pendingAppends = 0;
        owners = node.loops("owner", 2);
        int count = journalDirectories.size();
        var loops = new BookieLoops(
                owners,
                main(),
                node.loops("journal", count),
                node.loops("files", count),
                node.loop("flush"),
                node.loops("read", 1));
        var seams = new BookieSeams(
                loops,
                node.transport(),
                disk,
                node.metaStore(),
                node.entropy(),
                node.host(),
                layout -> () -> {},
                directory -> index,
                buffers,
                metrics);
        var storage = new StorageConfig(
                dataDirectories,
                writeCache,
                DataSize.kibibytes(512),
                DataSize.kibibytes(128),
                DataSize.mebibytes(8),
                entryLogSize,
                Duration.ofSeconds(60));
        JournalConfig journal = JournalConfig.builder(JOURNAL)
                .fileSizeMax(journalFileSize)
                .groupSizeMax(groupSize)
                .build()
                .with(journalDirectories);
        var storeLoops = new StoreLoops(owners, loops.flush(), loops.readers());
        store = await(TieredEntryStore.open(storage, disk, storeLoops, index, buffers, failures::add, main(), metrics));
        reportSurplus(1L << 30);
        journals = new Journals(journal, seams, store, failures::add);
        await(journals.open(main()));
        return this;
    }

    /** Runs {@code script}, and returns whether {@link #lastStep} has interrupted it. */
    boolean isInterrupted(Runnable script) {
        try {
            script.run();
            lastStep = Integer.MAX_VALUE;
            return false;
        } catch (StepReached reached) {
            return true;
        }
    }

    /** Cuts the power. The next start rebuilds the index. */
    void crash() {
        node.crash();
        node.restart();
        index = EntryIndex.heap();
    }

    void flush() {
        await(store.flush(main()));
    }

    void reportSurplus(long bytes) {
        store.onSpaceChecked(store.directories().get(0), bytes);
    }

    /** Deletes a ledger, and reclaims its files. */
    void collect(long ledgerId) {
        delete(ledgerId);
        flush();
        await(store.compact(false, main()));
    }

    // ---- writing; the append methods do not wait

    void append(long ledgerId, long entryId, int size) {
        byte[] body = body(ledgerId, entryId, size);
        LedgerModel ledger = ledger(ledgerId);
        ledger.entries.put(entryId, body);
        ledger.acknowledged.remove(entryId);
        owner(ledgerId)
                .execute(() -> assertThat(store.put(ledgerId, entryId, Unpooled.wrappedBuffer(body), owner(ledgerId)))
                        .as("space in the write cache")
                        .isTrue());
        appendToJournal(ledgerId, entryId);
    }

    /** Journals a stored entry again, as a bookie does for a duplicate add. */
    void appendToJournal(long ledgerId, long entryId) {
        LedgerModel ledger = ledger(ledgerId);
        ByteBuf body = Unpooled.wrappedBuffer(ledger.entries.get(entryId));
        journal(Kind.ENTRY, ledgerId, entryId, body, () -> ledger.acknowledged.add(entryId));
    }

    /** Appends {@code count} entries after the last one, with ids that are {@code stride} apart. */
    void appendNext(long ledgerId, int count, int stride, int size) {
        for (int i = 0; i < count; i++) {
            append(ledgerId, lastEntry(ledgerId) + stride, size);
        }
    }

    void appendNext(long ledgerId, int count) {
        appendNext(ledgerId, count, 1, ENTRY_BYTES);
    }

    /** Appends small entries to eight ledgers in turn, starting with ledger 100. */
    void appendScattered(int count) {
        for (int i = 0; i < count; i++) {
            appendNext(100 + i % 8, 1, 1, 400);
        }
    }

    void fence(long ledgerId) {
        LedgerModel ledger = ledger(ledgerId);
        var fenced = new StoredLedger(null, true, false, null, -1, -1);
        owner(ledgerId).execute(() -> store.putState(ledgerId, fenced, owner(ledgerId)));
        journal(Kind.FENCE, ledgerId, -1, Unpooled.EMPTY_BUFFER, () -> ledger.fenced = true);
    }

    void delete(long ledgerId) {
        ledgers.remove(ledgerId);
        owner(ledgerId).execute(() -> store.remove(ledgerId, owner(ledgerId)));
    }

    private void journal(Kind kind, long ledgerId, long entryId, ByteBuf payload, Runnable onAcknowledged) {
        pendingAppends++;
        Loop owner = owner(ledgerId);
        owner.execute(() -> journals.log().append(kind, ledgerId, entryId, payload, owner, failure -> {
            pendingAppends--;
            if (failure == null) {
                onAcknowledged.run();
            } else {
                rejections.add(failure);
            }
        }));
    }

    void awaitAppends() {
        runUntil(() -> pendingAppends == 0);
    }

    /** Appends to the ledger in bursts until one more journal writes to a bulk file. */
    void enterBulkMode(long ledgerId) {
        long before = bulkJournals();
        repeatUntil(() -> appendNext(ledgerId, 16), this::bulkJournals, before + 1);
    }

    /** Appends scattered entries until no journal writes to a bulk file. */
    void leaveBulkMode() {
        repeatUntil(() -> appendScattered(40), this::bulkJournals, 0);
    }

    private void repeatUntil(Runnable burst, LongSupplier value, long wanted) {
        for (int bursts = 0; value.getAsLong() != wanted; bursts++) {
            assertThat(bursts).as("bursts without a change of the kind of file").isLessThan(30);
            burst.run();
            awaitAppends();
        }
    }

    /** Returns an entry with a client's header, followed by bytes that no other entry has. */
    private byte[] body(long ledgerId, long entryId, int size) {
        ByteBuffer body = ByteBuffer.allocate(size);
        body.putLong(ledgerId).putLong(entryId).putLong(entryId - 1);
        for (long word = ++bodies; body.remaining() >= Long.BYTES; word += 1L << 32) {
            body.putLong(word);
        }
        return body.array();
    }

    long lastEntry(long ledgerId) {
        TreeMap<Long, byte[]> entries = ledger(ledgerId).entries;
        return entries.isEmpty() ? -1 : entries.lastKey();
    }

    private LedgerModel ledger(long ledgerId) {
        return ledgers.computeIfAbsent(ledgerId, id -> new LedgerModel());
    }

    // ---- checks

    /** Checks that every acknowledged entry and fence is stored, and that no damage is reported. */
    void verify() {
        assertThat(store.suspect()).as("the store is suspect").isFalse();
        assertThat(verifyOrCountDamage()).as("damaged entries").isZero();
    }

    /**
     * Checks that no wrong entry is served, and that no acknowledged entry or fence is reported as absent. Returns the
     * number of entries that are reported as damaged.
     */
    int verifyOrCountDamage() {
        int damaged = 0;
        for (long ledgerId : ledgers.keySet()) {
            LedgerModel ledger = ledger(ledgerId);
            // In ascending order, the read cache would serve most entries without a lookup in the index.
            for (long entryId : ledger.entries.descendingKeySet()) {
                ReadOutcome outcome = read(ledgerId, entryId);
                if (outcome instanceof ReadOutcome.Found found) {
                    checkBody(ledgerId, entryId, found.body());
                } else if (outcome instanceof ReadOutcome.Damaged) {
                    damaged++;
                } else if (ledger.acknowledged.contains(entryId)) {
                    throw new AssertionError("entry %d of ledger %d is absent".formatted(entryId, ledgerId));
                }
            }
            if (ledger.fenced) {
                StoredLedger state = on(ledgerId, () -> store.load(ledgerId, owner(ledgerId)));
                assertThat(state != null && (state.fenced() || state.suspect()))
                        .as("ledger %d is fenced", ledgerId)
                        .isTrue();
            }
        }
        return damaged;
    }

    /** Like {@link #verify}, but also compares listings, batch reads and strided reads. No append may be lost. */
    void verifyAllReads() {
        verify();
        ledgers.forEach((ledgerId, ledger) -> {
            long[] ids = on(ledgerId, () -> store.entries(ledgerId, owner(ledgerId)));
            assertThat(Arrays.stream(ids == null ? new long[0] : ids).boxed())
                    .containsExactlyElementsOf(ledger.entries.keySet());
            for (int i = 0; ids != null && i < ids.length; i += 11) {
                verifyBatch(ledgerId, ids[i]);
                checkUnverifiedRead(ledgerId, ids[i]);
                verifyStridedRead(ledgerId, ids[i], 1 + i % 3);
            }
        });
    }

    private void verifyBatch(long ledgerId, long first) {
        List<ByteBuf> batch = on(ledgerId, () -> store.readBatch(ledgerId, first, 50, 1 << 20, owner(ledgerId)));
        assertThat(batch).isNotEmpty();
        for (int i = 0; i < batch.size(); i++) {
            checkBody(ledgerId, first + i, batch.get(i));
        }
    }

    private void verifyStridedRead(long ledgerId, long first, int stride) {
        StoredRecords found =
                on(ledgerId, () -> store.readRecords(ledgerId, first, stride, 50, 1 << 20, owner(ledgerId)));
        assertThat(found.count()).isPositive();
        Records records = new Records(found.bytes());
        for (long entryId = first; entryId < first + (long) found.count() * stride; entryId += stride) {
            assertThat(records.next()).isTrue();
            assertThat(records.entryId()).isEqualTo(entryId);
            checkBody(ledgerId, entryId, records.body());
        }
        assertThat(records.next()).isFalse();
        found.release();
    }

    /** Checks the entries of an unverified read, and returns their layout, or null if the store declines. */
    @Nullable
    RunLayout checkUnverifiedRead(long ledgerId, long first) {
        UnverifiedRecords found = on(ledgerId, () -> store.readUnverified(query(ledgerId, first), owner(ledgerId)));
        if (found == null) {
            return null;
        }
        Records records = Records.of(found.bytes(), found.layout());
        for (int i = 0; i < found.count(); i++) {
            assertThat(records.next()).isTrue();
            checkBody(ledgerId, first + i, records.body());
        }
        Records all = Records.of(found.bytes(), new RunLayout(0, found.layout().journal()));
        while (all.next()) {
            assertThat(all.ledgerId()).isEqualTo(ledgerId);
        }
        found.release();
        return found.layout();
    }

    /** Reads as a connection that sends files does, and returns whether the store has lent a file. */
    boolean lendFile(long ledgerId, long first) {
        var query = new UnverifiedRecords.Query(ledgerId, first, 150, 128 << 10, 1 << 20, true);
        UnverifiedRecords found = on(ledgerId, () -> store.readUnverified(query, owner(ledgerId)));
        return found != null && found.file() != null;
    }

    static UnverifiedRecords.Query query(long ledgerId, long first) {
        return new UnverifiedRecords.Query(ledgerId, first, 150, 1 << 20, 1 << 20, false);
    }

    private void checkBody(long ledgerId, long entryId, ByteBuf body) {
        byte[] bytes = ByteBufUtil.getBytes(body);
        body.release();
        if (!Arrays.equals(bytes, ledger(ledgerId).entries.get(entryId))) {
            throw new AssertionError("entry %d of ledger %d has wrong content".formatted(entryId, ledgerId));
        }
    }

    ReadOutcome read(long ledgerId, long entryId) {
        return on(ledgerId, () -> store.read(ledgerId, entryId, owner(ledgerId)));
    }

    // ---- inspection

    /** Returns the bytes that flushes have adopted since the last start. */
    long adoptedBytes() {
        return metric("daybook.entrylog.adopted.bytes");
    }

    /** Returns the number of journals that write to a bulk file. */
    long bulkJournals() {
        return metric("daybook.journal.bulk");
    }

    long metric(String name) {
        return metrics.series().stream()
                .filter(series -> series.name().equals(name))
                .mapToLong(Metrics.Series::value)
                .sum();
    }

    /** Returns whether {@code file} has the header of a bulk file, which is also true for an adopted entry log. */
    boolean isBulkFile(Path file) {
        byte[] content = node.disk().content(file);
        return content.length > BULK_FLAG_OFFSET
                && new String(content, 0, 4, US_ASCII).equals("DBJF")
                && content[BULK_FLAG_OFFSET] == 1;
    }

    List<Path> entryLogs() {
        return await(disk.list(ENTRIES, main())).stream()
                .filter(Layout::isEntryLog)
                .map(ENTRIES::resolve)
                .toList();
    }

    List<String> spareFiles() {
        return await(disk.list(ENTRIES, main())).stream()
                .filter(name -> name.startsWith("spare-"))
                .toList();
    }

    List<Path> adoptedFiles() {
        return entryLogs().stream().filter(this::isBulkFile).toList();
    }

    List<Path> journalFiles() {
        return await(disk.list(JOURNAL, main())).stream()
                .filter(name -> Layout.journalNumber(name) > 0)
                .map(JOURNAL::resolve)
                .toList();
    }

    // ---- running the simulation

    Loop main() {
        return node.loop("main");
    }

    Loop owner(long ledgerId) {
        return owners.of(ledgerId);
    }

    /** Returns a higher ledger id whose appends reach the journal in order with those of {@code ledgerId}. */
    long nextLedgerOnSameLoop(long ledgerId) {
        long other = ledgerId + 1;
        while (owner(other) != owner(ledgerId)) {
            other++;
        }
        return other;
    }

    private <T> T on(long ledgerId, Supplier<Promise<T>> operation) {
        Promise<T> result = main().promise();
        owner(ledgerId).execute(() -> result.follow(operation.get()));
        return await(result);
    }

    <T> T await(Promise<T> promise) {
        runUntil(promise::isDone);
        return world.await(promise);
    }

    void runUntil(BooleanSupplier condition) {
        boolean reached = world.runUntil(() -> disk.steps >= lastStep || condition.getAsBoolean(), TIMEOUT);
        if (disk.steps >= lastStep) {
            lastStep = Integer.MAX_VALUE;
            throw new StepReached();
        }
        assertThat(reached).as("finished in time; failures: %s", failures).isTrue();
    }
}
