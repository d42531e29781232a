package io.daybook.namespace.retention;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.archive.LocationLog;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import io.daybook.stream.metadata.proto.Duty;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The elected janitor's work on the archive as a whole. It periodically updates the {@link NamespaceObject}, and
 * completes the {@link LocationLog}. A newly elected janitor first reads the object, so that a failover causes no extra
 * write.
 *
 * <p>Thread safety: confined to the archive's loop, except {@link #start} and {@link #close}.
 */
final class NamespaceArchiver {
    private final JanitorContext context;
    private final BooleanSupplier elected;
    private final Loop loop;
    private final PeriodicTask rounds;
    private volatile GroupSource groups = GroupSource.NONE;
    private volatile @Nullable Namespace namespace;

    /** The object in the archive, or null if it is unknown. */
    private @Nullable ArchiveNamespace stored;

    /** When the object, including its list of streams, was last written or found to be current. */
    private long currentMillis;

    /** The deleted streams that the object has been found not to list. */
    private Set<Long> unlisted = Set.of();

    private ArchiveLocation location = ArchiveLocation.getDefaultInstance();

    NamespaceArchiver(JanitorContext context, BooleanSupplier elected) {
        this.context = context;
        this.elected = elected;
        this.loop = context.loop();
        this.rounds = new PeriodicTask(
                loop,
                "archiving the settings of " + context.layout().root(),
                context.config().interval(),
                this::runRound);
    }

    /** @param client appends to the {@link LocationLog}; null leaves that to other janitors */
    void start(GroupSource source, @Nullable Namespace client) {
        groups = source;
        namespace = client;
        rounds.start(Duration.ZERO);
    }

    void close() {
        rounds.close();
    }

    private Promise<Void> runRound() {
        if (!elected.getAsBoolean()) {
            stored = null;
            context.problems().forget(Duty.DUTY_ARCHIVE, null);
            return loop.completed(null);
        }
        return context.features().policy().thenCompose(policy -> {
            Promise<Void> logged = logLocation(policy);
            return archiveIfWritable(policy).runAfterBoth(logged, () -> {}).whenComplete((done, failure) -> {
                if (failure == null) {
                    context.problems().onSuccess(Duty.DUTY_ARCHIVE, null);
                } else {
                    context.problems().onFailure(Duty.DUTY_ARCHIVE, null, "", failure);
                }
            });
        });
    }

    private Promise<Void> logLocation(NamespacePolicy policy) {
        Namespace client = namespace;
        return client == null || policy.getUnloggedLocationsCount() == 0
                ? loop.completed(null)
                : LocationLog.catchUp(context.features(), client, loop).recover(StreamException.class, failure -> {
                    throw new StreamException.Unavailable(
                            StreamException.Outcome.UNKNOWN,
                            "%s (%s)".formatted(LocationLog.UNLOGGED, failure.getMessage()),
                            failure);
                });
    }

    private Promise<Void> archiveIfWritable(NamespacePolicy policy) {
        if (!policy.hasArchive() || policy.getArchive().getReadOnly()) {
            return loop.completed(null);
        }
        NamespaceObject object = new NamespaceObject(context.store(), context.layout(), context.archive(), groups);
        return context.restore()
                .unlessRestoring(
                        () -> readStored(policy.getArchive())
                                .thenCompose(before -> isDue(before, policy, object))
                                .thenCompose(due -> due ? update(object) : loop.completed(null)),
                        loop);
    }

    private Promise<ArchiveNamespace> readStored(ArchiveLocation current) {
        if (!current.equals(location)) {
            location = current;
            stored = null;
        }
        return stored != null
                ? loop.completed(stored)
                : NamespaceObject.read(context.archive()).thenApply(read -> {
                    stored = read;
                    currentMillis = read.getWrittenMs();
                    return read;
                });
    }

    /**
     * Limits the rate of writes, with three exceptions. A deleted stream leaves the list at once, because a restore would
     * take the absence of its objects for an incomplete copy of the archive. A group's first offset in a partition is
     * written at once, because a consumer without one may start at the end and skip archived records. So is a denial or
     * a revocation, because a restore without it would grant too much.
     */
    private Promise<Boolean> isDue(ArchiveNamespace before, NamespacePolicy policy, NamespaceObject object) {
        if (before.getWrittenMs() == 0 || isOld(currentMillis)) {
            return loop.completed(true);
        }
        return object.deletedStreams().thenCompose(this::listsAny).thenCompose(listed -> {
            if (listed) {
                return loop.completed(true);
            }
            return isOld(before.getWrittenMs())
                    ? object.withSettings(before, policy).thenApply(next -> !next.equals(before))
                    : object.lacksOffsets(before).thenCombine(object.lacksDenials(before), Boolean::logicalOr);
        });
    }

    /** Reads the object again for a newly deleted stream, because {@code archive run} writes it too. */
    private Promise<Boolean> listsAny(Set<Long> deleted) {
        return unlisted.containsAll(deleted)
                ? loop.completed(false)
                : NamespaceObject.read(context.archive()).thenApply(current -> {
                    boolean listed = current.getStreamIdsList().stream().anyMatch(deleted::contains);
                    unlisted = listed ? Set.of() : deleted;
                    return listed;
                });
    }

    /** A stored time far in the future comes from a wrong clock, and delays nothing. */
    private boolean isOld(long millis) {
        return Math.abs(loop.clock().millis() - millis) >= ArchivePlan.INFO_INTERVAL.toMillis();
    }

    private Promise<Void> update(NamespaceObject object) {
        // A write that fails may still have been applied.
        stored = null;
        return object.update(elected).thenAccept(after -> {
            stored = after;
            currentMillis = loop.clock().millis();
        });
    }
}
