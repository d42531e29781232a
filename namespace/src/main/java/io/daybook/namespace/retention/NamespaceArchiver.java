package io.daybook.namespace.retention;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.metadata.NodeContent;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.stream.StreamException;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.ArchiveGroupOffset;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import io.daybook.stream.metadata.proto.Duty;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically copies a namespace's defaults, access rules and group offsets to the archive's {@code namespace} object
 * if they have changed. A newly elected janitor first reads that object, so that a failover causes no extra write.
 *
 * <p>Thread safety: confined to the archive's loop, except {@link #start} and {@link #close}.
 */
final class NamespaceArchiver {
    private static final Logger LOG = LoggerFactory.getLogger(NamespaceArchiver.class);

    private final JanitorContext context;
    private final Archive archive;
    private final BooleanSupplier elected;
    private final Loop loop;
    private final PeriodicTask rounds;
    private volatile GroupSource groups = GroupSource.NONE;

    /** The object in the archive, or null if it is unknown. */
    private @Nullable ArchiveNamespace stored;

    private ArchiveLocation location = ArchiveLocation.getDefaultInstance();

    NamespaceArchiver(JanitorContext context, BooleanSupplier elected) {
        this.context = context;
        this.archive = context.archive();
        this.elected = elected;
        this.loop = context.loop();
        this.rounds = new PeriodicTask(
                loop,
                "archiving the settings of " + context.layout().root(),
                context.config().interval(),
                this::runRound);
    }

    void start(GroupSource source) {
        groups = source;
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
        return context.features()
                .policy()
                .thenCompose(policy -> archiveIfWritable(policy).whenComplete((done, failure) -> {
                    if (failure == null) {
                        context.problems().onSuccess(Duty.DUTY_ARCHIVE, null);
                    } else {
                        context.problems().onFailure(Duty.DUTY_ARCHIVE, null, "", failure);
                    }
                }));
    }

    private Promise<Void> archiveIfWritable(NamespacePolicy policy) {
        return policy.hasArchive() && !policy.getArchive().getReadOnly()
                ? context.restore()
                        .unlessRestoring(
                                () -> readStored(policy.getArchive()).thenCompose(before -> update(before, policy)),
                                loop)
                : loop.completed(null);
    }

    private Promise<ArchiveNamespace> readStored(ArchiveLocation current) {
        if (!current.equals(location)) {
            location = current;
            stored = null;
        }
        return stored != null
                ? loop.completed(stored)
                : archive.checkIdentity()
                        .thenCompose(right -> archive.read(ArchiveFormat.NAMESPACE, ArchiveNamespace.parser()))
                        .recover(StreamException.class, failure -> {
                            if (!Archive.isDamage(failure)) {
                                throw failure;
                            }
                            LOG.debug("writing a new namespace object: {}", failure.getMessage());
                            return ArchiveNamespace.getDefaultInstance();
                        });
    }

    private Promise<Void> update(ArchiveNamespace before, NamespacePolicy policy) {
        stored = before;
        // Limit the rate of writes. A stored time far in the future comes from a wrong clock, and delays nothing.
        if (before.getWrittenMs() != 0
                && Math.abs(loop.clock().millis() - before.getWrittenMs()) < ArchivePlan.INFO_INTERVAL.toMillis()) {
            return loop.completed(null);
        }
        return readAccess()
                .thenCombine(readOffsets(before), (access, offsets) -> {
                    ArchiveNamespace.Builder next = ArchiveNamespace.newBuilder()
                            .setWrittenMs(before.getWrittenMs())
                            .addAllRules(access.getRulesList())
                            .addAllRevocations(access.getRevocationsList())
                            .addAllOffsets(offsets);
                    return (policy.hasDefaults() ? next.setDefaults(policy.getDefaults()) : next).build();
                })
                .thenCompose(next -> next.equals(before)
                        ? loop.completed(null)
                        : write(next.toBuilder()
                                .setWrittenMs(loop.clock().millis())
                                .build()));
    }

    private Promise<Void> write(ArchiveNamespace next) {
        return archive.checkOwnership().thenCompose(owned -> {
            // A write that fails may still have been applied.
            stored = null;
            return elected.getAsBoolean()
                    ? archive.write(ArchiveFormat.NAMESPACE, next).thenRun(() -> stored = next)
                    : loop.completed(null);
        });
    }

    private Promise<AccessRecord> readAccess() {
        return context.store()
                .get(context.layout().access(), loop)
                .thenApply(node -> NodeContent.parse(
                        AccessRecord.parser(),
                        node,
                        "the access rules in " + context.layout().access()));
    }

    /** Reads the group offsets. A proxy without a Kafka port cannot, so it keeps the offsets in {@code before}. */
    private Promise<List<ArchiveGroupOffset>> readOffsets(ArchiveNamespace before) {
        if (groups == GroupSource.NONE) {
            return loop.completed(before.getOffsetsList());
        }
        return loop.<ConsumerGroups>adopt(groups.read())
                .thenApply(read -> read.offsets().stream()
                        .map(each -> ArchiveGroupOffset.newBuilder()
                                .setGroup(each.group().name())
                                .setTopic(each.topic())
                                .setPartition(each.partition())
                                .setStreamId(each.streamId().value())
                                .setOffset(each.offset())
                                .build())
                        .toList());
    }
}
