package io.daybook.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.bookie.server.BookieConfig;
import io.daybook.bookie.tools.EntryLogFiles;
import io.daybook.bookie.tools.EntryLogFiles.EntryFile;
import io.daybook.bookie.tools.JournalInspection;
import io.daybook.bookie.tools.StoppedBookie;
import io.daybook.cli.BulkFiles;
import io.daybook.cli.SingleCopyLoad;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.client.LedgerClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** A cluster whose only bookie is a process that {@link BulkKillTest} kills. Not thread-safe. */
@SuppressWarnings("NullAway.Init") // startBookie sets them
final class KilledBookie implements AutoCloseable {
    private static final int[] ENTRY_BYTES = {1 << 10, 1 << 10, 10 << 10, 200 << 10};
    // The most bytes that are written between the first adoption and the kill. They span several flushes.
    private static final int BYTES_BEFORE_KILL_MAX = 16 << 20;
    // About the number of file events of one flush, from the link to the second copy of the manifest.
    private static final int FLUSH_EVENTS_MAX = 9;
    // The number of kills that a ledger goes through before it is checked for the second time and deleted.
    private static final int KILLS_PER_LEDGER = 3;
    // One in this many kills follows the reuse of files. The bookie takes up to 10 s to notice their deletion.
    private static final int KILLS_PER_REUSE = 8;
    // Enough for several bulk files.
    private static final int SPARE_BYTES = 24 << 20;

    /** What the files show about the moment of a kill. */
    enum Moment {
        /** The journal was writing to a bulk file, and no bulk file had a second name. */
        BULK_WRITE,
        /** A flush had linked a bulk file, but had not added it to the manifest. */
        LINKED,
        /** A flush had added a bulk file to the manifest, but the journal had not deleted its name of the file. */
        LISTED,
        /** The journal had fallen back to a zero-filled file, for example because the load had stalled. */
        NOT_BULK
    }

    private final Path home;
    private final EmbeddedBookies zooKeeper = EmbeddedBookies.start(0);
    private final LedgerClient client =
            LedgerClients.connect(zooKeeper.uri().toString()).join();
    private final BookieConfig config;
    // The ledgers that have not been deleted, by kill.
    private final ArrayDeque<List<SingleCopyLoad>> kept = new ArrayDeque<>();
    private DaybookProcess bookie;
    private AdminPort admin;
    private int kills;

    /** Creates a cluster whose bookie is not running yet, and will have its directories under {@code home}. */
    KilledBookie(Path home) {
        this.home = home;
        this.config = BookieConfig.in(home, zooKeeper.uri(), 0);
    }

    /** Kills the bookie under bulk load, restarts it, and checks that it has every acknowledged entry. */
    Moment killAndVerify(Random random) throws Exception {
        List<SingleCopyLoad> loads = killUnderLoad(random);
        Moment moment = inspectFiles();
        startBookie();
        loads.forEach(load -> load.verify(client));
        kept.add(loads);
        if (kept.size() == KILLS_PER_LEDGER) {
            verifyAndDelete(kept.remove());
        }
        assertNoDamageReported();
        return moment;
    }

    /** Checks and deletes the remaining ledgers, and waits until the bookie has deleted all adopted files. */
    void verifyAndDeleteAll() throws Exception {
        kept.forEach(this::verifyAndDelete);
        Awaiting.until(
                "the adopted files of the deleted ledgers are collected",
                () -> BulkFiles.in(config.layout().entries()).isEmpty());
        assertNoDamageReported();
    }

    /** Starts load on new ledgers, and kills the bookie some time after it has adopted a file. */
    private List<SingleCopyLoad> killUnderLoad(Random random) throws Exception {
        if (kills++ % KILLS_PER_REUSE == 0) {
            makeSpares();
        }
        double spareBefore = spareBytes();
        double adoptedBefore = adoptedBytes();
        List<SingleCopyLoad> loads = new ArrayList<>();
        for (int i = random.nextInt(2); i < 2; i++) {
            loads.add(SingleCopyLoad.bulk(client, ENTRY_BYTES[random.nextInt(ENTRY_BYTES.length)]));
        }
        loads.add(SingleCopyLoad.trickle(client));
        Awaiting.until("the bookie adopts a bulk file, and takes a spare if it has one", () -> {
            loads.get(0).awaitMore(1 << 20);
            return adoptedBytes() > adoptedBefore && (spareBefore == 0 || spareBytes() < spareBefore);
        });
        loads.get(0).awaitMore(random.nextInt(BYTES_BEFORE_KILL_MAX) / (loads.size() - 1));
        loads.forEach(SingleCopyLoad::assertRunning);
        if (random.nextInt(3) == 0) {
            bookie.kill();
        } else {
            killDuringFlush(1 + random.nextInt(FLUSH_EVENTS_MAX));
        }
        loads.forEach(SingleCopyLoad::abandon);
        return loads;
    }

