package io.daybook.sim.cluster;

import io.daybook.backup.RetryingMetaStore;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Replication;
import io.daybook.namespace.archive.ArchiveSetup;
import io.daybook.namespace.archive.LocationLog;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.SystemDirectory;
import io.daybook.sim.SimRandom;
import io.daybook.sim.SimWorld;
import io.daybook.sim.cluster.TrackedStream.Acknowledgement;
import io.daybook.sim.stream.SimArchive;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.LogStream;
import io.daybook.stream.Retention;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.proto.StreamRecord;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Creates, deletes, renames and truncates streams, one command at a time, and records the outcomes in the
 * {@link Catalog}. Each method runs the simulation until its command has been acknowledged.
 */
final class Operator {
    /** Long enough that no record expires within a run. */
    static final Duration LONG_AGE = Duration.ofDays(7);

    static final Duration SHORT_AGE = Duration.ofSeconds(30);

    private static final Duration BACKOFF = Duration.ofSeconds(1);
    private static final int ATTEMPTS_MAX = 300;
    private static final int FRAGMENTS = 18;

    private final SimWorld world;
    private final SimRandom random;

    private final Catalog catalog;
    private final SimCluster cluster;
    private final int recordBytes;
    private final SimCluster.Client client;
    private final Set<String> repeatedDeletions = new TreeSet<>();
    // The same for all streams of a run, because a request by name can reach a later stream.
    private final CompactionPolicy compaction;
    private int fragmentations;
    private ArchivePolicy archive = ArchivePolicy.OFF;

    Operator(SimCluster cluster, Catalog catalog) {
        this.world = cluster.world();
        this.random = world.random("operator");

        this.catalog = catalog;
        this.cluster = cluster;
        this.client = world.await(cluster.connect(cluster.newNode("operator")));
        // Under bulk load, an entry holds several records, and must still fit into a journal file.
        this.recordBytes = (int) random.magnitude(cluster.recordBytesMin(), cluster.isBulk() ? 8_000 : 40_000);
        SimRandom keys = world.random("compaction");
        this.compaction = keys.below(3) == 0
                ? CompactionPolicy.ON.withDirtyRatio(keys.flip() ? 0 : 0.5).withTombstoneRetention(SHORT_AGE)
                : CompactionPolicy.OFF;
    }

    boolean compactsStreams() {
        return compaction.enabled();
    }

    /** Creates a stream with a random retention, unless the name is taken. */
    void create(String name) {
        if (catalog.find(name) != null) {
            return;
        }
        StreamConfig config = StreamConfig.DEFAULT
                .withCodec(Codec.NONE)
                .withEventTimes(random.flip())
                .withRetention(anyRetention())
                .withArchive(archive)
                .withCompaction(compaction)
                .withSegmentSizeMax(random.flip() ? DataSize.kibibytes(64) : DataSize.gibibytes(1));
        catalog.beginChange(name);
        LogStream stream = untilAcknowledged(
                "create " + name,
                () -> client.namespace()
                        .create(name, config)
                        .exceptionallyCompose(failure -> Futures.cause(failure) instanceof StreamException.AlreadyExists
                                ? client.namespace().open(name)
                                : CompletableFuture.failedFuture(failure)));
        catalog.endChange(name, new TrackedStream(stream, config, recordBytes));
    }

    private Retention anyRetention() {
        return switch (random.below(5)) {
            case 0 -> Retention.of(DataSize.kibibytes(random.between(64, 160)));
            case 1 -> Retention.of(SHORT_AGE);
            case 2 -> Retention.of(LONG_AGE);
            default -> Retention.FOREVER;
        };
    }

    /** Deletes the stream of this name, if there is one. A duplicate of the request arrives later. */
    void delete(String name) {
        TrackedStream stream = catalog.find(name);
        if (stream == null) {
            return;
        }
        catalog.beginChange(name);
        stream.permitDeletion();
        LogStream handle = handle(name, stream);
        untilAcknowledged("delete " + name, () -> ignoreMissing(handle.delete()));
        catalog.endChange(name, null);
        duplicateLater(() -> {
            repeatedDeletions.add(name);
            handle.delete();
        });
    }

    /** Renames a stream, if {@code from} is taken and {@code to} is free. */
    void rename(String from, String to) {
        TrackedStream stream = catalog.find(from);
        if (stream == null || catalog.find(to) != null) {
            return;
        }
        catalog.beginChange(from);
        catalog.beginChange(to);
        LogStream handle = handle(from, stream);
        untilAcknowledged("rename " + from, () -> ignoreMissing(handle.rename(to)));
        catalog.endChange(from, null);
        catalog.endChange(to, stream);
    }

    /** Truncates some of the records of a stream. A duplicate of the request arrives later. */
    void truncate(String name) {
        TrackedStream stream = catalog.find(name);
        if (stream == null) {
            return;
        }
        LogStream handle = handle(name, stream);
        long before = random.between(0, stream.acknowledgedTail());
        stream.permitTruncation(before);
        // The outcome does not matter: the truncation is permitted from now on, but not required.
        handle.truncate(StartPosition.offset(before));
        duplicateLater(() -> handle.truncate(StartPosition.offset(before)));
    }

