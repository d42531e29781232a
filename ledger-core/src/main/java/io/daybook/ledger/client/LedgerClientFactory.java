package io.daybook.ledger.client;

import io.daybook.base.config.DataSize;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Transport;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.placement.Candidates;
import io.daybook.ledger.placement.PlacementPolicy;
import io.daybook.ledger.placement.Quarantine;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.EntryLimit;
import io.daybook.ledger.session.ReadMetrics;
import io.daybook.ledger.session.RecoveryLimits;
import io.daybook.ledger.transport.BookieResolver;
import io.daybook.ledger.transport.ConnectionPool;
import io.daybook.ledger.transport.PoolConfig;
import io.daybook.ledger.transport.ResponseGaps;
import io.daybook.ledger.transport.WireChoice;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a ledger client from a metadata store, a transport and loops that the caller owns. Servers, tests and the
 * simulator use this class; applications use {@link LedgerClients#connect(String)}.
 */
public final class LedgerClientFactory {
    private LedgerClientFactory() {}

    /**
     * Opens a client of an existing cluster. The caller keeps ownership of the store and the transport, and closes them
     * after the client.
     *
     * @param config the client's settings
     * @param cluster the cluster's root in {@code store}
     * @param loops the loops over which ledgers are distributed; each has its own connections
     * @return a promise that completes on the first loop, and fails with {@code MetadataFailed} if the cluster's
     *     metadata cannot be read or was never initialized
     */
    public static Promise<LedgerClient> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loops loops,
            Entropy entropy) {
        return open(config, cluster, store, transport, loops, entropy, RecoveryLimits.DEFAULT, () -> {});
    }

    /**
     * Opens a client with custom recovery limits.
     *
     * @param onClosed runs as the last step of closing the client
     */
    public static Promise<LedgerClient> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loops loops,
            Entropy entropy,
            RecoveryLimits recoveryLimits,
            Runnable onClosed) {
        Objects.requireNonNull(config, "config must not be null; use ClientConfig.DEFAULT");
        Objects.requireNonNull(transport, "transport must not be null");
        Metrics metrics = new Metrics();
        return open(
                config,
                cluster,
                store,
                loops,
                entropy,
                recoveryLimits,
                metrics,
                connections(config, transport, metrics),
                onClosed);
    }

    /** Returns a factory for the connection pool of one loop. */
    static BiFunction<BookieRegistry, Loop, ClientLoop.Connections> connections(
            ClientConfig config, Transport transport, Metrics metrics) {
        // The send queue holds a full writer window plus twice the budget for a lagging bookie. A writer therefore
        // detects a lagging bookie before the queue is full.
        long overflowLimit = Long.MAX_VALUE / 4;
        DataSize queueSizeMax =
                DataSize.bytes(Math.min(overflowLimit, config.windowSize().bytes())
                        + 2 * Math.min(overflowLimit, config.bookieBudget().bytes()));
        PoolConfig poolConfig = PoolConfig.of(
                config.wire() == ClientConfig.Wire.V3 ? WireChoice.V3 : WireChoice.V2_FOR_ADDS_AND_READS, queueSizeMax);
        ResponseGaps gaps = new ResponseGaps();
        return (registry, loop) -> {
            ConnectionPool pool = new ConnectionPool(
                    transport,
                    loop,
                    new RegistryResolver(registry, new FeatureCache(registry)),
                    poolConfig,
                    metrics,
                    gaps);
            return new ClientLoop.Connections(pool, pool::close);
        };
    }

    /**
     * Opens a client with custom connections.
     *
     * @param connections creates the connections of one loop
     */
    public static Promise<LedgerClient> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Loops loops,
            Entropy entropy,
            RecoveryLimits recoveryLimits,
            BiFunction<BookieRegistry, Loop, ClientLoop.Connections> connections,
            Runnable onClosed) {
        return open(config, cluster, store, loops, entropy, recoveryLimits, new Metrics(), connections, onClosed);
    }

    /**
     * Opens a client with custom connections and metrics.
     *
     * @param metrics the registry for the client's metrics
     * @param connections creates the connections of one loop
     */
    static Promise<LedgerClient> open(
            ClientConfig config,
            MetadataUri cluster,
            MetaStore store,
            Loops loops,
            Entropy entropy,
            RecoveryLimits recoveryLimits,
            Metrics metrics,
            BiFunction<BookieRegistry, Loop, ClientLoop.Connections> connections,
            Runnable onClosed) {
        Objects.requireNonNull(config, "config must not be null; use ClientConfig.DEFAULT");
        Objects.requireNonNull(cluster, "the metadata URI must not be null");
        Objects.requireNonNull(store, "store must not be null");
        Objects.requireNonNull(entropy, "entropy must not be null; use SecureEntropy");
        Objects.requireNonNull(recoveryLimits, "recoveryLimits must not be null; use RecoveryLimits.DEFAULT");
        Objects.requireNonNull(connections, "connections must not be null");
        Objects.requireNonNull(onClosed, "onClosed must not be null");
        Loop first = loops.all().get(0);
        Promise<LedgerClient> result = first.promise();
        Futures.whenDone(SameClusterStore.open(store, cluster, first, metrics), first, (clusterStore, failure) -> {
            if (clusterStore == null) {
                result.completeExceptionally(openFailure(cluster, failure));
                return;
            }
            BookieRegistry registry = new BookieRegistry(clusterStore, clusterStore.cluster());
            Futures.whenDone(registry.follow(first), first, (members, followFailure) -> {
                if (members == null) {
                    registry.close();
                    clusterStore.close();
                    result.completeExceptionally(openFailure(cluster, followFailure));
                    return;
                }
                LedgerMetadataStore metadata = new LedgerMetadataStore(clusterStore, clusterStore.cluster(), entropy);
                EntryLimit entryLimit = new EntryLimit(config, registry::members);
                Quarantine quarantine = ClientLoop.newQuarantine(first.clock(), config);
                Map<Loop, ClientLoop> clientLoops = new LinkedHashMap<>();
                for (Loop loop : loops.all()) {
                    ClientLoop clientLoop = newClientLoop(
                            loop,
                            connections.apply(registry, loop),
                            metadata,
                            registry,
                            config,
                            entryLimit,
                            config.placement().create(entropy),
                            quarantine,
                            metrics,
                            recoveryLimits);
                    metrics.counter(
                            "daybook.client.loop.append.bytes",
                            clientLoop.metrics().appendedBytes::value,
                            "loop",
                            Integer.toString(clientLoops.size()));
                    clientLoops.put(loop, clientLoop);
                }
                result.complete(new QuorumLedgerClient(
                        entryLimit,
                        metadata,
                        registry,
                        loops,
                        clientLoops,
                        metrics,
                        List.of(clusterStore::close, onClosed)));
            });
        });
        return result;
    }

    /** Creates the state that the writers, readers and recoveries of one loop share. */
    static ClientLoop newClientLoop(
            Loop loop,
            ClientLoop.Connections connections,
            LedgerMetadataStore metadata,
            BookieRegistry registry,
            ClientConfig config,
            EntryLimit entryLimit,
            PlacementPolicy placement,
            Quarantine quarantine,
            Metrics metrics,
            RecoveryLimits recoveryLimits) {
        return new ClientLoop(
                loop,
                connections,
                metadata,
                config,
                entryLimit,
                placement,
                quarantine,
                new CandidateCache(registry),
                registry::members,
                new FeatureCache(registry),
                new ReadMetrics(metrics),
                recoveryLimits);
    }

    static LedgerException openFailure(MetadataUri cluster, @Nullable Throwable failure) {
        String reason = failure == null ? "no response" : String.valueOf(failure.getMessage());
        return new LedgerException.MetadataFailed(
                Outcome.NOT_APPLIED,
                reason.contains(cluster.toString())
                        ? reason
                        : "the cluster at %s cannot be opened: %s".formatted(cluster, reason),
                failure);
    }

    /** Resolves a bookie's address and capabilities from the bookie registry. */
    private record RegistryResolver(BookieRegistry registry, FeatureCache features) implements BookieResolver {
        @Override
        public Promise<HostPort> resolve(BookieId bookie, Loop loop) {
            return registry.resolve(bookie, loop);
        }

        @Override
        public long frameBytesMax(BookieId bookie) {
            RegisteredBookie registered = registry.members().find(bookie);
            return registered == null ? Long.MAX_VALUE : registered.frameBytesMax();
        }

        @Override
        public boolean requiresTls(BookieId bookie) {
            RegisteredBookie registered = registry.members().find(bookie);
            return registered != null && registered.speaksOnlyTls();
        }

        @Override
        public boolean supportsGroupAdd(BookieId bookie) {
            return features.test(bookie, BookieServiceInfo.GROUP_ADD);
        }
    }

    /**
     * Tests whether a bookie advertises a protocol feature. The features of an unregistered bookie are remembered,
     * because a bookie that has lost its ZooKeeper session keeps serving its existing connections. Confined to one
     * loop.
     */
    private static final class FeatureCache implements BiPredicate<BookieId, String> {
        private final BookieRegistry registry;
        private final Map<BookieId, Set<String>> featuresByBookie = new LinkedHashMap<>();
        private Membership lastMembership = Membership.UNKNOWN;

        FeatureCache(BookieRegistry registry) {
            this.registry = registry;
        }

        @Override
        public boolean test(BookieId bookie, String feature) {
            Membership now = registry.members();
            if (now != lastMembership) {
                lastMembership = now;
                featuresByBookie.keySet().removeIf(each -> now.find(each) != null);
            }
            Set<String> features = featuresByBookie.get(bookie);
            if (features == null) {
                RegisteredBookie registered = now.find(bookie);
                features = registered == null ? Set.of() : registered.features();
                featuresByBookie.put(bookie, features);
            }
            return features.contains(feature);
        }
    }

    /** Supplies the registered bookies as candidates for placement. Confined to one loop. */
    private static final class CandidateCache implements Supplier<Candidates> {
        private final BookieRegistry registry;
        private Membership lastMembership = Membership.UNKNOWN;
        private Candidates candidates = Candidates.NONE;

        CandidateCache(BookieRegistry registry) {
            this.registry = registry;
        }

        @Override
        public Candidates get() {
            Membership now = registry.members();
            if (now != lastMembership) {
                lastMembership = now;
                candidates = candidates.after(now);
            }
            return candidates;
        }
    }
}
