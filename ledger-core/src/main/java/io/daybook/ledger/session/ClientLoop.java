package io.daybook.ledger.session;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PassClock;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.time.Clock;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.placement.Candidates;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.placement.PlacementPolicy;
import io.daybook.ledger.placement.Quarantine;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.transport.Bookies;
import io.daybook.ledger.transport.Buffers;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The client state that all writers, readers and recoveries on one event loop share: the bookie connections, the list
 * of slow bookies, and the set of open handles.
 *
 * <p>Thread safety: confined to that loop.
 */
public final class ClientLoop {
    /**
     * How long a bookie that failed a read is tried last. The period is short, because trying a slow bookie first costs
     * at most one speculative read.
     */
    private static final Duration SLOW_BOOKIE_PENALTY = Duration.ofSeconds(5);

    /** The maximum factor by which repeated failures lengthen a bookie's quarantine. */
    private static final int QUARANTINE_GROWTH = 4;

    /** How long a bookie may send nothing while a response is due, before queries and placement do without it. */
    private static final Duration SILENCE_MAX = Duration.ofSeconds(1);

    private final Loop loop;
    private final Connections connections;
    private final LedgerMetadataStore metadata;
    private final ClientSettings config;
    private final EntryLimit entryLimit;
    private final PlacementPolicy placement;
    private final Supplier<Candidates> registered;
    private final Supplier<Membership> membership;
    private final BiPredicate<BookieId, String> features;
    private final RecoveryLimits recoveryLimits;
    private final ReadMetrics readMetrics;
    private final ClientMetrics metrics;
    private final PassClock clock;
    private final TraceStore traces;
    private final Quarantine quarantine;
    private final Quarantine slowBookies;
    private final LacAnnouncer.RateLimiter lacRateLimiter;
    private final Locality locality;
    private final ReplicaSelector replicas;
    private final AddBatcher batcher;
    private final Set<Handle> handles = new LinkedHashSet<>();
    private final Promise<Void> handlesClosed;
    // The bookies that have stopped being writable, latest first.
    private List<BookieId> formerlyWritable = List.of();
    private Membership lastMembership;
    private boolean metadataSuspended;
    // When the last suspension of the metadata session ended.
    private OptionalLong metadataResumedNanos = OptionalLong.empty();
    private boolean closed;

    public ClientLoop(
            Loop loop,
            Connections connections,
            LedgerMetadataStore metadata,
            ClientSettings config,
            EntryLimit entryLimit,
            PlacementPolicy placement,
            Quarantine quarantine,
            Supplier<Candidates> registered,
            Supplier<Membership> membership,
            BiPredicate<BookieId, String> features,
            ReadMetrics readMetrics,
            RecoveryLimits recoveryLimits) {
        this.loop = loop;
        this.handlesClosed = loop.promise();
        this.connections = connections;
        this.metadata = metadata;
        this.config = config;
        this.entryLimit = entryLimit;
        this.placement = placement;
        this.registered = registered;
        this.membership = membership;
        this.lastMembership = membership.get();
        this.features = features;
        this.readMetrics = readMetrics;
        this.metrics = new ClientMetrics(readMetrics.metrics());
        this.clock = new PassClock(loop);
        this.recoveryLimits = recoveryLimits;
        this.traces = new TraceStore(metadata.notes("traces"), loop);
        this.quarantine = quarantine;
        this.slowBookies = new Quarantine(loop.clock(), SLOW_BOOKIE_PENALTY);
        this.lacRateLimiter = new LacAnnouncer.RateLimiter(loop);
        this.locality = new Locality(config.zone(), () -> registered.get().topology());
        this.replicas = new ReplicaSelector(
                slowBookies,
                connections.bookies()::silentNanos,
                locality::isLocal,
                config.hedgeDelay().toNanos());
        this.batcher = new AddBatcher(loop, connections.bookies(), config.addTimeout(), Buffers.POOL);
    }

    /**
     * Creates the quarantine of a client. All loops share it, so that a bookie that has failed on one loop is also
     * avoided on the others.
     */
    public static Quarantine newQuarantine(Clock clock, ClientSettings config) {
        return new Quarantine(clock, config.quarantine(), config.quarantine().multipliedBy(QUARANTINE_GROWTH));
    }

    public Loop loop() {
        return loop;
    }

    public Bookies bookies() {
        return connections.bookies();
    }

    public LedgerMetadataStore metadata() {
        return metadata;
    }

    public ClientSettings config() {
        return config;
    }

