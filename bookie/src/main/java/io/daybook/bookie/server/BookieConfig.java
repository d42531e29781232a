package io.daybook.bookie.server;

import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.base.seam.HostPort;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.gc.GcConfig;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.repair.RepairConfig;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.metadata.MetadataUri;
import io.netty.util.internal.PlatformDependent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * All settings of one bookie: sections {@code bookie} and {@code metadata}, and the key {@code memory}.
 *
 * @param bind where to listen; port 0 takes any free one
 * @param advertised host under which clients reach the bookie
 * @param id name in metadata; null: the one that its directories have, or a new one
 * @param frameSizeMax largest frame taken or sent, with its length
 * @param firstTouchCheck whether a ledger is looked up in metadata before the bookie keeps anything of it (R65a)
 * @param readOnly whether the bookie takes no new entries from the start
 * @param lossAccepted whether to start, as a new incarnation, when directories are empty or older than they were (R79)
 * @param loops threads that own connections and ledgers
 * @param memory bound of caches and queues together, outside the Java heap
 * @param metadata where the cluster's metadata is
 * @param sessionTimeout how long the bookie may be out of touch with it before it counts as down
 * @param labels where the bookie stands, for placement; published in its registration
 * @param gc how the room of deleted ledgers is freed
 * @param repair how the bookie helps to replace lost copies
 * @param admin where its admin server listens
 * @param security who may talk to the bookie, and how
 */
