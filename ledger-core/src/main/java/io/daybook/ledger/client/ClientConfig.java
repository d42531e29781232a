package io.daybook.ledger.client;

import io.daybook.base.Internal;
import io.daybook.base.config.ConfigProblems;
import io.daybook.base.config.ConfigSection;
import io.daybook.base.config.ConfigTree;
import io.daybook.base.config.DataSize;
import io.daybook.base.error.Check;
import io.daybook.base.exec.Loops;
import io.daybook.base.tls.TlsSettings;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.metadata.MetadataSecurity;
import io.daybook.ledger.placement.PlacementConfig;
import io.daybook.ledger.session.EntryLimit;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/**
 * The settings of a ledger client, which correspond to the {@code client} section of a configuration file. Create an
 * instance with {@link #builder()} or {@link #of(Map)}.
 *
 * @param addTimeout how long a bookie may take to acknowledge an entry before it is replaced; a bookie that keeps
 *     responding to earlier requests may take longer
 * @param readTimeout how long a bookie may take to respond to a read before its replica counts as unavailable; a
 *     bookie that keeps responding to earlier reads may take longer
 * @param windowEntries the maximum number of entries in flight per writer
 * @param windowSize the maximum number of bytes in flight per writer
 * @param bookieBudget how many bytes of unacknowledged adds a bookie may lag behind its ensemble before a writer
 *     continues without it; this limits the memory that one slow bookie can hold for each writer
 * @param readAhead the maximum number of bytes in flight per range read
 * @param hedgeDelay the maximum time that a read waits for one bookie before it is also sent to another (speculative
 *     read)
 * @param quarantine how long this client excludes a failed bookie from new fragments; repeated failures extend this up
 *     to fourfold
 * @param ensembleChangesMax the number of ensemble changes after which a writer closes its ledger
 * @param frameSizeMax the largest frame that the bookies accept, which limits the size of an entry
 * @param wire the wire protocol version for adds and reads
 * @param placement how bookies are chosen for a ledger
 * @param tls the encryption of connections to bookies
 * @param loops the number of event loop threads over which ledgers and streams are spread
 * @param metadataSecurity the encryption and authentication of the connection to ZooKeeper
 * @param sessionTimeout how long ZooKeeper keeps the session of this client while it is out of contact
 * @param zone the zone in which this client runs, or the empty string; reads prefer bookies whose label {@code zone}
 *     has this value
 */