    /** Returns the current limit on the size of an entry. */
    public EntryLimit entryLimit() {
        return entryLimit;
    }

    /** Returns the loop's clock in nanoseconds, which is read once per pass. */
    public long nanos() {
        return clock.nanos();
    }

    /** Returns the metrics of this loop's readers. */
    public ReadMetrics readMetrics() {
        return readMetrics;
    }

    /** Counts {@code bytes} of entries that {@code bookie} has sent to a reader, whether or not they are used. */
    public void onBytesRead(BookieId bookie, long bytes) {
        readMetrics.onBytesRead(bytes, locality.isRemote(bookie));
    }

    /** Counts the entries of a response to a read. Borrows {@code response}, which must not have been consumed. */
    public void onBytesRead(BookieId bookie, Response response) {
        long bytes = 0;
        if (response instanceof Response.StridedRead many && many.records() != null) {
            bytes = many.records().readableBytes();
        } else if (response instanceof Response.BatchRead many) {
            for (ByteBuf entry : many.entries()) {
                bytes += entry.readableBytes();
            }
        } else if (response instanceof Response.Read one && one.body() != null) {
            bytes = one.body().readableBytes();
        }
        onBytesRead(bookie, bytes);
    }

    /** Returns which bookies are in this client's zone. */
    public Locality locality() {
        return locality;
    }

    /** Returns the metrics of this loop's writers and recoveries. */
    public ClientMetrics metrics() {
        return metrics;
    }

    /** Returns the store for decision traces. */
    public TraceStore traces() {
        return traces;
    }

    /** Returns the grace periods and read-ahead limit of recoveries. */
    public RecoveryLimits recoveryLimits() {
        return recoveryLimits;
    }

    /** Returns the bookies that recently failed a write, which are excluded from new fragments. */
    public Quarantine quarantine() {
        return quarantine;
    }

    /** Returns the bookies that recently failed a read or were slow, which are tried last. */
    public Quarantine slowBookies() {
        return slowBookies;
    }

    /** Returns whether {@code bookie} appears to hang, although its requests may not have timed out yet. */
    public boolean isSilent(BookieId bookie) {
        return bookies().silentNanos(bookie) >= SILENCE_MAX.toNanos();
    }

    /** Returns the rate limiter for the explicit LAC updates of this loop's writers. */
    public LacAnnouncer.RateLimiter lacRateLimiter() {
        return lacRateLimiter;
    }

    /** Returns the selector that chooses the replica for a read. */
    public ReplicaSelector replicas() {
        return replicas;
    }

    public Candidates candidates() {
        return registered.get();
    }

    /** Returns the registered bookies, with the properties that they publish. */
    public Membership membership() {
        return membership.get();
    }

    /**
     * Returns whether {@code bookie} makes its fence durable before it responds that it lacks an entry (R24). Apache
     * BookKeeper bookies do not.
     */
    public boolean fencesDurably(BookieId bookie) {
        return features.test(bookie, BookieServiceInfo.DURABLE_FENCE);
    }

    /** Returns the batcher that sends the adds of this loop's writers. */
    public AddBatcher batcher() {
        return batcher;
    }

    /** Returns whether {@code bookie} supports strided reads. Apache BookKeeper bookies would close the connection. */
    public boolean readsStrided(BookieId bookie) {
        return features.test(bookie, BookieServiceInfo.STRIPED_BATCH_READ);
    }

    /** Returns whether {@code bookie} can list a range of a ledger's entries. Other bookies always list all entries. */
    public boolean listsEntryRanges(BookieId bookie) {
        return features.test(bookie, BookieServiceInfo.ENTRY_LIST_RANGE);
    }

    /**
     * Chooses the ensemble of a new ledger. Silent and quarantined bookies are used only if there are too few others,
     * because they may well be healthy again.
     */
    public Choice newEnsemble(Replication replication) {
        Function<Map<BookieId, String>, Choice> choose =
                excluded -> placement.newEnsemble(replication, candidates(), excluded);
        Choice choice = preferResponsive(quarantine.reasons(), choose);
        return choice.complete() ? choice : preferResponsive(Map.of(), choose);
    }

    List<BookieId> formerlyWritable() {
        return formerlyWritable;
    }

    /** See {@link PlacementPolicy#writeSetAmong}. */
    public List<BookieId> writeSetAmong(Replication replication, List<BookieId> bookies) {
        return placement.writeSetAmong(replication, bookies, candidates().topology());
    }

