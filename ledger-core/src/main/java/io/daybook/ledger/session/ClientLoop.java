package io.daybook.ledger.session;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PassClock;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.placement.Candidates;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.placement.PlacementPolicy;
import io.daybook.ledger.placement.Quarantine;
import io.daybook.ledger.transport.Bookies;
import io.daybook.ledger.transport.Buffers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/**
 * What the handles of one loop share: connections, opinions about bookies, and the list of the handles themselves. Belongs to that
 * loop.
 */
public final class ClientLoop {
    /** A bookie that failed a read is asked last for this long; short, since asking it first costs one hedge at most. */
    private static final Duration SLOW_STAY = Duration.ofSeconds(5);

    /** How much longer than the first time a bookie that fails again and again is kept out at most. */
    private static final int QUARANTINE_GROWTH = 4;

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
    private final ReadMeters meters;
    private final ClientMetrics metrics;
    private final PassClock clock;
    private final KeptTraces traces;
    private final Quarantine quarantine;
    private final Quarantine slow;
    private final LacAnnouncer.Pace lacPace;
    private final ReplicaSelector replicas;
    private final AddBatcher batcher;
    private final Set<Handle> handles = new LinkedHashSet<>();
    private final Promise<Void> ended;
    private boolean closed;

    public ClientLoop(
            Loop loop,
            Connections connections,
            LedgerMetadataStore metadata,
            ClientSettings config,
            EntryLimit entryLimit,
            PlacementPolicy placement,
            Supplier<Candidates> registered,
            Supplier<Membership> membership,
            BiPredicate<BookieId, String> features,
            ReadMeters meters,
            RecoveryLimits recoveryLimits) {
        this.loop = loop;
        this.ended = loop.promise();
        this.connections = connections;
        this.metadata = metadata;
        this.config = config;
        this.entryLimit = entryLimit;
        this.placement = placement;
        this.registered = registered;
        this.membership = membership;
        this.features = features;
        this.meters = meters;
        this.metrics = new ClientMetrics(meters.metrics());
        this.clock = new PassClock(loop);
        this.recoveryLimits = recoveryLimits;
        this.traces = new KeptTraces(metadata.notes("traces"), loop);
        this.quarantine = new Quarantine(
                loop.clock(), config.quarantine(), config.quarantine().multipliedBy(QUARANTINE_GROWTH));
        this.slow = new Quarantine(loop.clock(), SLOW_STAY);
        this.lacPace = new LacAnnouncer.Pace(loop);
        this.replicas = new ReplicaSelector(slow, config.hedgeDelay().toNanos());
        this.batcher = new AddBatcher(loop, connections.bookies(), config.addTimeout(), Buffers.POOL);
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

    /** How large entries may be. */
    public EntryLimit entryLimit() {
        return entryLimit;
    }

    /** The loop's clock, read once per pass. */
    public long nanos() {
        return clock.nanos();
    }

    /** What its readers count. */
    public ReadMeters meters() {
        return meters;
    }

    /** What its writers and recoveries count. */
    public ClientMetrics metrics() {
        return metrics;
    }

    /** Where decisions stay readable. */
    public KeptTraces traces() {
        return traces;
    }

    /** How patient its recoveries are. */
    public RecoveryLimits recoveryLimits() {
        return recoveryLimits;
    }

    /** Bookies that failed a write: they get no new fragments for a while. */
    public Quarantine quarantine() {
        return quarantine;
    }

    /** Bookies that failed a read: they are asked last for a while. */
    public Quarantine slow() {
        return slow;
    }

    /** When its writers announce what they confirmed. */
    public LacAnnouncer.Pace lacPace() {
        return lacPace;
    }

    /** Which copy its readers ask for. */
    public ReplicaSelector replicas() {
        return replicas;
    }

    public Candidates candidates() {
        return registered.get();
    }

    /** The registered bookies, with the properties that they publish. */
    public Membership membership() {
        return membership.get();
    }

    /** Whether {@code bookie} promises that its fence is on disk before it says no (R24); stock ones do not. */
    public boolean fencesDurably(BookieId bookie) {
        return features.test(bookie, BookieServiceInfo.DURABLE_FENCE);
    }

    /** Sends its writers' adds. */
    public AddBatcher batcher() {
        return batcher;
    }

    /** Whether {@code bookie} knows strided reads; stock ones would close the connection. */
    public boolean readsStrided(BookieId bookie) {
        return features.test(bookie, BookieServiceInfo.STRIPED_BATCH_READ);
    }

    /** Whether {@code bookie} lists a part of a ledger's entries; others list all. */
    public boolean listsParts(BookieId bookie) {
        return features.test(bookie, BookieServiceInfo.ENTRY_LIST_RANGE);
    }

    /** An ensemble for a new ledger; quarantined bookies only when there are too few others, since a suspicion is no proof. */
    public Choice newEnsemble(Replication replication) {
        Choice choice = placement.newEnsemble(replication, candidates(), quarantine.reasons());
        return choice.complete() ? choice : placement.newEnsemble(replication, candidates(), Map.of());
    }

    /** Replacements for failed slots, none of them quarantined (R46 step 3). */
    public Choice replacements(Replication replication, List<BookieId> members, List<Integer> slots) {
        return placement.replacements(replication, members, slots, candidates(), quarantine.reasons());
    }

    /** Notes an open handle; one that comes after the close is closed at once. */
    public void opened(Handle handle) {
        handles.add(handle);
        if (closed) {
            handle.onClientClosed();
        }
    }

    public void left(Handle handle) {
        handles.remove(handle);
        if (closed && handles.isEmpty()) {
            ended.complete(null);
        }
    }

    public void onMembership() {
        new ArrayList<>(handles).forEach(Handle::onMembership);
    }

    /** Whether its handles were told to end. */
    public boolean closed() {
        return closed;
    }

    /** Ends every handle. Completes when the last has left: writers stay until each copy that is on its way has arrived, or is noted as missing. */
    public Promise<Void> end() {
        closed = true;
        new ArrayList<>(handles).forEach(Handle::onClientClosed);
        if (handles.isEmpty()) {
            ended.complete(null);
        }
        return ended;
    }

    /** Ends every handle, and closes the connections. */
    public void close() {
        end();
        connections.close().run();
    }

    /** The connections of a loop and how to close them. */
    public record Connections(Bookies bookies, Runnable close) {}

    /** A writer, reader or recovery that is open. */
    public interface Handle {

        /** The set of registered bookies changed. */
        public default void onMembership() {}

        /** The client is being closed: end. */
        void onClientClosed();
    }
}
