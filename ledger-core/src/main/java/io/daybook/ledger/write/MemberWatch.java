package io.daybook.ledger.write;

import io.daybook.base.exec.Loop;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.Membership;
import io.daybook.ledger.metadata.RegisteredBookie;
import io.daybook.ledger.metadata.repair.AuditState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Watches the registrations of the bookies in a ledger's ensemble (its members), so that a writer reacts to a change
 * without waiting for an append to fail (R46e, R46g). This class reports a member that stays unregistered, is
 * read-only, or has lost data, and repeats the report while the condition lasts. It also detects that a failed member
 * has restarted, and times the retries of failed members (R46j).
 *
 * <p>Thread safety: confined to the writer's loop.
 */
final class MemberWatch {
    /**
     * How long a member may be unregistered before it is reported. This is half the time that automatic recovery gives
     * a writer to replace a lost bookie.
     */
    private static final Duration ABSENCE_GRACE = Duration.ofSeconds(15);

    private static final Duration RETRY_DELAY = Duration.ofMillis(200);
    // Longer, because each attempt costs an ensemble change.
    private static final Duration REPLACEMENT_RETRY_DELAY = Duration.ofSeconds(4);
    private static final Duration REPORT_DELAY = Duration.ofSeconds(1);
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(10);

    /** Receives the reports, on the loop. */
    interface Listener {
        /** The member has been unregistered for the grace period. */
        void onMemberGone(BookieId member);

        /** The member is read-only, for example because it is being drained. */
        void onMemberReadOnly(BookieId member);

        /** The member has lost data since the last fragment began, and refuses further adds to this ledger. */
        void onMemberLostData(BookieId member);
    }

    /** The bookie registry and the time at which a member failed. */
    private record Failure(Membership registry, long nanos) {}

    private final Loop loop;
    private final AppendProtocol<?> protocol;
    private final Supplier<Membership> membership;
    private final Listener listener;

    /** Failed members that were seen unregistered. */
    private final Set<BookieId> seenUnregistered = new TreeSet<>();

    /**
     * The incarnation of each member when the last fragment began. A bookie gets a new incarnation when it has lost
     * data. Any loss counts for a member that was not registered then.
     */
    private final Map<BookieId, Long> incarnations = new TreeMap<>();

    /** The bookies that have failed while the LAC was {@link #failuresLac}. */
    private final Map<BookieId, Failure> failures = new TreeMap<>();

    private long failuresLac = -1;
    // The last entry that had to wait for a retry, and when it began to wait.
    private long stalledEntry = -1;
    private long stalledSinceNanos;
    private boolean retryScheduled;
    private boolean graceRunning;
    private boolean reportScheduled;

    MemberWatch(Loop loop, AppendProtocol<?> protocol, Supplier<Membership> membership, Listener listener) {
        this.loop = loop;
        this.protocol = protocol;
        this.membership = membership;
        this.listener = listener;
    }

    /**
     * Checks the ensemble against the bookie registry. Must be called when the ensemble or the registry has changed.
     */
    void check() {
        if (protocol.mode() == AppendProtocol.Mode.DEAD) {
            return;
        }
        incarnations.keySet().retainAll(members());
        for (BookieId member : members()) {
            RegisteredBookie registered = membership.get().find(member);
            incarnations.putIfAbsent(
                    member, registered == null ? AuditState.FIRST_INCARNATION : AuditState.incarnationOf(registered));
            if (registered == null && hasFailed(member)) {
                seenUnregistered.add(member);
            }
        }
        awaitMissing();
        scheduleReport(REPORT_DELAY);
    }

    /**
     * Takes the members' current incarnations as the new baseline. Called when the last fragment has begun after the reported
     * data losses, or is still empty, so that they cannot affect its entries.
     *
     * @return whether the ensemble still has a member that lost data
     */
    boolean resetIncarnations() {
        boolean keepsLostMember = members().stream().anyMatch(this::lostData);
        incarnations.keySet().removeIf(this::lostData);
        check();
        return keepsLostMember;
    }