    int requiredSpread(Replication replication) {
        return placement.requiredSpread(replication);
    }

    /** Chooses replacements for the ensemble positions whose bookies failed, excluding quarantined bookies (R46). */
    public Choice replacements(Replication replication, List<BookieId> members, List<Integer> slots) {
        return replacements(replication, members, slots, quarantined -> false);
    }

    /** Chooses replacements, which may include the quarantined bookies that are {@code acceptable} (R46j). */
    public Choice replacements(
            Replication replication, List<BookieId> members, List<Integer> slots, Predicate<BookieId> acceptable) {
        Map<BookieId, String> quarantined = quarantine.reasons();
        quarantined.keySet().removeIf(acceptable);
        return preferResponsive(
                quarantined, excluded -> placement.replacements(replication, members, slots, candidates(), excluded));
    }

    /** Chooses without the {@code excluded} bookies, and if possible also without the silent ones. */
    private Choice preferResponsive(Map<BookieId, String> excluded, Function<Map<BookieId, String>, Choice> choose) {
        Map<BookieId, String> avoided = new TreeMap<>(excluded);
        candidates().writable().stream()
                .filter(this::isSilent)
                .forEach(bookie -> avoided.putIfAbsent(bookie, "does not respond"));
        Choice choice = choose.apply(avoided);
        return choice.complete() || avoided.size() == excluded.size() ? choice : choose.apply(excluded);
    }

    /** Registers an open handle. If the client is already closed, the handle is closed immediately. */
    public void register(Handle handle) {
        handles.add(handle);
        if (closed) {
            handle.onClientClosed();
        }
    }

    public void unregister(Handle handle) {
        handles.remove(handle);
        if (closed && handles.isEmpty()) {
            handlesClosed.complete(null);
        }
    }

    /** Records the state of the connection to the metadata store. */
    public void onSession(MetaStore.Session state) {
        if (metadataSuspended && state != MetaStore.Session.SUSPENDED) {
            metadataResumedNanos = OptionalLong.of(loop.clock().nanos());
        }
        metadataSuspended = state == MetaStore.Session.SUSPENDED;
        batcher.sendCreationTokens(metadataSuspended);
        if (metadataSuspended) {
            new ArrayList<>(handles).forEach(Handle::onMetadataSuspended);
        }
    }

    /** Returns whether the metadata store is known to be unreachable. */
    public boolean isMetadataSuspended() {
        return metadataSuspended;
    }

    /** Returns when the last suspension of the metadata session ended, if there was one. */
    public OptionalLong metadataResumedNanos() {
        return metadataResumedNanos;
    }

    /** Forgets the failures of bookies that have registered again, and then notifies the handles. */
    public void onMembership() {
        Membership now = membership.get();
        Stream.concat(now.writable().keySet().stream(), now.readOnly().keySet().stream())
                .filter(bookie -> now.hasRegisteredSince(lastMembership, bookie))
                .forEach(bookie -> {
                    quarantine.release(bookie);
                    slowBookies.release(bookie);
                    bookies().onRegistered(bookie);
                });
        formerlyWritable = Stream.concat(lastMembership.writable().keySet().stream(), formerlyWritable.stream())
                .filter(bookie -> !now.writable().containsKey(bookie))
                .limit(Ensemble.SLOTS_MAX)
                .toList();
        lastMembership = now;
        new ArrayList<>(handles).forEach(Handle::onMembership);
    }

    /** Returns whether the handles have been told to close. */
    public boolean closed() {
        return closed;
    }

    /**
     * Closes every handle. The promise completes when all have unregistered. A writer stays registered until each of
     * its adds in flight has succeeded, or its missing replica has been recorded for repair.
     */
    public Promise<Void> closeHandles() {
        closed = true;
        new ArrayList<>(handles).forEach(Handle::onClientClosed);
        if (handles.isEmpty()) {
            handlesClosed.complete(null);
        }
        return handlesClosed;
    }

    /** Closes every handle and the connections. */
    public void close() {
        closeHandles();
        connections.close().run();
    }

    /** The bookie connections of a loop, and the action that closes them. */
    public record Connections(Bookies bookies, Runnable close) {}

    /** An open writer, reader or recovery. */
    public interface Handle {

        /** Called when the set of registered bookies has changed. */
        public default void onMembership() {}

        /** Called when the metadata store is found to be unreachable. */
        public default void onMetadataSuspended() {}

        /** Called when the client is closing. The handle must end and unregister. */
        void onClientClosed();
    }
}
