package io.daybook.sim.cluster;

import io.daybook.backup.BackupException;
import io.daybook.backup.BackupFormat;
import io.daybook.backup.BackupLoader;
import io.daybook.backup.BackupSummary;
import io.daybook.backup.ClusterBackup;
import io.daybook.backup.Reporter;
import io.daybook.backup.RetryingMetaStore;
import io.daybook.backup.reconcile.Findings;
import io.daybook.backup.reconcile.LedgerOutcome;
import io.daybook.backup.reconcile.Reconciliation;
import io.daybook.backup.reconcile.RestoreOptions;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaException;
import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.RestoreReport;
import io.daybook.ledger.metadata.RestoreReports;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.retention.JanitorConfig;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.StreamException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the operations behind the commands for backups and restores. A command that fails is repeated, as by an
 * operator.
 */
final class RestoreTool {
    static final String NODE = "restore";

    private static final Logger LOG = LoggerFactory.getLogger(RestoreTool.class);

    private static final int ATTEMPTS_MAX = 200;
    private static final Duration BACKOFF = Duration.ofSeconds(2);

    private final SimCluster cluster;
    private final SimWorld world;
    private final SimNode node;
    private final Loop loop;
    private final Reporter reporter;

    RestoreTool(SimCluster cluster) {
        this.cluster = cluster;
        this.world = cluster.world();
        this.node = cluster.newNode(NODE);
        this.loop = node.loop("main");
        this.reporter = text -> world.note("restore", text, 0, 0);
    }

    byte[] backUp() {
        return repeat(() -> {
            ByteArrayOutputStream file = new ByteArrayOutputStream();
            world.await(ClusterBackup.write(
                    node.metaStore(),
                    SimCluster.URI,
                    List.of(cluster.namespaceConfig().streamRoot()),
                    file,
                    reporter,
                    loop));
            return file.toByteArray();
        });
    }

    BackupSummary load(byte[] file) {
        BackupSummary summary;
        try {
            summary = BackupFormat.verify(new ByteArrayInputStream(file));
        } catch (IOException damaged) {
            throw new UncheckedIOException(damaged);
        }
        repeat(() -> {
            BackupLoader loader = new BackupLoader(node.metaStore(), SimCluster.URI, summary, loop);
            BackupLoader.Target target = world.await(loader.inspect());
            if (target != BackupLoader.Target.LOADED) {
                world.await(loader.load(target, new ByteArrayInputStream(file), reporter));
            }
            return target;
        });
        return summary;
    }

    /** Holds the streams after ZooKeeper's own files were restored. */
    void holdInPlace() {
        holdInPlace(false);
    }

    /** With {@code acceptDataLoss}, does so even if no bookie has detected the restore. */
    void holdInPlace(boolean acceptDataLoss) {
        withReconciliation(reconciliation ->
                world.await(reconciliation.holdInPlace(acceptDataLoss).thenApply(done -> true)));
    }

    /** Holds the streams as {@code --force} does. */
    void forceHoldInPlace() {
        withReconciliation(
                reconciliation -> world.await(reconciliation.forceHoldInPlace().thenApply(done -> true)));
    }

    Findings reconcile(RestoreOptions options) {
        return withReconciliation(reconciliation -> {
            Findings findings = world.await(reconciliation.run(options));
            findings.outcomes().forEach(row -> LOG.info("{}", row));
            if (!options.dryRun()) {
                world.await(reconciliation.finish());
            }
            return findings;
        });
    }

    /** Returns what {@code cluster resume-gc} would refuse to delete. */
    List<LedgerOutcome> neededLedgers() {
        return withReconciliation(
                reconciliation -> world.await(reconciliation.check()).needed());
    }

    /** Resumes garbage collection as {@code cluster resume-gc --accept-data-loss} does. */
    void resumeCollection() {
        withReconciliation(reconciliation -> {
            Findings findings = world.await(reconciliation.check());
            world.await(reconciliation.discardUnreferenced());
            world.await(reconciliation.confirmNames());
            RestoreReports reports = new RestoreReports(node.metaStore(), cluster.layout());
            List<Versioned<RestoreReport>> reviewed = world.await(reports.list(loop));
            if (reviewed != null) {
                world.await(reports.resumeCollection(reviewed, loop));
            }
            return findings;
        });
    }

    private <T> T withReconciliation(Function<Reconciliation, T> use) {
        NamespaceConfig config = cluster.namespaceConfig();
        return withNamespaces(
                List.of(NamespaceLayout.of(config.streamRoot(), config.namespace())
                        .root()),
                use);
    }

    <T> T withNamespaces(List<String> namespaces, Function<Reconciliation, T> use) {
        NamespaceConfig config = cluster.namespaceConfig();
        return repeat(() -> {
            try (RepairAccess access = world.await(RepairAccess.open(
                    ClientConfig.DEFAULT,
                    SimCluster.URI,
                    new RetryingMetaStore(node.metaStore()),
                    node.transport(),
                    loop,
                    node.entropy()))) {
                return use.apply(new Reconciliation(
                        access,
                        namespaces,
                        JanitorConfig.of(config.writer()).mutations(),
                        config.archive(),
                        CheckedClock.of(node.clock()),
                        reporter));
            }
        });
    }

    private <T> T repeat(Supplier<T> command) {
        for (int attempts = 1; ; attempts++) {
            try {
                return command.get();
            } catch (MetaException
                    | LedgerException.MetadataFailed
                    | BackupException
                    | StreamException.Unavailable
                    | StreamException.Invalid failure) {
                if (attempts == ATTEMPTS_MAX) {
                    throw Invariant.PROGRESS.violation("a command keeps failing: " + failure);
                }
                world.runFor(BACKOFF);
            }
        }
    }
}