    /**
     * Returns whether a failed member has left the registry since it failed and is registered again. Returns true only
     * once per restart.
     */
    boolean returned(BookieId bookie) {
        if (membership.get().find(bookie) == null) {
            seenUnregistered.add(bookie);
            return false;
        }
        return seenUnregistered.remove(bookie);
    }

    /** Records that a member has failed. */
    void onFailed(BookieId member) {
        if (failuresLac != protocol.lastAddConfirmed()) {
            failuresLac = protocol.lastAddConfirmed();
            failures.clear();
        }
        failures.put(member, new Failure(membership.get(), loop.clock().nanos()));
    }

    /**
     * Returns false if {@code bookie} has failed since the last confirmed entry, and has not registered again. A writer
     * that makes no progress therefore runs out of bookies to try (R46j).
     */
    boolean mayHaveRecovered(BookieId bookie) {
        Failure failure = failuresLac == protocol.lastAddConfirmed() ? failures.get(bookie) : null;
        return failure == null || membership.get().hasRegisteredSince(failure.registry(), bookie);
    }

    /** Returns whether a former member failed long enough ago to be tried as a replacement after an outage (R46j). */
    boolean isDueAsReplacement(BookieId bookie) {
        Failure failure = failures.get(bookie);
        return failure == null || loop.clock().nanos() - failure.nanos() >= REPLACEMENT_RETRY_DELAY.toNanos();
    }

    /** Runs {@code retry} after a short delay, unless one is scheduled. Each connection adds its own backoff. */
    void scheduleRetry(Runnable retry) {
        if (!isRetrying() && !protocol.idle()) {
            stalledEntry = protocol.lastAddConfirmed() + 1;
            stalledSinceNanos = loop.clock().nanos();
        }
        if (!retryScheduled) {
            retryScheduled = true;
            loop.schedule(RETRY_DELAY.toNanos(), () -> {
                retryScheduled = false;
                retry.run();
            });
        }
    }

    /** Returns whether the oldest pending entry has had to wait for a retry. */
    boolean isRetrying() {
        return stalledEntry > protocol.lastAddConfirmed();
    }

    boolean hasRetriedFor(Duration limit) {
        return isRetrying() && loop.clock().nanos() - stalledSinceNanos >= limit.toNanos();
    }

    private void awaitMissing() {
        if (graceRunning || members().stream().noneMatch(this::isMissing)) {
            return;
        }
        graceRunning = true;
        loop.schedule(ABSENCE_GRACE.toNanos(), () -> {
            graceRunning = false;
            members().stream().filter(this::isMissing).findFirst().ifPresent(listener::onMemberGone);
            check();
        });
    }

    private void scheduleReport(Duration delay) {
        if (reportScheduled || members().stream().noneMatch(member -> lostData(member) || isReadOnly(member))) {
            return;
        }
        reportScheduled = true;
        loop.schedule(delay.toNanos(), () -> {
            for (BookieId member : members()) {
                if (lostData(member)) {
                    listener.onMemberLostData(member);
                } else if (isReadOnly(member) && !hasFailed(member)) {
                    listener.onMemberReadOnly(member);
                }
            }
            reportScheduled = false;
            scheduleReport(REPORT_INTERVAL);
        });
    }

    /** The current ensemble, which is empty once the writer has ended. */
    private List<BookieId> members() {
        return protocol.mode() == AppendProtocol.Mode.DEAD
                ? List.of()
                : List.copyOf(protocol.ensemble().members());
    }

    /**
     * Returns whether the protocol has marked the member as failed. If so, the protocol is already looking for a
     * replacement.
     */
    private boolean hasFailed(BookieId member) {
        return protocol.failed(protocol.ensemble().members().indexOf(member));
    }

    private boolean isMissing(BookieId member) {
        return membership.get().find(member) == null && !hasFailed(member);
    }

    /** A failed member counts too, because it can get its slot back without another change of the registry. */
    private boolean isReadOnly(BookieId member) {
        return membership.get().readOnly().containsKey(member);
    }

    private boolean lostData(BookieId member) {
        RegisteredBookie registered = membership.get().find(member);
        Long before = incarnations.get(member);
        return registered != null && before != null && before != AuditState.incarnationOf(registered);
    }
}
