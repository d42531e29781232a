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
import io.daybook.ledger.metadata.MetadataSecurity;
import io.daybook.ledger.metadata.MetadataUri;
import io.netty.util.internal.PlatformDependent;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * All settings of a bookie: the sections {@code bookie} and {@code metadata} and the key {@code memory} of the
 * configuration file. Create one with {@link #builder}.
 *
 * @param bind the address to listen on; port 0 selects a free port
 * @param advertised the host at which clients reach the bookie
 * @param id the bookie's id; null to use the id stored in its directories, or to generate one
 * @param frameSizeMax the maximum size of a request or response frame, including its length prefix
 * @param firstTouchCheck whether the bookie looks a ledger up in the metadata store before it stores anything for it
 * @param readOnly whether the bookie starts in read-only mode
 * @param lossAccepted whether the bookie may start, as a new incarnation, although directories are empty or were
 *     restored from an older copy
 * @param loops the number of event loop threads that serve connections and ledgers
 * @param memory the off-heap memory for all caches and queues
 * @param metadata the location of the cluster's metadata, with the TLS and SASL settings for ZooKeeper
 * @param sessionTimeout how long the bookie may be out of contact with the metadata store before it counts as down
 * @param journal the settings of the journals
 * @param storage the settings of entry logs, index and caches
 * @param labels the bookie's location, such as zone and rack, which it publishes for placement
 * @param gc the settings of garbage collection
 * @param repair the settings of re-replication
 * @param admin the settings of the admin server
 * @param security the settings of TLS, authentication and authorization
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
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);

    // The share of the memory that requests may hold. StorageConfig has the shares of the caches.
    private static final int REQUESTS_PERCENT = 15;

    public BookieConfig {
        Check.argument(loops > 0 && loops <= LOOPS_MAX, "loops is %s but must be between 1 and %s", loops, LOOPS_MAX);
        Check.argument(memory.compareTo(MEMORY_MIN) >= 0, "memory is %s but must be at least %s", memory, MEMORY_MIN);
    }

    /**
     * Creates a configuration without encryption or access control.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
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

    /**
     * Creates a configuration with the default admin server and security.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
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

    /**
     * Creates a configuration with the default repair, admin server and security.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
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

    /**
     * Creates a configuration with the default garbage collection, repair, admin server and security.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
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

    /**
     * Returns the default configuration of a bookie that listens on loopback.
     *
     * @param folder the parent of the journal and data directories
     * @param metadata the location of the cluster's metadata
     * @param port the port to listen on, or 0 for a free port
     */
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
                SESSION_TIMEOUT,
                JournalConfig.in(folder.resolve("journal")),
                defaultStorage(List.of(folder.resolve("data")), MEMORY),
                Labels.NONE,
                GcConfig.DEFAULT,
                RepairConfig.DEFAULT,
                AdminConfig.DEFAULT,
                SecurityConfig.OPEN);
    }

    private static StorageConfig defaultStorage(List<Path> directories, DataSize memory) {
        return StorageConfig.builder(directories, memory).build();
    }

    /**
     * Reads the bookie's settings. Invalid values do not throw, but are recorded as problems of the configuration.
     *
     * @param root the top-level section of the configuration
     */
    public static BookieConfig from(ConfigSection root) {
        ConfigSection bookie = root.section("bookie");
        DataSize memory = root.size("memory", defaultMemory(), MEMORY_MIN, DataSize.gibibytes(1024));
        Path folder = bookie.path("folder", Path.of("daybook-data"));
        String bind = bookie.text("bind", "127.0.0.1");
        JournalConfig journal = JournalConfig.from(bookie.section("journal"), folder.resolve("journal"));
        StorageConfig defaults = defaultStorage(List.of(folder.resolve("data")), memory);
        StorageConfig storage = StorageConfig.from(
                bookie.section("storage"),
                folder.resolve("data"),
                defaults.writeCache(),
                defaults.readCache(),
                defaults.indexCache());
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
                uri(metadata).withSecurity(MetadataSecurity.from(metadata)),
                metadata.duration("session-timeout", SESSION_TIMEOUT, Duration.ofSeconds(1), Duration.ofMinutes(5)),
                journal,
                storage,
                labels,
                GcConfig.from(bookie.section("gc")),
                RepairConfig.from(bookie.section("repair")),
                AdminConfig.from(bookie.section("admin")),
                SecurityConfig.from(bookie));
    }

    /**
     * Reads the number of loops. Each loop writes to one journal, so fewer loops than journals would leave a journal
     * unused.
     */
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

    /** Lowers the default in a small container, where the JVM allows less direct memory. */
    private static DataSize defaultMemory() {
        long allowed = PlatformDependent.maxDirectMemory() >> 20 << 20;
        return DataSize.bytes(Math.max(MEMORY_MIN.bytes(), Math.min(MEMORY.bytes(), allowed)));
    }

    /** Uses one loop per two processors, which leaves CPU time for the journal, the flusher and the kernel. */
    private static int defaultLoops() {
        return Math.max(1, Math.min(16, Runtime.getRuntime().availableProcessors() / 2));
    }

    private static DataSize percent(DataSize of, int percent) {
        return DataSize.bytes(Math.max(of.bytes() / 100 * percent, 1 << 20));
    }

    /**
     * Returns the effective maximum frame size. It is {@link #frameSizeMax}, limited to the size of a journal record,
     * because a larger entry could never be stored.
     */
    public DataSize frameSizeTaken() {
        return frameSizeMax.compareTo(JournalConfig.RECORD_SIZE_MAX) <= 0
                ? frameSizeMax
                : JournalConfig.RECORD_SIZE_MAX;
    }

    /**
     * Returns the limits for requests and responses in flight. They get a share of {@link #memory}, but no more than
     * the journal's queue size, and always enough for two frames.
     */
    public ServerLimits limits() {
        DataSize share = percent(memory, REQUESTS_PERCENT);
        DataSize queue = journal.queueSizeMax();
        return ServerLimits.within(share.compareTo(queue) < 0 ? share : queue, frameSizeTaken());
    }

    /**
     * Returns the journal configuration with a queue that is large enough for all requests that {@link #limits} admits.
     * A slow disk then never causes the journal to reject an entry. This matters because a BookKeeper writer replaces a
     * bookie that rejects an add.
     *
     * <p>The extra space is needed because each loop can exceed its limit by one request, and because the journal
     * record of a small entry can be twice as large as the entry.
     */
    JournalConfig journalWithSufficientQueue() {
        long required =
                limits().totalBytes().bytes() + 2L * loops * frameSizeTaken().bytes();
        return journal.withQueueSizeMax(
                DataSize.bytes(Math.max(required, journal.queueSizeMax().bytes())));
    }

    /** Returns the bookie's directories and the paths of the files in them. */
    public Layout layout() {
        return Layout.of(journal.directories(), storage.directories());
    }

    /**
     * Returns the address at which other machines reach the admin server, or null if the server is disabled or its port
     * is not known yet.
     */
    public @Nullable HostPort adminAddress() {
        if (!admin.on() || admin.bind().port() == 0) {
            return null;
        }
        String host = admin.bind().host();
        return new HostPort(
                ANY_HOST.contains(host) ? advertised : host, admin.bind().port());
    }

    /** Returns a copy with the given values of {@link #firstTouchCheck} and {@link #readOnly}. */
    public BookieConfig with(boolean checkFirstTouch, boolean startReadOnly) {
        return toBuilder()
                .firstTouchCheck(checkFirstTouch)
                .readOnly(startReadOnly)
                .build();
    }

    /** Returns a copy that both binds to and advertises the given host. */
    public BookieConfig withHost(String host) {
        return toBuilder()
                .bind(new HostPort(host, bind.port()))
                .advertised(host)
                .build();
    }

    /** Returns a copy with the given bookie id. */
    public BookieConfig withId(BookieId name) {
        return toBuilder().id(name).build();
    }

    /** Returns a copy with the given session timeout. */
    public BookieConfig withSessionTimeout(Duration timeout) {
        return toBuilder().sessionTimeout(timeout).build();
    }

    /**
     * Returns a copy with the given memory. The write, read and index caches are resized to their default shares of it,
     * and the read-ahead is lowered if it no longer fits into the read cache.
     */
    public BookieConfig withMemory(DataSize other) {
        StorageConfig defaults = defaultStorage(storage.directories(), other);
        StorageConfig resized = storage.toBuilder()
                .writeCache(defaults.writeCache())
                .readCache(defaults.readCache())
                .readAhead(
                        storage.readAhead().compareTo(defaults.readCache()) < 0
                                ? storage.readAhead()
                                : defaults.readCache())
                .indexCache(defaults.indexCache())
                .build();
        return toBuilder().memory(other).storage(resized).build();
    }

    /**
     * Returns the configuration for restarting a bookie after a storage disk has failed. It accepts the loss of the
     * data in all other storage directories.
     *
     * @param address the bookie's current address, whose port is kept
     * @param directories the storage directories that still work
     */
    public BookieConfig goingOn(HostPort address, List<Path> directories) {
        return toBuilder()
                .bind(new HostPort(bind.host(), address.port()))
                .lossAccepted(true)
                .storage(storage.with(directories))
                .build();
    }

    /** Returns a copy with the given repair settings. */
    public BookieConfig withRepair(RepairConfig other) {
        return toBuilder().repair(other).build();
    }

    /** Returns a copy with the given admin server settings. */
    public BookieConfig withAdmin(AdminConfig other) {
        return toBuilder().admin(other).build();
    }

    /** Returns a copy with the given security settings. */
    public BookieConfig withSecurity(SecurityConfig other) {
        return toBuilder().security(other).build();
    }

    /** Returns a copy with the given garbage collection settings. */
    public BookieConfig withGc(GcConfig other) {
        return toBuilder().gc(other).build();
    }

    /** Returns a copy with the given journal settings. */
    public BookieConfig withJournal(JournalConfig other) {
        return toBuilder().journal(other).build();
    }

    /**
     * Returns a builder that starts from the defaults: the bookie listens on 127.0.0.1:3181 and has 256 MiB of memory.
     *
     * <p>Unless they are set, three values follow others, as in a configuration file: the advertised host is the bind
     * host, the caches are sized from the memory, and there are at least as many loops as journals. A builder from
     * {@link #toBuilder} keeps these values instead.
     *
     * @param folder the parent of the journal and data directories
     * @param metadata the location of the cluster's metadata
     */
    public static Builder builder(Path folder, MetadataUri metadata) {
        Builder builder = in(folder, metadata, PORT).toBuilder();
        builder.advertised = null;
        builder.loops = null;
        builder.storage = null;
        return builder;
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link BookieConfig}. Values are validated by {@link #build}. Not thread-safe. */
    public static final class Builder {
        private HostPort bind;
        private @Nullable String advertised;
        private @Nullable BookieId id;
        private DataSize frameSizeMax;
        private boolean firstTouchCheck;
        private boolean readOnly;
        private boolean lossAccepted;
        private @Nullable Integer loops;
        private DataSize memory;
        private MetadataUri metadata;
        private Duration sessionTimeout;
        private JournalConfig journal;
        private @Nullable StorageConfig storage;
        private Labels labels;
        private GcConfig gc;
        private RepairConfig repair;
        private AdminConfig admin;
        private SecurityConfig security;
        private final List<Path> dataDirectories;

        private Builder(BookieConfig from) {
            bind = from.bind;
            advertised = from.advertised;
            id = from.id;
            frameSizeMax = from.frameSizeMax;
            firstTouchCheck = from.firstTouchCheck;
            readOnly = from.readOnly;
            lossAccepted = from.lossAccepted;
            loops = from.loops;
            memory = from.memory;
            metadata = from.metadata;
            sessionTimeout = from.sessionTimeout;
            journal = from.journal;
            storage = from.storage;
            labels = from.labels;
            gc = from.gc;
            repair = from.repair;
            admin = from.admin;
            security = from.security;
            dataDirectories = from.storage.directories();
        }

        /** Sets the address to listen on; port 0 selects a free port. */
        public Builder bind(HostPort bind) {
            this.bind = bind;
            return this;
        }

        /** Sets the host under which clients reach the bookie. */
        public Builder advertised(String advertised) {
            this.advertised = advertised;
            return this;
        }

        /** Sets the bookie's id, or null to use the id stored in its directories or a new one. */
        public Builder id(@Nullable BookieId id) {
            this.id = id;
            return this;
        }

        /** Sets the maximum size of a frame. */
        public Builder frameSizeMax(DataSize frameSizeMax) {
            this.frameSizeMax = frameSizeMax;
            return this;
        }

        /** Sets whether the bookie looks a ledger up in metadata before it stores the first entry. */
        public Builder firstTouchCheck(boolean firstTouchCheck) {
            this.firstTouchCheck = firstTouchCheck;
            return this;
        }

        /** Sets whether the bookie starts in read-only mode. */
        public Builder readOnly(boolean readOnly) {
            this.readOnly = readOnly;
            return this;
        }

        /** Sets whether the bookie may start although its directories have lost data. */
        public Builder lossAccepted(boolean lossAccepted) {
            this.lossAccepted = lossAccepted;
            return this;
        }

        /** Sets the number of threads that own connections and ledgers. */
        public Builder loops(int loops) {
            this.loops = loops;
            return this;
        }

        /** Sets the off-heap memory of caches and queues together. */
        public Builder memory(DataSize memory) {
            this.memory = memory;
            return this;
        }

        /** Sets the location of the cluster's metadata. */
        public Builder metadata(MetadataUri metadata) {
            this.metadata = metadata;
            return this;
        }

        /** Sets the timeout of the session with the metadata store. */
        public Builder sessionTimeout(Duration sessionTimeout) {
            this.sessionTimeout = sessionTimeout;
            return this;
        }

        /** Sets the configuration of the journals. */
        public Builder journal(JournalConfig journal) {
            this.journal = journal;
            return this;
        }

        /** Sets the configuration of entry logs, index and caches. */
        public Builder storage(StorageConfig storage) {
            this.storage = storage;
            return this;
        }

        /** Sets the labels that describe the bookie's location. */
        public Builder labels(Labels labels) {
            this.labels = labels;
            return this;
        }

        /** Sets the configuration of garbage collection. */
        public Builder gc(GcConfig gc) {
            this.gc = gc;
            return this;
        }

        /** Sets the configuration of repair. */
        public Builder repair(RepairConfig repair) {
            this.repair = repair;
            return this;
        }

        /** Sets the configuration of the admin server. */
        public Builder admin(AdminConfig admin) {
            this.admin = admin;
            return this;
        }

        /** Sets the configuration of encryption and access control. */
        public Builder security(SecurityConfig security) {
            this.security = security;
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public BookieConfig build() {
            return new BookieConfig(
                    bind,
                    advertised == null ? bind.host() : advertised,
                    id,
                    frameSizeMax,
                    firstTouchCheck,
                    readOnly,
                    lossAccepted,
                    loops == null
                            ? Math.max(defaultLoops(), journal.directories().size())
                            : loops,
                    memory,
                    metadata,
                    sessionTimeout,
                    journal,
                    storage == null ? defaultStorage(dataDirectories, memory) : storage,
                    labels,
                    gc,
                    repair,
                    admin,
                    security);
        }
    }
}
