package io.daybook.benchmarks.compare;

import io.daybook.benchmarks.compare.StockRelease.Product;
import io.daybook.benchmarks.load.LoadPlan;
import io.daybook.ledger.Replication;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A system that Daybook is compared with, and the settings in which it differs from the defaults of its release. */
public enum Peer {
    BOOKKEEPER(Product.BOOKKEEPER),
    BOOKKEEPER_TUNED(Product.BOOKKEEPER),
    DISTRIBUTEDLOG(Product.DISTRIBUTEDLOG),
    DISTRIBUTEDLOG_TUNED(Product.DISTRIBUTEDLOG),
    /** Kafka as it is usually deployed: it acknowledges records that are replicated, but not synced. */
    KAFKA(Product.KAFKA),
    KAFKA_FSYNC(Product.KAFKA),
    FLOOR(null),
    /** Kafka with a producer that waits for larger batches. */
    KAFKA_TUNED(Product.KAFKA),
    /** The read floor with a relay between the server and the client. It is compared with reads through a proxy. */
    FLOOR_RELAY(null);

    private static final int DISTRIBUTEDLOG_RECORD_BYTES_MAX = 1_040_384;
    private static final int KAFKA_BATCH_BYTES = 1 << 20;
    private static final int KAFKA_BATCH_BYTES_MIN = 16 << 10;
    private static final String KAFKA_REQUEST_BYTES_MAX = "10485760";
    // A saturated disk can delay an append for longer than the clients' default timeouts.
    private static final String TIMEOUT_SECONDS = "60";

    private static final Map<String, String> TUNED_BOOKIE = Map.ofEntries(
            Map.entry("ledgerStorageClass", "org.apache.bookkeeper.bookie.storage.ldb.DbLedgerStorage"),
            Map.entry("journalMaxSizeMB", "512"),
            Map.entry("journalMaxBackups", "0"),
            Map.entry("journalMaxGroupWaitMSec", "1"),
            Map.entry("journalFlushWhenQueueEmpty", "true"),
            Map.entry("journalWriteBufferSizeKB", "1024"),
            Map.entry("journalPreAllocSizeMB", "64"),
            Map.entry("journalAlignmentSize", "4096"),
            Map.entry("journalBufferedWritesThreshold", "1048576"),
            Map.entry("journalRemoveFromPageCache", "true"),
            Map.entry("serverNumIOThreads", "2"),
            Map.entry("numAddWorkerThreads", "0"),
            Map.entry("numReadWorkerThreads", "2"),
            Map.entry("numHighPriorityWorkerThreads", "1"),
            Map.entry("maxPendingAddRequestsPerThread", "0"));

    private final @Nullable Product product;

    Peer(@Nullable Product product) {
        this.product = product;
    }

    /**
     * Returns the peer whose {@link #toString} is {@code name}.
     *
     * @throws IllegalArgumentException if there is none
     */
    public static Peer named(String name) {
        return Arrays.stream(values())
                .filter(peer -> peer.toString().equals(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "there is no peer '%s'; use one of %s".formatted(name, List.of(values()))));
    }

    /** Returns the product whose jars this peer runs, or null for the floor, which is part of this program. */
    public @Nullable Product product() {
        return product;
    }

    /**
     * Checks that this peer can run a workload.
     *
     * @param streams whether the workload appends to streams rather than to ledgers
     * @throws IllegalArgumentException if it cannot
     */
    public void checkWorkload(boolean streams, LoadPlan plan, Replication replication) {
        if (product != null && streams == (product == Product.BOOKKEEPER)) {
            throw new IllegalArgumentException("%s has no %s; compare it with --target %s"
                    .formatted(this, streams ? "streams" : "ledgers", streams ? "ledger" : "stream"));
        }
        if ((product == null || product == Product.KAFKA) && replication.ensemble() != replication.writeQuorum()) {
            throw new IllegalArgumentException(
                    "%s cannot stripe a log, as replication %s does; use an ensemble size that equals the write quorum"
                            .formatted(this, replication));
        }
        if (product == Product.DISTRIBUTEDLOG && plan.size() > DISTRIBUTEDLOG_RECORD_BYTES_MAX) {
            throw new IllegalArgumentException("%s accepts records of at most %dB; use a smaller --size"
                    .formatted(this, DISTRIBUTEDLOG_RECORD_BYTES_MAX));
        }
    }

