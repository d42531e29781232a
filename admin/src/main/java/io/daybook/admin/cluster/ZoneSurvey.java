package io.daybook.admin.cluster;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.CachedValue;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.Labels;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.placement.FailureDomain;
import io.daybook.ledger.placement.Topology;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the ledgers in which the bookies of one zone can acknowledge an entry on their own. It reads only the newest
 * ledgers, which show how clients place copies now, and nothing unless the bookies are in several zones. Confined to its
 * loop.
 */
final class ZoneSurvey {
    private static final Logger LOG = LoggerFactory.getLogger(ZoneSurvey.class);

    private static final int LEDGERS_MAX = 1000;
    private static final int READ_PARALLELISM = 64;
    private static final Duration INTERVAL = Duration.ofMinutes(1);

    private final LedgerMetadataStore ledgers;
    private final Loop loop;
    private final CachedValue<Void> survey;

    private Topology topology = Topology.UNKNOWN;
    private @Nullable Result last;

    /**
     * The result of a survey.
     *
     * @param zones the number of zones with a registered bookie
     * @param ledgers the number of ledgers that were read
     * @param avoidable the ledgers with an ack quorum in one zone that another placement would avoid
     * @param unavoidable the ledgers with an ack quorum in one zone because their replication needs more zones
     */
    record Result(int zones, int ledgers, int avoidable, int unavoidable) {
        static final Result NONE = new Result(0, 0, 0, 0);

        private Result plus(LedgerMetadata metadata, Topology topology) {
            Replication replication = metadata.replication();
            boolean affected = hasQuorumInOneZone(metadata, topology);
            boolean enoughZones = zones * (replication.ackQuorum() - 1) >= replication.writeQuorum();
            return new Result(
                    zones,
                    ledgers + 1,
                    avoidable + (affected && enoughZones ? 1 : 0),
                    unavoidable + (affected && !enoughZones ? 1 : 0));
        }
    }

    ZoneSurvey(MetaStore store, ClusterLayout cluster, Loop loop) {
        this.ledgers = new LedgerMetadataStore(store, cluster, new SecureEntropy());
        this.loop = loop;
        this.survey = new CachedValue<>(INTERVAL, loop, this::run);
    }

    /** Repeats the survey if it is due. Never fails; the previous result then stays valid. */
    Promise<Void> refresh(Membership members) {
        topology = topology.after(members);
        return zones() > 1 ? survey.get() : loop.completed(null);
    }

    /** Returns null if there are several zones, but no survey has completed yet. */
    @Nullable
    Result last() {
        return zones() > 1 ? last : Result.NONE;
    }

    private int zones() {
        return (int) topology.present().values().stream()
                .map(labels -> labels.get(Labels.ZONE))
                .filter(zone -> !zone.isEmpty())
                .distinct()
                .count();
    }

    private Promise<Void> run() {
        Result[] sum = {new Result(zones(), 0, 0, 0)};
        return ledgers.list(loop)
                .thenCompose(ids -> Async.forEach(
                        loop,
                        Arrays.stream(ids, Math.max(0, ids.length - LEDGERS_MAX), ids.length)
                                .mapToObj(LedgerId::new)
                                .toList(),
                        READ_PARALLELISM,
                        ledger -> ledgers.read(ledger, loop)
                                .thenAccept(found -> {
                                    if (found != null) {
                                        sum[0] = sum[0].plus(found.value(), topology);
                                    }
                                })
                                .recoverWith(
                                        Exception.class,
                                        failure -> failure.getCause() instanceof MalformedMetadataException
                                                ? loop.<Void>completed(null)
                                                : loop.<Void>failed(failure))))
                .thenRun(() -> last = sum[0])
                .recover(Exception.class, failure -> {
                    LOG.warn("cannot check the zones of the ledgers, will retry: {}", failure.getMessage());
                    return null;
                });
    }

    private static boolean hasQuorumInOneZone(LedgerMetadata metadata, Topology topology) {
        if (metadata.closed() && metadata.lastEntry() < 0) {
            return false;
        }
        Replication replication = metadata.replication();
        for (Fragment fragment : metadata.fragments()) {
            for (int first = 0; first < replication.ensemble(); first++) {
                Map<String, Integer> copies = new TreeMap<>();
                for (int i = 0; i < replication.writeQuorum(); i++) {
                    BookieId bookie = fragment.bookies().get(replication.slot(first, i));
                    String zone = topology.domain(bookie, FailureDomain.ZONE);
                    if (copies.merge(zone, 1, Integer::sum) >= replication.ackQuorum()) {
                        return true;
                    }
                }
            }
        }
        return false;
    }
}
