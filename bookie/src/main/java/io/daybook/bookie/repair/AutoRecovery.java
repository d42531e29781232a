package io.daybook.bookie.repair;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Transport;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.metadata.repair.AuditorElection;
import io.daybook.ledger.metadata.repair.RepairMarks;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs auto-recovery on one bookie. A {@link Replicator} repairs the ledgers that are marked as under-replicated. While
 * this bookie is the elected auditor, an {@link Auditor} also finds and marks such ledgers. Auto-recovery needs nothing
 * from the hosting bookie except its id, and the bookie does not depend on auto-recovery.
 *
 * <p>Thread safety: {@link #progress} and {@link #close} may be called from any thread. All other state is confined to
 * the loop. The transport must be able to open connections on that loop.
 */
public final class AutoRecovery implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AutoRecovery.class);
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(5);

    private final RepairConfig config;
    private final BookieId bookie;
    private final MetadataUri cluster;
    private final MetaStore store;
    private final Transport transport;
    private final Loop loop;
    private final Entropy entropy;
    private final RepairMetrics metrics;

    /** Retries {@link #open} until it succeeds, and is then closed. */
    private final PeriodicTask startup;

    // The following fields are written only on the loop.
    private @Nullable RepairAccess access;
    private @Nullable AuditorElection election;
    private @Nullable Auditor auditor;
    private @Nullable DownBookiesGauge downBookies;
    private volatile @Nullable Replicator replicator;

    private AutoRecovery(
            RepairConfig config,
            BookieId bookie,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loop loop,
            Entropy entropy,
            Metrics metrics) {
        this.config = config;
        this.bookie = bookie;
        this.cluster = cluster;
        this.store = store;
        this.transport = transport;
        this.loop = loop;
        this.entropy = entropy;
        this.startup = new PeriodicTask(loop, "the start of auto-recovery", RETRY_BACKOFF, this::open);
        // If repair is disabled, the metrics are not exported. Their zero values would suggest that no ledger needs
        // repair.
        this.metrics = new RepairMetrics(config.enabled() ? metrics : new Metrics());
    }

    /**
     * Starts auto-recovery, unless {@code config} disables it. If the cluster's metadata cannot be read yet, the start
     * is retried in the background. The caller keeps ownership of {@code store} and {@code transport}, and must not
     * close them before this object.
     *
     * @param bookie the id of the hosting bookie, used for locks and the election
     * @param cluster the location of the cluster's metadata in {@code store}
     * @param metrics receives the repair metrics
     */
    public static AutoRecovery start(
            RepairConfig config,
            BookieId bookie,
            MetadataUri cluster,
            MetaStore store,
            Transport transport,
            Loop loop,
            Entropy entropy,
            Metrics metrics) {
        AutoRecovery recovery = new AutoRecovery(config, bookie, cluster, store, transport, loop, entropy, metrics);
        if (config.enabled()) {
            recovery.startup.trigger();
        }
        return recovery;
    }

    /** Returns what this bookie has repaired since it started. */
    public RepairProgress progress() {
        Replicator current = replicator;
        return current == null ? RepairProgress.NONE : current.progress();
    }

    /**
     * Stops auto-recovery without waiting for copies in flight. Repair locks and the auditor role are released when the
     * metadata session ends, at the latest.
     */
    @Override
    public void close() {
        loop.run(() -> {
            startup.close();
            Replicator current = replicator;
            if (current != null) {
                current.close();
            }
            if (auditor != null) {
                auditor.close();
            }
            if (downBookies != null) {
                downBookies.close();
            }
            if (election != null) {
                election.close()
                        .onComplete(
                                done -> {},
                                failure -> LOG.debug("bookie {} cannot leave the auditor election", bookie, failure));
            }
            if (access != null) {
                access.close();
            }
        });
    }

    private Promise<Void> open() {
        return RepairAccess.open(ClientConfig.DEFAULT, cluster, store, transport, loop, entropy)
                .thenCompose(opened -> {
                    Promise<Void> prepared =
                            new RepairMarks(opened.store(), opened.store().cluster()).prepare(loop);
                    prepared.onComplete(done -> startServices(opened), failure -> opened.close());
                    return prepared;
                });
    }

    private void startServices(RepairAccess opened) {
        if (startup.isClosed()) {
            opened.close();
            return;
        }
        startup.close();
        access = opened;
        downBookies = new DownBookiesGauge(opened.registry(), metrics.downBookies, loop);
        replicator = new Replicator(opened, bookie, config, entropy, metrics);
        election = new AuditorElection(
                opened.store(), opened.store().cluster(), bookie, loop, leader -> onLeadershipChange(opened, leader));
    }

    private void onLeadershipChange(RepairAccess opened, boolean leader) {
        LOG.info("bookie {} is {} the auditor of the cluster", bookie, leader ? "now" : "no longer");
        if (auditor != null) {
            auditor.close();
        }
        metrics.auditor.set(leader ? 1 : 0);
        auditor = leader ? newAuditor(opened) : null;
    }

    private Auditor newAuditor(RepairAccess opened) {
        return new Auditor(opened, config, () -> {
            Objects.requireNonNull(auditor).close();
            auditor = newAuditor(opened);
        });
    }
}
