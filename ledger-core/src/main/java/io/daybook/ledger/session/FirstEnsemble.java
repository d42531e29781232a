package io.daybook.ledger.session;

import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Replication;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.placement.Candidates;
import io.daybook.ledger.placement.Choice;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The bookies on which a ledger starts.
 *
 * @param replication has the requested quorums, but its ensemble may be smaller
 */
public record FirstEnsemble(Replication replication, List<BookieId> bookies) {

    /**
     * Chooses an ensemble although too few bookies are writable. The ensemble shrinks down to the write quorum, and
     * unavailable bookies take the slots that are still free. The writer and repair treat them like bookies that failed
     * just after the creation. Must be called on the loop of {@code client}.
     *
     * @return a promise of null if no ack quorum is writable, the ledger could not be recovered, a placement rule
     *     forbids it, or the cluster is too small even with all its bookies
     */
    public static Promise<@Nullable FirstEnsemble> degraded(
            Replication wanted, ClientLoop client, BookieRegistry registry) {
        if (client.candidates().writable().size() < wanted.ackQuorum()) {
            return client.loop().completed(null);
        }
        return registry.all(client.loop())
                .<@Nullable FirstEnsemble>thenApply(
                        all -> all.size() < wanted.ensemble() ? null : choose(wanted, client, all));
    }

    private static @Nullable FirstEnsemble choose(Replication wanted, ClientLoop client, List<BookieId> all) {
        Candidates candidates = client.candidates();
        int writable = Math.min(wanted.ensemble(), candidates.writable().size());
        int copies = Math.min(wanted.writeQuorum(), writable);
        if (copies < wanted.ackQuorum() || copies < client.requiredSpread(wanted)) {
            return null;
        }
        Choice choice = client.newEnsemble(new Replication(writable, copies, wanted.ackQuorum()));
        if (!choice.complete()) {
            return null;
        }
        // The bookie that has left last is the most likely to return. Others may be drained or lost.
        List<BookieId> recent =
                client.formerlyWritable().stream().filter(all::contains).toList();
        List<BookieId> neededForRecovery = writable < wanted.absenceQuorum() ? candidates.readOnly() : List.of();
        List<BookieId> bookies = Stream.of(choice.bookies(), neededForRecovery, recent, candidates.readOnly(), all)
                .flatMap(List::stream)
                .distinct()
                .limit(Math.max(writable, wanted.writeQuorum()))
                .toList();
        if (bookies.stream().filter(candidates::registered).count() < wanted.absenceQuorum()) {
            return null;
        }
        return new FirstEnsemble(new Replication(bookies.size(), wanted.writeQuorum(), wanted.ackQuorum()), bookies);
    }

    /**
     * Shrinks a striped ensemble whose write sets would depend on bookies that are registered but have failed. Must be
     * called on the loop of {@code client}.
     */
    public FirstEnsemble withoutFailedBookies(ClientLoop client) {
        int writeQuorum = replication.writeQuorum();
        int ackQuorum = replication.ackQuorum();
        Predicate<BookieId> hasFailed = bookie -> client.quarantine().contains(bookie) || client.isSilent(bookie);
        long failed = bookies.stream().filter(hasFailed).count();
        int healthy = (int) client.candidates().writable().stream()
                .filter(hasFailed.negate())
                .limit(bookies.size() - 1L)
                .count();
        if (bookies.size() == writeQuorum
                || failed <= writeQuorum - ackQuorum
                || healthy < Math.max(ackQuorum, client.requiredSpread(replication))) {
            return this;
        }
        Choice choice = client.newEnsemble(new Replication(healthy, Math.min(healthy, writeQuorum), ackQuorum));
        List<BookieId> fewer = Stream.concat(choice.bookies().stream(), bookies.stream())
                .distinct()
                .limit(Math.max(healthy, writeQuorum))
                .toList();
        return choice.complete()
                ? new FirstEnsemble(new Replication(fewer.size(), writeQuorum, ackQuorum), fewer)
                : this;
    }

    /** Returns how many of the {@code writable} bookies must respond for a new ledger to be usable immediately. */
    public int responsesNeeded(int writable) {
        // With a choice, the ensemble could consist of the others.
        return writable > replication.ensemble()
                ? replication.ensemble()
                : replication.ensemble()
                        - replication.writeQuorum()
                        + Math.max(replication.ackQuorum(), replication.absenceQuorum());
    }
}