public record ClientConfig(
        Duration addTimeout,
        Duration readTimeout,
        int windowEntries,
        DataSize windowSize,
        DataSize bookieBudget,
        DataSize readAhead,
        Duration hedgeDelay,
        Duration quarantine,
        int ensembleChangesMax,
        DataSize frameSizeMax,
        Wire wire,
        PlacementConfig placement,
        TlsSettings tls,
        int loops,
        @Internal MetadataSecurity metadataSecurity,
        Duration sessionTimeout,
        String zone)
        implements ClientSettings {

    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);
    private static final String ZONE_RULE = "must consist of at most 63 letters, digits and - _ . : /";

    /** The default settings, which are listed in docs/reference/configuration.md. */
    public static final ClientConfig DEFAULT = new ClientConfig(
            Duration.ofSeconds(5),
            Duration.ofSeconds(5),
            10_000,
            DataSize.mebibytes(64),
            DataSize.mebibytes(32),
            DataSize.mebibytes(8),
            Duration.ofMillis(200),
            Duration.ofSeconds(30),
            32,
            DataSize.mebibytes(5),
            Wire.V2,
            PlacementConfig.DEFAULT,
            TlsSettings.OFF,
            Loops.defaultClientCount());

    /**
     * Applications use {@link #builder}.
     *
     * @hidden
     */
    @Internal
    public ClientConfig {
        checkDuration("add-timeout", addTimeout);
        checkDuration("read-timeout", readTimeout);
        checkDuration("hedge-delay", hedgeDelay);
        checkDuration("quarantine", quarantine);
        Objects.requireNonNull(windowSize, "window-size is null");
        Objects.requireNonNull(bookieBudget, "bookie-budget is null");
        Objects.requireNonNull(readAhead, "read-ahead is null");
        Objects.requireNonNull(wire, "wire is null");
        Objects.requireNonNull(placement, "placement is null");
        Objects.requireNonNull(tls, "tls is null");
        Objects.requireNonNull(metadataSecurity, "metadataSecurity is null");
        Objects.requireNonNull(zone, "zone is null");
        Check.argument(Labels.isValue(zone), "zone is '%s' but %s", zone, ZONE_RULE);
        Check.argument(
                sessionTimeout.toMillis() > 0 && sessionTimeout.toDays() == 0,
                "session-timeout is %s but must be positive and less than a day",
                sessionTimeout);
        Loops.checkClientCount(loops);
        Check.argument(windowEntries >= 1, "window-entries is %s but must be at least 1", windowEntries);
        Check.argument(ensembleChangesMax >= 0, "ensemble-changes-max is %s but must be 0 or more", ensembleChangesMax);
        Check.argument(
                frameSizeMax.bytes() > EntryLimit.FRAME_OVERHEAD && frameSizeMax.bytes() <= Integer.MAX_VALUE,
                "frame-size-max is %s but must be between 1KiB and 2GiB",
                frameSizeMax);
    }

    private static void checkDuration(String name, Duration wait) {
        Check.argument(
                !wait.isNegative() && wait.compareTo(Duration.ofDays(365)) <= 0,
                "%s is %s but must be between 0 and 365 days",
                name,
                wait);
    }

    /** Creates a configuration with the default settings for ZooKeeper. */
    ClientConfig(
            Duration addTimeout,
            Duration readTimeout,
            int windowEntries,
            DataSize windowSize,
            DataSize bookieBudget,
            DataSize readAhead,
            Duration hedgeDelay,
            Duration quarantine,
            int ensembleChangesMax,
            DataSize frameSizeMax,
            Wire wire,
            PlacementConfig placement,
            TlsSettings tls,
            int loops) {
        this(
                addTimeout,
                readTimeout,
                windowEntries,
                windowSize,
                bookieBudget,
                readAhead,
                hedgeDelay,
                quarantine,
                ensembleChangesMax,
                frameSizeMax,
                wire,
                placement,
                tls,
                loops,
                MetadataSecurity.NONE,
                SESSION_TIMEOUT,
                "");
    }

    /** Creates a configuration with the default number of loops. New code should use {@link #builder}. */
    public ClientConfig(
            Duration addTimeout,
            Duration readTimeout,
            int windowEntries,
            DataSize windowSize,
            DataSize bookieBudget,
            DataSize readAhead,
            Duration hedgeDelay,
            Duration quarantine,
            int ensembleChangesMax,
            DataSize frameSizeMax,
            Wire wire,
            PlacementConfig placement,
            TlsSettings tls) {
        this(
                addTimeout,
                readTimeout,
                windowEntries,
                windowSize,
                bookieBudget,
                readAhead,
                hedgeDelay,
                quarantine,
                ensembleChangesMax,
                frameSizeMax,
                wire,
                placement,
                tls,
                Loops.defaultClientCount());
    }

    /**
     * Creates a configuration without TLS.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public ClientConfig(
            Duration addTimeout,
            Duration readTimeout,
            int windowEntries,
            DataSize windowSize,
            DataSize bookieBudget,
            DataSize readAhead,
            Duration hedgeDelay,
            Duration quarantine,
            int ensembleChangesMax,
            DataSize frameSizeMax,
            Wire wire,
            PlacementConfig placement) {
        this(
                addTimeout,
                readTimeout,
                windowEntries,
                windowSize,
                bookieBudget,
                readAhead,
                hedgeDelay,
                quarantine,
                ensembleChangesMax,
                frameSizeMax,
                wire,
                placement,
                TlsSettings.OFF);
    }

    /**
     * Creates a configuration with random placement and without TLS.
     *
     * @deprecated use {@link #builder}
     */
    @Deprecated
    public ClientConfig(
            Duration addTimeout,
            Duration readTimeout,
            int windowEntries,
            DataSize windowSize,
            DataSize bookieBudget,
            DataSize readAhead,
            Duration hedgeDelay,
            Duration quarantine,
            int ensembleChangesMax,
            DataSize frameSizeMax,
            Wire wire) {
        this(
                addTimeout,
                readTimeout,
                windowEntries,
                windowSize,
                bookieBudget,
                readAhead,
                hedgeDelay,
                quarantine,
                ensembleChangesMax,
                frameSizeMax,
                wire,
                PlacementConfig.DEFAULT);
    }

    /**
     * Parses settings that are named as in the configuration file, such as {@code client.placement.policy}.
     *
     * @param settings a map or {@link java.util.Properties}; missing settings have their defaults
     * @throws ConfigProblems if any key is unknown or any value is invalid; the exception lists all of them
     */
    public static ClientConfig of(Map<?, ?> settings) {
        ConfigTree tree = ConfigTree.of("client settings", settings);
        ClientConfig config = fromRoot(tree);
        tree.check();
        return config;
    }

    /**
     * Reads the {@code client} section of a configuration, and the settings of the {@code metadata} section except the
     * URI.
     *
     * @param root the top-level section, to which invalid values are reported
     * @hidden
     */
    @Internal
    public static ClientConfig fromRoot(ConfigSection root) {
        ConfigSection metadata = root.section("metadata");
        return from(root.section("client")).toBuilder()
                .sessionTimeout(metadata.duration(
                        "session-timeout", SESSION_TIMEOUT, Duration.ofSeconds(1), Duration.ofMinutes(5)))
                .metadataSecurity(MetadataSecurity.from(metadata))
                .build();
    }

    /**
     * Reads the {@code client} section of a configuration. Invalid values are reported to {@code section} instead of
     * being thrown.
     */
    public static ClientConfig from(ConfigSection section) {
        Duration ms = Duration.ofMillis(1);
        Duration hour = Duration.ofHours(1);
        DataSize kib = DataSize.kibibytes(1);
        DataSize gib = DataSize.gibibytes(1);
        String wire = section.text("wire", "v2");
        if (!wire.equals("v2") && !wire.equals("v3")) {
            section.problem("wire", "must be v2 (less work per entry) or v3, not '" + wire + "'");
        }
        String zone = section.text("zone", "");
        if (!Labels.isValue(zone)) {
            section.problem("zone", ZONE_RULE + ", not '" + zone + "'");
        }
        return new ClientConfig(
                section.duration("add-timeout", DEFAULT.addTimeout, ms, hour),
                section.duration("read-timeout", DEFAULT.readTimeout, ms, hour),
                section.integer("window-entries", DEFAULT.windowEntries, 1, 1_000_000),
                section.size("window-size", DEFAULT.windowSize, kib, gib),
                section.size("bookie-budget", DEFAULT.bookieBudget, DataSize.kibibytes(64), gib),
                section.size("read-ahead", DEFAULT.readAhead, kib, gib),
                section.duration("hedge-delay", DEFAULT.hedgeDelay, ms, hour),
                section.duration("quarantine", DEFAULT.quarantine, Duration.ZERO, Duration.ofDays(1)),
                section.integer("ensemble-changes-max", DEFAULT.ensembleChangesMax, 0, 10_000),
                section.size("frame-size-max", DEFAULT.frameSizeMax, kib, gib),
                wire.equals("v3") ? Wire.V3 : Wire.V2,
                PlacementConfig.from(section.section("placement")),
                TlsSettings.from(section.section("tls"), false),
                section.integer("loops", DEFAULT.loops, 1, Loops.CLIENT_COUNT_MAX),
                MetadataSecurity.NONE,
                SESSION_TIMEOUT,
                Labels.isValue(zone) ? zone : "");
    }

    /** Returns a copy with a different placement policy. */
    public ClientConfig withPlacement(PlacementConfig other) {
        return toBuilder().placement(other).build();
    }

    /** Returns a copy with different TLS settings. */
    public ClientConfig withTls(TlsSettings other) {
        return toBuilder().tls(other).build();
    }

    @Override
    public int payloadBytesMax() {
        return EntryLimit.payloadBytesMax(frameSizeMax.bytes());
    }

    @Override
    public boolean usesV2() {
        return wire == Wire.V2;
    }

    /**
     * The version of BookKeeper's wire protocol for adds and reads. An operation that exists in only one version always
     * uses that version.
     */
    public enum Wire {
        V2,
        V3
    }

    /** Returns a builder that starts from {@link #DEFAULT}. */
    public static Builder builder() {
        return DEFAULT.toBuilder();
    }

    /** Returns a builder that starts from this configuration. */
    public Builder toBuilder() {
        return new Builder(this);
    }

    /** Builds a {@link ClientConfig}. The setters and {@link #build} reject invalid values. Not thread-safe. */
    public static final class Builder {
        private Duration addTimeout;
        private Duration readTimeout;
        private int windowEntries;
        private DataSize windowSize;
        private DataSize bookieBudget;
        private DataSize readAhead;
        private Duration hedgeDelay;
        private Duration quarantine;
        private int ensembleChangesMax;
        private DataSize frameSizeMax;
        private Wire wire;
        private PlacementConfig placement;
        private TlsSettings tls;
        private int loops;
        private MetadataSecurity metadataSecurity;
        private Duration sessionTimeout;
        private String zone;

        private Builder(ClientConfig from) {
            addTimeout = from.addTimeout;
            readTimeout = from.readTimeout;
            windowEntries = from.windowEntries;
            windowSize = from.windowSize;
            bookieBudget = from.bookieBudget;
            readAhead = from.readAhead;
            hedgeDelay = from.hedgeDelay;
            quarantine = from.quarantine;
            ensembleChangesMax = from.ensembleChangesMax;
            frameSizeMax = from.frameSizeMax;
            wire = from.wire;
            placement = from.placement;
            tls = from.tls;
            loops = from.loops;
            metadataSecurity = from.metadataSecurity;
            sessionTimeout = from.sessionTimeout;
            zone = from.zone;
        }

        /** Sets how long a bookie may take to acknowledge an entry. */
        public Builder addTimeout(Duration addTimeout) {
            this.addTimeout = Check.positive("addTimeout", addTimeout);
            return this;
        }

        /** Sets how long a bookie may take to respond to a read. */
        public Builder readTimeout(Duration readTimeout) {
            this.readTimeout = Check.positive("readTimeout", readTimeout);
            return this;
        }

        /** Sets the maximum number of entries in flight per writer. */
        public Builder windowEntries(int windowEntries) {
            this.windowEntries = windowEntries;
            return this;
        }

        /** Sets the maximum number of bytes in flight per writer. */
        public Builder windowSize(DataSize windowSize) {
            this.windowSize = Objects.requireNonNull(windowSize, "windowSize must not be null");
            return this;
        }

        /** Sets how many bytes a bookie may lag behind its ensemble before a writer continues without it. */
        public Builder bookieBudget(DataSize bookieBudget) {
            this.bookieBudget = Objects.requireNonNull(bookieBudget, "bookieBudget must not be null");
            return this;
        }

        /** Sets the maximum number of bytes in flight per range read. */
        public Builder readAhead(DataSize readAhead) {
            this.readAhead = Objects.requireNonNull(readAhead, "readAhead must not be null");
            return this;
        }

        /** Sets how long a read waits for one bookie before it is also sent to another. */
        public Builder hedgeDelay(Duration hedgeDelay) {
            this.hedgeDelay = Check.notNegative("hedgeDelay", hedgeDelay);
            return this;
        }

        /** Sets how long a failed bookie is excluded from new fragments. */
        public Builder quarantine(Duration quarantine) {
            this.quarantine = Check.notNegative("quarantine", quarantine);
            return this;
        }

        /** Sets the number of ensemble changes after which a writer seals its ledger. */
        public Builder ensembleChangesMax(int ensembleChangesMax) {
            this.ensembleChangesMax = ensembleChangesMax;
            return this;
        }

        /** Sets the largest frame that the bookies accept. */
        public Builder frameSizeMax(DataSize frameSizeMax) {
            this.frameSizeMax = Objects.requireNonNull(frameSizeMax, "frameSizeMax must not be null");
            return this;
        }

        /** Sets the wire format of adds and reads. */
        public Builder wire(Wire wire) {
            this.wire = Objects.requireNonNull(wire, "wire must not be null");
            return this;
        }

        /** Sets how bookies are chosen for a ledger. */
        public Builder placement(PlacementConfig placement) {
            this.placement = Objects.requireNonNull(placement, "placement must not be null");
            return this;
        }

        /** Sets the encryption of connections to bookies. */
        public Builder tls(TlsSettings tls) {
            this.tls = Objects.requireNonNull(tls, "tls must not be null");
            return this;
        }

        /** Sets the number of event loop threads over which ledgers and streams are spread, from 1 to 64. */
        public Builder loops(int loops) {
            this.loops = loops;
            return this;
        }

        /**
         * Sets the encryption of the connection to ZooKeeper.
         *
         * @param tls settings in mode off or required
         * @throws IllegalArgumentException if the mode is compatible, which ZooKeeper does not support
         */
        public Builder metadataTls(TlsSettings tls) {
            return metadataSecurity(
                    new MetadataSecurity(Objects.requireNonNull(tls, "tls must not be null"), metadataSecurity.sasl()));
        }

        /**
         * Sets the encryption and authentication of the connection to ZooKeeper.
         *
         * @hidden
         */
        @Internal
        public Builder metadataSecurity(MetadataSecurity metadataSecurity) {
            this.metadataSecurity = Objects.requireNonNull(metadataSecurity, "metadataSecurity must not be null");
            return this;
        }

        /** Sets how long ZooKeeper keeps the session of this client while it is out of contact. */
        public Builder sessionTimeout(Duration sessionTimeout) {
            this.sessionTimeout = Check.positive("sessionTimeout", sessionTimeout);
            return this;
        }

        /**
         * Sets the zone in which this client runs. Among equally healthy copies, reads prefer one in this zone.
         *
         * @param zone a value of the bookies' label {@code zone}, or the empty string for no preference
         */
        public Builder zone(String zone) {
            this.zone = Objects.requireNonNull(zone, "zone must not be null");
            return this;
        }

        /**
         * Returns the configuration. The builder can be used again.
         *
         * @throws IllegalArgumentException if a value is out of range
         */
        public ClientConfig build() {
            return new ClientConfig(
                    addTimeout,
                    readTimeout,
                    windowEntries,
                    windowSize,
                    bookieBudget,
                    readAhead,
                    hedgeDelay,
                    quarantine,
                    ensembleChangesMax,
                    frameSizeMax,
                    wire,
                    placement,
                    tls,
                    loops,
                    metadataSecurity,
                    sessionTimeout,
                    zone);
        }
    }
}