public record BookieConfig(
        HostPort bind,
        String advertised,
        @Nullable BookieId id,
        DataSize frameSizeMax,
        boolean firstTouchCheck,
        boolean readOnly,
        boolean lossAccepted,
        int loops,
        DataSize memory,
        MetadataUri metadata,
        Duration sessionTimeout,
        JournalConfig journal,
        StorageConfig storage,
        Labels labels,
        GcConfig gc,
        RepairConfig repair,
        AdminConfig admin,
        SecurityConfig security) {

    private static final int PORT = 3181;
    private static final Set<String> ANY_HOST = Set.of("0.0.0.0", "::");
    private static final DataSize MEMORY = DataSize.mebibytes(256);
    private static final DataSize MEMORY_MIN = DataSize.mebibytes(32);
    private static final DataSize FRAME_SIZE_MAX = DataSize.mebibytes(5);
    private static final int LOOPS_MAX = 64;

    // how the memory is divided, in percent; the rest is what the buffers of requests take beyond their bytes
    private static final int WRITE_CACHES = 40;
    private static final int READ_CACHES = 15;
    private static final int REQUESTS = 15;
    private static final int INDEX = 15;

    public BookieConfig {
        Check.argument(loops > 0 && loops <= LOOPS_MAX, "loops is %s but must be between 1 and %s", loops, LOOPS_MAX);
        Check.argument(memory.compareTo(MEMORY_MIN) >= 0, "memory is %s but must be at least %s", memory, MEMORY_MIN);
    }

    /** In clear, for everybody. */
    public BookieConfig(
            HostPort bind,
            String advertised,
            @Nullable BookieId id,
            DataSize frameSizeMax,
            boolean firstTouchCheck,
            boolean readOnly,
            boolean lossAccepted,
            int loops,
            DataSize memory,
            MetadataUri metadata,
            Duration sessionTimeout,
            JournalConfig journal,
            StorageConfig storage,
            Labels labels,
            GcConfig gc,
            RepairConfig repair,
            AdminConfig admin) {
        this(
                bind,
                advertised,
                id,
                frameSizeMax,
                firstTouchCheck,
                readOnly,
                lossAccepted,
                loops,
                memory,
                metadata,
                sessionTimeout,
                journal,
                storage,
                labels,
                gc,
                repair,
                admin,
                SecurityConfig.OPEN);
    }

    /** With an admin server as it is by default. */
    public BookieConfig(
            HostPort bind,
            String advertised,
            @Nullable BookieId id,
            DataSize frameSizeMax,
            boolean firstTouchCheck,
            boolean readOnly,
            boolean lossAccepted,
            int loops,
            DataSize memory,
            MetadataUri metadata,
            Duration sessionTimeout,
            JournalConfig journal,
            StorageConfig storage,
            Labels labels,
            GcConfig gc,
            RepairConfig repair) {
        this(
                bind,
                advertised,
                id,
                frameSizeMax,
                firstTouchCheck,
                readOnly,
                lossAccepted,
                loops,
                memory,
                metadata,
                sessionTimeout,
                journal,
                storage,
                labels,
                gc,
                repair,
                AdminConfig.DEFAULT);
    }

    /** With repair as it is by default. */
    public BookieConfig(
            HostPort bind,
            String advertised,
            @Nullable BookieId id,
            DataSize frameSizeMax,
            boolean firstTouchCheck,
            boolean readOnly,
            boolean lossAccepted,
            int loops,
            DataSize memory,
            MetadataUri metadata,
            Duration sessionTimeout,
            JournalConfig journal,
            StorageConfig storage,
            Labels labels,
            GcConfig gc) {
        this(
                bind,
                advertised,
                id,
                frameSizeMax,
                firstTouchCheck,
                readOnly,
                lossAccepted,
                loops,
                memory,
                metadata,
                sessionTimeout,
                journal,
                storage,
                labels,
                gc,
                RepairConfig.DEFAULT);
    }

    /** With garbage collection as it is by default. */
    public BookieConfig(
            HostPort bind,
            String advertised,
            @Nullable BookieId id,
            DataSize frameSizeMax,
            boolean firstTouchCheck,
            boolean readOnly,
            boolean lossAccepted,
            int loops,
            DataSize memory,
            MetadataUri metadata,
            Duration sessionTimeout,
            JournalConfig journal,
            StorageConfig storage,
            Labels labels) {
        this(
                bind,
                advertised,
                id,
                frameSizeMax,
                firstTouchCheck,
                readOnly,
                lossAccepted,
                loops,
                memory,
                metadata,
                sessionTimeout,
                journal,
                storage,
                labels,
                GcConfig.DEFAULT);
    }

    /** A bookie that keeps everything below {@code folder}, listens on a loopback port, and has defaults for the rest. */
    public static BookieConfig in(Path folder, MetadataUri metadata, int port) {
        return new BookieConfig(
                new HostPort("127.0.0.1", port),
                "127.0.0.1",
                null,
                FRAME_SIZE_MAX,
                true,
                false,
                false,
                defaultLoops(),
                MEMORY,
                metadata,
                Duration.ofSeconds(10),
                JournalConfig.in(folder.resolve("journal")),
                defaultStorage(List.of(folder.resolve("data")), MEMORY),
                Labels.NONE);
    }

    private static StorageConfig defaultStorage(List<Path> directories, DataSize memory) {
        DataSize readCache = percent(memory, READ_CACHES);
        return new StorageConfig(
                directories,
                percent(memory, WRITE_CACHES),
                readCache,
                readCache.compareTo(DataSize.mebibytes(1)) < 0 ? readCache : DataSize.mebibytes(1),
                percent(memory, INDEX),
                DataSize.gibibytes(1),
                Duration.ofSeconds(60));
    }

    /** Reads a whole configuration; problems are recorded in the sections. {@code root} is the top of the file. */
    public static BookieConfig from(ConfigSection root) {
        ConfigSection bookie = root.section("bookie");
        DataSize memory = root.size("memory", defaultMemory(), MEMORY_MIN, DataSize.gibibytes(1024));
        Path folder = bookie.path("folder", Path.of("daybook-data"));
        String bind = bookie.text("bind", "127.0.0.1");
        JournalConfig journal = JournalConfig.from(bookie.section("journal"), folder.resolve("journal"));
        StorageConfig storage = StorageConfig.from(
                bookie.section("storage"),
                folder.resolve("data"),
                percent(memory, WRITE_CACHES),
                percent(memory, READ_CACHES),
                percent(memory, INDEX));
        Labels labels = labels(bookie);
        ConfigSection metadata = root.section("metadata");
        return new BookieConfig(
                new HostPort(bind.isEmpty() ? "127.0.0.1" : bind, bookie.integer("port", PORT, 0, 65_535)),
                bookie.text("advertised", bind.isEmpty() ? "127.0.0.1" : bind),
                id(bookie),
                bookie.size("frame-size-max", FRAME_SIZE_MAX, DataSize.kibibytes(64), DataSize.mebibytes(64)),
                bookie.bool("first-touch-check", true),
                bookie.bool("read-only", false),
                bookie.bool("accept-data-loss", false),
                loops(bookie, journal.directories().size()),
                memory,
                uri(metadata),
                metadata.duration(
                        "session-timeout", Duration.ofSeconds(10), Duration.ofSeconds(1), Duration.ofMinutes(5)),
                journal,
                storage,
                labels,
                GcConfig.from(bookie.section("gc")),
                RepairConfig.from(bookie.section("repair")),
                AdminConfig.from(bookie.section("admin")),
                SecurityConfig.from(bookie));
    }

    /** Each journal serves the ledgers of some loops: fewer loops would leave a journal without any. */
    private static int loops(ConfigSection bookie, int journals) {
        int loops = bookie.integer("loops", Math.max(defaultLoops(), journals), 1, LOOPS_MAX);
        if (loops < journals) {
            bookie.problem("loops", "is %d but must be at least the number of journals, %d".formatted(loops, journals));
        }
        return loops;
    }

    private static @Nullable BookieId id(ConfigSection bookie) {
        String id = bookie.text("id", "");
        if (id.isEmpty()) {
            return null;
        }
        if (!BookieId.valid(id)) {
            bookie.problem("id", "'%s' is not a bookie id: use letters, digits, '-', '_', '.' and ':'".formatted(id));
            return null;
        }
        return new BookieId(id);
    }

    private static Labels labels(ConfigSection bookie) {
        try {
            return Labels.parse(bookie.text("labels", ""));
        } catch (IllegalArgumentException malformed) {
            bookie.problem("labels", String.valueOf(malformed.getMessage()));
            return Labels.NONE;
        }
    }

    private static MetadataUri uri(ConfigSection metadata) {
        String text = metadata.text("uri", "zk+hierarchical://127.0.0.1:2181/ledgers");
        try {
            return MetadataUri.parse(text);
        } catch (IllegalArgumentException malformed) {
            metadata.problem("uri", String.valueOf(malformed.getMessage()));
            return MetadataUri.parse("zk://127.0.0.1:2181/ledgers");
        }
    }

    /** Less in a small container, where Java allows less outside its heap. */
    private static DataSize defaultMemory() {
        long allowed = PlatformDependent.maxDirectMemory() >> 20 << 20;
        return DataSize.bytes(Math.max(MEMORY_MIN.bytes(), Math.min(MEMORY.bytes(), allowed)));
    }

    /** One loop per two processors: the journal, the flusher and the kernel want some too. */
    private static int defaultLoops() {
        return Math.max(1, Math.min(16, Runtime.getRuntime().availableProcessors() / 2));
    }

    private static DataSize percent(DataSize of, int percent) {
        return DataSize.bytes(Math.max(of.bytes() / 100 * percent, 1 << 20));
    }

    /** Largest frame that the bookie takes: one whose entry would not fit into a record of the journal could only be refused, again and again. */
    public DataSize frameSizeTaken() {
        return frameSizeMax.compareTo(JournalConfig.RECORD_SIZE_MAX) <= 0
                ? frameSizeMax
                : JournalConfig.RECORD_SIZE_MAX;
    }

    /** What requests and answers may hold: no more than the journal may queue, if that is enough for two frames. */
    public ServerLimits limits() {
        DataSize share = percent(memory, REQUESTS);
        DataSize queue = journal.queueSizeMax();
        return ServerLimits.within(share.compareTo(queue) < 0 ? share : queue, frameSizeTaken());
    }

    /**
     * The journal with a queue for all that {@link #limits} let in, so that it never refuses an entry because its disk is slow: a stock writer would replace the
     * bookie. Each loop may take one request more than it has room for, and the records of small entries take up to twice as much as the entries.
     */
    JournalConfig journalForAll() {
        long most =
                limits().totalBytes().bytes() + 2L * loops * frameSizeTaken().bytes();
        return journal.withQueueSizeMax(
                DataSize.bytes(Math.max(most, journal.queueSizeMax().bytes())));
    }

    /** Where everything is. */
    public Layout layout() {
        return Layout.of(journal.directories(), storage.directories());
    }

    /** Where others find the admin server, or null if there is none, or none that knows its port yet. */
    public @Nullable HostPort adminAddress() {
        if (!admin.on() || admin.bind().port() == 0) {
            return null;
        }
        String host = admin.bind().host();
        return new HostPort(
                ANY_HOST.contains(host) ? advertised : host, admin.bind().port());
    }

    /** This configuration with other switches. */
    public BookieConfig with(boolean checkFirstTouch, boolean startReadOnly) {
        return with(bind, advertised, id, checkFirstTouch, startReadOnly, memory, sessionTimeout, storage);
    }

    /** This configuration with another host to listen on and to be reached under. */
    public BookieConfig withHost(String host) {
        HostPort other = new HostPort(host, bind.port());
        return with(other, host, id, firstTouchCheck, readOnly, memory, sessionTimeout, storage);
    }

    /** This configuration with a name of its own, which does not depend on the address. */
    public BookieConfig withId(BookieId name) {
        return with(bind, advertised, name, firstTouchCheck, readOnly, memory, sessionTimeout, storage);
    }

    /** This configuration with another session time-out. */
    public BookieConfig withSessionTimeout(Duration timeout) {
        return with(bind, advertised, id, firstTouchCheck, readOnly, memory, timeout, storage);
    }

    /** This configuration with another bound for caches and queues; sections keep their sizes. */
    public BookieConfig withMemory(DataSize other) {
        StorageConfig divided = defaultStorage(storage.directories(), other);
        StorageConfig resized = new StorageConfig(
                storage.directories(),
                divided.writeCache(),
                divided.readCache(),
                storage.readAhead().compareTo(divided.readCache()) < 0 ? storage.readAhead() : divided.readCache(),
                divided.indexCache(),
                storage.fileSizeMax(),
                storage.flushInterval());
        return with(bind, advertised, id, firstTouchCheck, readOnly, other, sessionTimeout, resized);
    }

    /** This configuration for a bookie that was at {@code address} and goes on there with these storage directories alone: what others had is lost. */
    public BookieConfig goingOn(HostPort address, List<Path> directories) {
        return new BookieConfig(
                new HostPort(bind.host(), address.port()),
                advertised,
                id,
                frameSizeMax,
                firstTouchCheck,
                readOnly,
                true,
                loops,
                memory,
                metadata,
                sessionTimeout,
                journal,
                storage.with(directories),
                labels,
                gc,
                repair,
                admin,
                security);
    }

    /** This configuration with another part in repairs. */
    public BookieConfig withRepair(RepairConfig other) {
        return with(journal, gc, other, admin, security);
    }

    /** This configuration with another admin server. */
    public BookieConfig withAdmin(AdminConfig other) {
        return with(journal, gc, repair, other, security);
    }

    /** This configuration with other rules for who may talk to the bookie. */
    public BookieConfig withSecurity(SecurityConfig other) {
        return with(journal, gc, repair, admin, other);
    }

    /** This configuration with other times for garbage. */
    public BookieConfig withGc(GcConfig other) {
        return with(journal, other, repair, admin, security);
    }

    /** This configuration with another journal. */
    public BookieConfig withJournal(JournalConfig other) {
        return with(other, gc, repair, admin, security);
    }

    private BookieConfig with(
            JournalConfig newJournal,
            GcConfig newGc,
            RepairConfig newRepair,
            AdminConfig newAdmin,
            SecurityConfig newSecurity) {
        return new BookieConfig(
                bind,
                advertised,
                id,
                frameSizeMax,
                firstTouchCheck,
                readOnly,
                lossAccepted,
                loops,
                memory,
                metadata,
                sessionTimeout,
                newJournal,
                storage,
                labels,
                newGc,
                newRepair,
                newAdmin,
                newSecurity);
    }

    private BookieConfig with(
            HostPort newBind,
            String newAdvertised,
            @Nullable BookieId newId,
            boolean newFirstTouchCheck,
            boolean newReadOnly,
            DataSize newMemory,
            Duration newSessionTimeout,
            StorageConfig newStorage) {
        return new BookieConfig(
                newBind,
                newAdvertised,
                newId,
                frameSizeMax,
                newFirstTouchCheck,
                newReadOnly,
                lossAccepted,
                loops,
                newMemory,
                metadata,
                newSessionTimeout,
                journal,
                newStorage,
                labels,
                gc,
                repair,
                admin,
                security);
    }
}