    private double adoptedBytes() throws Exception {
        return admin.metric("daybook_entrylog_adopted_bytes_total(?:\\{.*})?");
    }

    private double spareBytes() throws Exception {
        return admin.metric("daybook_entrylog_spare_bytes(?:\\{.*})?");
    }

    /**
     * Writes and deletes a ledger without reading it, because a bookie reuses only files that it has written and not
     * sent. No other load runs, because a saturated bookie searches for deleted ledgers only once a minute.
     */
    private void makeSpares() throws Exception {
        double adoptedBefore = adoptedBytes();
        SingleCopyLoad load = SingleCopyLoad.bulk(client, 10 << 10);
        Awaiting.until("the bookie adopts several bulk files", () -> {
            load.awaitMore(1 << 20);
            return adoptedBytes() - adoptedBefore > 2 * SPARE_BYTES;
        });
        load.finish();
        delete(load);
        Awaiting.until("the bookie keeps the files of the deleted ledger", () -> spareBytes() > SPARE_BYTES);
    }

    /** Kills the bookie right after it has created or changed files in the directory of the entry logs so many times. */
    private void killDuringFlush(int events) throws IOException, InterruptedException {
        Path entries = config.layout().entries();
        try (WatchService watcher = entries.getFileSystem().newWatchService()) {
            entries.register(watcher, StandardWatchEventKinds.ENTRY_CREATE, StandardWatchEventKinds.ENTRY_MODIFY);
            for (int seen = 0; seen < events; ) {
                WatchKey key = watcher.poll(1, TimeUnit.MINUTES);
                assertThat(key).as("a flush").isNotNull();
                seen += key.pollEvents().size();
                key.reset();
            }
            bookie.kill();
        }
    }

    /** Checks that the killed bookie's files show no loss, and determines what the bookie was doing. */
    private Moment inspectFiles() throws IOException {
        try (StoppedBookie stopped = StoppedBookie.open(config)) {
            JournalInspection journal = JournalInspection.run(stopped, config.journal(), null);
            assertThat(journal.healthy()).as(journal.end().reason()).isTrue();
            EntryLogFiles entryLogs = EntryLogFiles.of(stopped);
            assertThat(entryLogs.manifest().suspect()).as("the suspect flag").isFalse();
            Path journalDirectory = config.layout().journal();
            for (Path bulkFile : BulkFiles.in(journalDirectory)) {
                for (EntryFile file : entryLogs.all()) {
                    if (file.path() != null && Files.isSameFile(file.path(), bulkFile)) {
                        return file.listing() == null ? Moment.LINKED : Moment.LISTED;
                    }
                }
            }
            Path last = Layout.journalFile(journalDirectory, journal.end().file());
            return BulkFiles.isBulkFile(last) ? Moment.BULK_WRITE : Moment.NOT_BULK;
        }
    }

    private void assertNoDamageReported() throws Exception {
        assertThat(bookie.errors().lines())
                .filteredOn(line ->
                        line.matches("(?i).*(Z ERROR |suspect|damaged|corrupt|rebuilding|cannot turn|cannot reuse).*"))
                .isEmpty();
        assertThat(admin.metric("daybook_repair_suspect_ledgers(?:\\{.*})?")).isZero();
    }

    private void verifyAndDelete(List<SingleCopyLoad> loads) {
        for (SingleCopyLoad load : loads) {
            load.verify(client);
            delete(load);
        }
    }

    private void delete(SingleCopyLoad load) {
        client.delete(load.ledger(), OpenOptions.DEFAULT).join();
    }

    /** Starts the bookie with a small write cache, so that a flush is running most of the time. */
    void startBookie() throws IOException {
        bookie = DaybookProcess.bookie(
                home,
                zooKeeper.uri().toString(),
                "memory=128MiB",
                "bookie.journal.file-size-max=16MiB",
                "bookie.storage.write-cache=8MiB",
                "bookie.storage.file-size-max=64MiB",
                "bookie.storage.flush-interval=1s",
                "bookie.gc.wait=1s");
        admin = new AdminPort(
                bookie.awaitReady().replaceAll(".*admin=", ""), config.layout().data());
    }

    @Override
    public void close() throws InterruptedException {
        if (bookie != null) {
            bookie.kill();
        }
        client.close();
        zooKeeper.close();
    }
}