    /** Sometimes requests a pass over a compacted stream, without waiting for the outcome. */
    void maybeCompact(String name) {
        TrackedStream stream = catalog.find(name);
        if (stream != null && stream.isCompacted() && random.below(3) == 0) {
            handle(name, stream).requestCompaction().whenComplete((info, failure) -> world.checkForBug(failure));
        }
    }

    /** Sets a retention limit on a stream that has none. The existing segments may be much larger than the limit. */
    void limitRetention(String name) {
        TrackedStream stream = catalog.find(name);
        if (stream == null || stream.retention().limited()) {
            return;
        }
        Retention next = random.below(3) == 0 ? Retention.of(SHORT_AGE) : Retention.of(DataSize.kibibytes(64));
        stream.limit(next);
        untilAcknowledged(
                "configure " + name, () -> handle(name, stream).configure(config -> config.withRetention(next)));
    }

    /** Runs {@code archive init}, and returns the id of the system stream that has the location. */
    StreamId initArchive(NamespaceLayout layout) {
        MetaStore store = new RetryingMetaStore(client.store());
        ArchiveSetup setup = archiveSetup(store, layout);
        return untilAcknowledged(
                "create the archive",
                () -> setup.plan(SimArchive.URI, ArchiveSetup.Mode.KEEP)
                        .thenCompose(change -> setup.apply(change, client.namespace()))
                        // A later restore expects the location on the bookies.
                        .thenCompose(done -> LocationLog.catchUp(
                                new NamespaceFeatures(store, layout, client.loop()), client.namespace(), client.loop()))
                        .thenCompose(done -> SystemDirectory.find(store, layout, LocationLog.STREAM, client.loop()))
                        .thenApply(Objects::requireNonNull)
                        .recover(MetaException.class, failure -> {
                            throw new StreamException.Unavailable(
                                    StreamException.Outcome.UNKNOWN, failure.toString(), failure);
                        }));
    }

    /** Runs {@code archive init --take-over}. All faults must have ended. */
    void takeOverArchive(NamespaceLayout layout) {
        // The plan must name the same cluster as initArchive did, and only the bound store detects a restore.
        ArchiveSetup planner = archiveSetup(new RetryingMetaStore(client.store()), layout);
        ArchiveSetup setup = archiveSetup(client.store(), layout);
        untilAcknowledged(
                "take the archive over",
                () -> planner.plan(SimArchive.URI, ArchiveSetup.Mode.TAKE_OVER)
                        .thenCompose(change -> setup.apply(change, client.namespace())));
    }

    private ArchiveSetup archiveSetup(MetaStore store, NamespaceLayout layout) {
        return new ArchiveSetup(
                store,
                layout,
                cluster.archive().config(),
                world.node("operator").entropy(),
                client.loop());
    }

    /** Sets the archive policy of the stream of this name, and of all new streams. */
    void archive(String name, ArchivePolicy policy) {
        archive = policy;
        TrackedStream stream = catalog.find(name);
        if (stream != null) {
            untilAcknowledged(
                    "configure " + name,
                    () -> handle(name, stream)
                            .configure(config -> config.withArchive(policy))
                            .exceptionallyCompose(Operator::retriableIfOwnerUnknown));
        }
    }

    /** The features of an owner without a session are unknown until it returns, or the janitor removes it. */
    private static <T> CompletableFuture<T> retriableIfOwnerUnknown(Throwable failure) {
        return CompletableFuture.failedFuture(
                Futures.cause(failure) instanceof StreamException.Unsupported refusal
                                && String.valueOf(refusal.getMessage()).contains("has lost its session")
                        ? new StreamException.Unavailable(
                                StreamException.Outcome.NOT_APPLIED, refusal.toString(), refusal)
                        : failure);
    }

    /** Changes the replication of a stream's later segments. */
    void changeReplication(String name) {
        TrackedStream stream = catalog.find(name);
        Replication next = random.flip() ? new Replication(3, 2, 2) : new Replication(3, 3, 2);
        if (stream != null) {
            untilAcknowledged(
                    "configure " + name, () -> handle(name, stream).configure(config -> config.withReplication(next)));
        }
    }

    /** Takes a stream over, and leaves enough small segments for a merge, unless a fault interrupts that. */
    void fragment(String name) {
        TrackedStream stream = catalog.find(name);
        if (stream == null) {
            return;
        }
        String producer = "fragments-" + fragmentations++;
        StreamWriter writer = null;
        try {
            writer = world.await(handle(name, stream).openWriter(WriterOptions.takingOver()));
            for (long sequence = 0; sequence < FRAGMENTS; sequence++) {
                long sentNanos = world.now();
                AppendResult result =
                        world.await(writer.append(List.of(stream.record(producer, sequence)), AppendOptions.DEFAULT));
                stream.add(
                        new Acknowledgement(producer, sequence, result.firstOffset(), sentNanos, world.now(), false));
                world.await(writer.roll());
            }
        } catch (StreamException.Unavailable | StreamException.OwnershipLost | StreamException.Closed interrupted) {
            world.note("operator", "interrupted", fragmentations, 0);
        } finally {
            if (writer != null) {
                writer.close().whenComplete((done, failure) -> world.checkForBug(failure));
            }
        }
    }

