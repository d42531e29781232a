package io.daybook.ledger.metadata.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MalformedMetadataException;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.RepairHintStore;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The reasons why ledgers may be under-replicated although none is marked for repair. They are derived from the bookie
 * registry and from the bookies' own reports, so they do not depend on an auditor or on the lost-after delay.
 *
 * @param bookies the bookies whose copies may be missing or unavailable, ordered by id
 * @param hintedLedgers the number of ledgers for which a writer, reader or bookie has reported missing copies
 */
public record CopyRisks(List<Risk> bookies, int hintedLedgers) {
    private static final int PARALLELISM = 64;

    /** Why a bookie's copies may be missing or unavailable. */
    public enum Kind {
        /** The bookie is not registered. */
        DOWN,
        /** The bookie has lost data, and the affected ledgers have not yet been counted or marked for repair. */
        WIPED,
        /** The bookie has ledgers with lost or damaged entries. */
        SUSPECT
    }

    /**
     * One bookie whose copies may be missing or unavailable.
     *
     * @param problem a phrase that follows the bookie's name in a message, such as "is down"
     */
    public record Risk(BookieId bookie, Kind kind, String problem) {
        /** Returns the risk of a bookie that is not registered. */
        public static Risk down(BookieId bookie) {
            return new Risk(bookie, Kind.DOWN, "is down");
        }
    }

    public CopyRisks {
        bookies = bookies.stream().sorted(Comparator.comparing(Risk::bookie)).toList();
    }

    /** Returns whether there is no known risk. */
    public boolean isEmpty() {
        return bookies.isEmpty() && hintedLedgers == 0;
    }

    /** Returns the bookies with a risk of the given kind. */
    public Set<BookieId> of(Kind kind) {
        Set<BookieId> found = new TreeSet<>();
        bookies.stream().filter(risk -> risk.kind() == kind).forEach(risk -> found.add(risk.bookie()));
        return found;
    }

    /**
     * Returns a copy without the risks of bookies that are down but hold no ledgers.
     *
     * @param inUse the bookies that appear in the metadata of any ledger
     */
    public CopyRisks withDownOnly(Set<BookieId> inUse) {
        return new CopyRisks(
                bookies.stream()
                        .filter(risk -> risk.kind() != Kind.DOWN || inUse.contains(risk.bookie()))
                        .toList(),
                hintedLedgers);
    }

    /**
     * Reads the current risks. A bookie that is down is included until it is decommissioned, even if no ledger lists
     * it. May be called from any thread.
     *
     * @param registry a registry on which {@link BookieRegistry#follow} has completed
     */
    public static Promise<CopyRisks> read(MetaStore store, ClusterLayout cluster, BookieRegistry registry, Loop loop) {
        return Async.on(loop, () -> registry.all(loop)).thenCompose(known -> {
            Membership members = registry.members();
            List<Risk> risks = new ArrayList<>();
            known.stream()
                    .filter(bookie -> members.find(bookie) == null)
                    .forEach(bookie -> risks.add(Risk.down(bookie)));
            List<RegisteredBookie> up = new ArrayList<>(members.writable().values());
            up.addAll(members.readOnly().values());
            return Async.forEach(
                            loop,
                            up,
                            PARALLELISM,
                            bookie -> riskOf(bookie, store, cluster, loop).thenAccept(risk -> {
                                if (risk != null) {
                                    risks.add(risk);
                                }
                            }))
                    .thenCompose(done -> new RepairHintStore(store, cluster).ledgers(loop))
                    .thenApply(hinted -> new CopyRisks(risks, hinted.size()));
        });
    }

    private static Promise<@Nullable Risk> riskOf(
            RegisteredBookie bookie, MetaStore store, ClusterLayout cluster, Loop loop) {
        BookieId id = bookie.id();
        long incarnation = AuditState.incarnationOf(bookie);
        Risk wiped = new Risk(id, Kind.WIPED, "has lost data");
        Promise<@Nullable Risk> risk = bookie.can(SuspectReport.FEATURE)
                ? SuspectReport.in(store, cluster)
                        .read(id, loop)
                        .<@Nullable Risk>thenApply(report -> report.incarnation() != incarnation
                                ? wiped
                                : report.ledgers() > 0 ? suspect(id, report.ledgers()) : null)
                : AuditState.in(store, cluster)
                        .read(id, loop)
                        .<@Nullable Risk>thenApply(audited -> audited.incarnation() != incarnation ? wiped : null);
        return risk.recover(
                MalformedMetadataException.class,
                failure -> new Risk(id, Kind.SUSPECT, "has an unknown state: " + failure.getMessage()));
    }

    private static Risk suspect(BookieId bookie, long ledgers) {
        return new Risk(
                bookie,
                Kind.SUSPECT,
                "has lost or damaged entries of %s".formatted(ledgers == 1 ? "one ledger" : ledgers + " ledgers"));
    }
}