    /**
     * Checks that this peer has the kind of load.
     *
     * @param streams whether the workload uses streams rather than ledgers
     * @param catchUp whether the workload reads a backlog rather than appends
     * @throws IllegalArgumentException if it does not
     */
    public void checkLoad(boolean streams, boolean catchUp) {
        if (this == FLOOR_RELAY && !(streams && catchUp)) {
            throw new IllegalArgumentException(
                    "%s is compared with reading a stream through a proxy; add --target stream, and --only catch-up or catch-up-cold"
                            .formatted(this));
        }
        if (product == Product.KAFKA && catchUp) {
            throw new IllegalArgumentException(
                    "%s catches up only with Kafka's client; use only kafka or kafka-fsync as peers, and omit --target"
                            .formatted(this));
        }
    }

    /** Returns the settings of the servers. The entries of {@code overrides} take precedence. */
    public Map<String, String> serverSettings(Map<String, String> overrides) {
        Map<String, String> settings = new TreeMap<>();
        if (this == BOOKKEEPER_TUNED || this == DISTRIBUTEDLOG_TUNED) {
            settings.putAll(TUNED_BOOKIE);
        }
        if (product == Product.KAFKA) {
            settings.put("message.max.bytes", KAFKA_REQUEST_BYTES_MAX);
            settings.put("replica.fetch.max.bytes", KAFKA_REQUEST_BYTES_MAX);
        }
        if (this == KAFKA_FSYNC) {
            settings.put("log.flush.interval.messages", "1");
        }
        settings.putAll(overrides);
        return settings;
    }

    /** Returns the settings of the client for {@code plan}. The entries of {@code overrides} take precedence. */
    public Map<String, String> clientSettings(LoadPlan plan, Map<String, String> overrides) {
        Map<String, String> settings = new TreeMap<>();
        if (product == Product.BOOKKEEPER) {
            // By default, the client limits each ledger to 5,000 appends per second.
            settings.put("throttle", "0");
            settings.put("addEntryTimeoutSec", TIMEOUT_SECONDS);
            settings.put("readEntryTimeoutSec", TIMEOUT_SECONDS);
            settings.put("useV2WireProtocol", Boolean.toString(this == BOOKKEEPER_TUNED));
        } else if (product == Product.DISTRIBUTEDLOG) {
            settings.putAll(distributedLogSettings());
        } else if (product == Product.KAFKA) {
            settings.put("acks", "all");
            settings.put("linger.ms", this == KAFKA_TUNED ? "5" : "0");
            // Each open batch takes its full size from the producer's memory.
            settings.put(
                    "batch.size", Integer.toString(Math.max(KAFKA_BATCH_BYTES_MIN, KAFKA_BATCH_BYTES / plan.logs())));
            settings.put("buffer.memory", Integer.toString(128 << 20));
            settings.put("max.request.size", KAFKA_REQUEST_BYTES_MAX);
        }
        settings.putAll(overrides);
        return settings;
    }

    private Map<String, String> distributedLogSettings() {
        Map<String, String> settings = new TreeMap<>();
        settings.put("bkc.throttle", "0");
        settings.put("bkcWriteTimeoutSeconds", TIMEOUT_SECONDS);
        settings.put("bkcReadTimeoutSeconds", TIMEOUT_SECONDS);
        // These count entries, each of which is a batch of records.
        settings.put("readAheadMaxRecords", "100");
        settings.put("readAheadBatchSize", "10");
        if (this == DISTRIBUTEDLOG) {
            // By default, the client holds back records until its buffer is full, so a closed loop could stall.
            settings.put("enableImmediateFlush", "true");
        } else {
            settings.put("periodicFlushFrequencyMilliSeconds", "2");
            settings.put("writerOutputBufferSize", Integer.toString(512 << 10));
            settings.put("maxLogSegmentBytes", Long.toString(2L << 30));
            settings.put("writeLockEnabled", "false");
        }
        return settings;
    }

    /** Returns the name on the command line and in reports, such as {@code bookkeeper-tuned}. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