    /**
     * Repeats the changes that a restore has lost, until the streams are those of the catalog.
     *
     * @param heads the heads of the streams before the loss, by id
     */
    void repeatLostChanges(Map<StreamId, Long> heads) {
        Map<StreamId, String> wanted = new HashMap<>();
        catalog.streams().forEach((name, stream) -> wanted.put(stream.handle().id(), name));
        SortedMap<String, LogStream> restored = new TreeMap<>();
        for (String name : untilAcknowledged("list", () -> client.namespace().list(""))) {
            LogStream stream =
                    untilAcknowledged("open " + name, () -> openListed(name)).orElse(null);
            if (stream == null) {
                continue;
            }
            String next = wanted.get(stream.id());
            if (next == null) {
                untilAcknowledged("delete " + name, () -> ignoreMissing(stream.delete()));
            } else {
                untilAcknowledged("rename " + name, () -> ignoreMissing(stream.rename("moving-" + next)));
                restored.put(next, client.namespace().stream("moving-" + next, stream.id(), OptionalLong.empty()));
            }
        }
        restored.forEach(
                (name, stream) -> untilAcknowledged("rename " + name, () -> ignoreMissing(stream.rename(name))));
        catalog.streams().forEach((name, stream) -> {
            if (restored.containsKey(name)) {
                untilAcknowledged(
                        "configure " + name,
                        () -> handle(name, stream)
                                .configure(config ->
                                        config.withRetention(stream.retention()).withCompaction(compaction)));
                long head = heads.getOrDefault(stream.handle().id(), 0L);
                untilAcknowledged("truncate " + name, () -> handle(name, stream).truncate(StartPosition.offset(head)));
            } else if (stream.acknowledgedTail() > 0) {
                throw Invariant.RESTORE_SAFE.violation(
                        "%s has acknowledged records, but was not restored".formatted(stream));
            }
            catalog.endChange(name, restored.containsKey(name) ? stream : null);
        });
    }

    /**
     * Renames the streams of the catalog whose names a restore has reported as contested, which admits their readers.
     */
    void renameContested() {
        catalog.streams().forEach((name, stream) -> {
            StreamRecord stored = cluster.stored(stream);
            if (stored != null && stored.hasContestedName()) {
                untilAcknowledged(
                        "rename " + stored.getName(),
                        () -> ignoreMissing(handle(stored.getName(), stream).rename("moving-" + name)));
            }
        });
    }

    /** The late duplicate of a deletion that the restore has undone can remove a stream after it was listed. */
    private CompletableFuture<Optional<LogStream>> openListed(String name) {
        return client.namespace()
                .open(name)
                .thenApply(Optional::of)
                .exceptionallyCompose(failure ->
                        Futures.cause(failure) instanceof StreamException.NotFound && repeatedDeletions.contains(name)
                                ? CompletableFuture.completedFuture(Optional.empty())
                                : CompletableFuture.failedFuture(failure));
    }

    /** Recovers the open segment of a stream, as {@code ledger recover} does. This fences its writer. */
    void recoverOpenSegment(String name) {
        client.namespace()
                .describe(name)
                .thenAccept(info -> info.segments().stream()
                        .filter(segment -> segment.state().equals("OPEN"))
                        .forEach(segment -> client.ledgers()
                                .openAndRecover(new LedgerId(segment.ledger()), OpenOptions.DEFAULT)
                                .thenAccept(LedgerReader::close)));
    }

    /** Addresses a stream by name and id, as a request through a proxy does. */
    private LogStream handle(String name, TrackedStream stream) {
        return client.namespace().stream(name, stream.handle().id(), OptionalLong.empty());
    }

    private void duplicateLater(Runnable request) {
        if (random.flip()) {
            world.later(random.magnitude(1_000_000, 30_000_000_000L), request);
        }
    }

    /**
     * Treats a missing stream as success, because an earlier attempt whose response was lost may have removed the name.
     */
    private static CompletableFuture<Boolean> ignoreMissing(CompletableFuture<?> command) {
        return command.thenApply(done -> true).exceptionallyCompose(failure -> {
            Throwable cause = Futures.cause(failure);
            return cause instanceof StreamException.NotFound || cause instanceof StreamException.Deleted
                    ? CompletableFuture.completedFuture(false)
                    : CompletableFuture.failedFuture(failure);
        });
    }

    private <T> T untilAcknowledged(String command, Supplier<CompletableFuture<T>> attempt) {
        for (int attempts = 1; ; attempts++) {
            try {
                return world.await(attempt.get());
            } catch (StreamException.NotFound missing) {
                throw Invariant.DELETION_PERMITTED.violation("cannot %s: %s".formatted(command, missing));
            } catch (StreamException.Unavailable failure) {
                if (attempts == ATTEMPTS_MAX) {
                    throw Invariant.PROGRESS.violation("cannot %s: %s".formatted(command, failure));
                }
                world.runFor(BACKOFF);
            }
        }
    }
}
