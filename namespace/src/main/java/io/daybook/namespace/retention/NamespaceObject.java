package io.daybook.namespace.retention;

import io.daybook.base.Internal;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.NodeContent;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.summary.ConsumerGroups;
import io.daybook.namespace.summary.GroupSource;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.proto.AccessRecord;
import io.daybook.stream.metadata.proto.ArchiveGroupOffset;
import io.daybook.stream.metadata.proto.ArchiveNamespace;
import io.daybook.stream.metadata.proto.MoveRecord;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import io.daybook.stream.metadata.proto.UserList;
import io.daybook.stream.metadata.proto.UserRecord;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads and writes the archive's object {@code namespace}, which has a namespace's defaults, access rules and group
 * offsets, and the ids of its archived streams.
 *
 * <p>Thread safety: confined to the archive's loop.
 *
 * @hidden
 */
@Internal
public final class NamespaceObject {
    private static final Logger LOG = LoggerFactory.getLogger(NamespaceObject.class);
    private static final int PARALLELISM = 8;
    private static final int ATTEMPTS_MAX = 5;

    private record GroupPartition(String group, long streamId) {}

    private final MetaStore store;
    private final NamespaceLayout layout;
    private final Archive archive;
    private final GroupSource groups;
    private final Loop loop;

    /** @param groups {@link GroupSource#NONE} keeps the stored offsets */
    public NamespaceObject(MetaStore store, NamespaceLayout layout, Archive archive, GroupSource groups) {
        this.store = store;
        this.layout = layout;
        this.archive = archive;
        this.groups = groups;
        this.loop = archive.loop();
    }

    /** Reads the object. Completes with the default instance if it is missing or damaged. */
    public static Promise<ArchiveNamespace> read(Archive archive) {
        return archive.checkIdentity()
                .thenCompose(right -> archive.read(ArchiveFormat.NAMESPACE, ArchiveNamespace.parser()))
                .recover(StreamException.class, failure -> {
                    if (!Archive.isDamage(failure)) {
                        throw failure;
                    }
                    LOG.debug("the archive has no usable namespace object: {}", failure.getMessage());
                    return ArchiveNamespace.getDefaultInstance();
                });
    }

    /** Removes the final mark of a planned move, unless another cluster has taken the archive over. */
    public static Promise<Void> removeFinalMark(Archive archive) {
        Promise<Void> unchanged = archive.loop().completed(null);
        return read(archive)
                .thenCompose(found -> found.getFinalMark().isEmpty()
                        ? unchanged
                        : archive.generations()
                                .thenCompose(names -> ArchiveFormat.isSuperseded(archive.generation(), names)
                                        ? unchanged
                                        : archive.write(
                                                ArchiveFormat.NAMESPACE,
                                                found.toBuilder()
                                                        .clearFinalMark()
                                                        .build())));
    }

    /**
     * Writes the object if its content has changed, and completes with what the archive then has.
     *
     * @param wanted is asked just before the write
     */
    public Promise<ArchiveNamespace> update(BooleanSupplier wanted) {
        return update(wanted, ATTEMPTS_MAX);
    }

    /**
     * The janitor and {@code archive run} both write the object. The policy is therefore read after the object, and the
     * object again before the write, because the other process may have written newer values during the listing.
     */
    private Promise<ArchiveNamespace> update(BooleanSupplier wanted, int attemptsLeft) {
        if (attemptsLeft == 0) {
            return loop.failed(StreamException.Unavailable.notApplied(
                    "other processes keep writing the archive's object '%s'; retry"
                            .formatted(ArchiveFormat.NAMESPACE)));
        }
        return read(archive)
                .thenCompose(before -> withCurrentContent(before).thenCompose(next -> {
                    if (next.equals(before)) {
                        return loop.completed(before);
                    }
                    return archive.checkOwnership()
                            .thenCompose(owned -> read(archive))
                            .thenCompose(current -> {
                                if (!wanted.getAsBoolean()) {
                                    return loop.completed(current);
                                }
                                return current.equals(before) ? write(next) : update(wanted, attemptsLeft - 1);
                            });
                }));
    }

    private Promise<ArchiveNamespace> withCurrentContent(ArchiveNamespace before) {
        return new NamespaceFeatures(store, layout, loop)
                .currentPolicy()
                .thenCompose(policy -> withSettings(before, policy))
                .thenCombine(
                        listStreams(),
                        (next, streams) -> next.toBuilder()
                                .clearStreamIds()
                                .addAllStreamIds(streams)
                                .build());
    }

    private Promise<ArchiveNamespace> write(ArchiveNamespace next) {
        ArchiveNamespace dated =
                next.toBuilder().setWrittenMs(loop.clock().millis()).build();
        return archive.write(ArchiveFormat.NAMESPACE, dated).thenApply(done -> dated);
    }

    /** Returns {@code before} with the current value of everything that needs no request to the archive. */
    Promise<ArchiveNamespace> withSettings(ArchiveNamespace before, NamespacePolicy policy) {
        ArchiveNamespace.Builder next = ArchiveNamespace.newBuilder()
                .setWrittenMs(before.getWrittenMs())
                .addAllStreamIds(before.getStreamIdsList());
        if (policy.hasDefaults()) {
            next.setDefaults(policy.getDefaults());
        }
        // The mark promises the final offsets, so a process that cannot read them only keeps it.
        String mark = policy.getMove().getFinalMark();
        if (policy.getMove().getPhase() == MoveRecord.Phase.FINAL
                && (groups != GroupSource.NONE || before.getFinalMark().equals(mark))) {
            next.setFinalMark(mark);
        }
        return readAccess()
                .thenAccept(access -> {
                    next.addAllRules(access.getRulesList())
                            .addAllRevocations(access.getRevocationsList())
                            .setExtendedRules(access.getExtendedRules());
                    if (access.hasUsers()) {
                        next.setUsers(withoutKeys(access.getUsers()));
                    }
                })
                .thenCompose(done -> readOffsets(before))
                .thenApply(offsets -> next.addAllOffsets(offsets).build());
    }

    private Promise<AccessRecord> readAccess() {
        return store.getLinearizable(layout.access(), loop)
                .thenApply(node ->
                        NodeContent.parse(AccessRecord.parser(), node, "the access rules in " + layout.access()));
    }

    private static UserList withoutKeys(UserList users) {
        UserList.Builder listed = UserList.newBuilder();
        for (UserRecord user : users.getUsersList()) {
            UserRecord.Builder copy =
                    listed.addUsersBuilder().setName(user.getName()).setCreatedMs(user.getCreatedMs());
            user.getKeysList()
                    .forEach(keys ->
                            copy.addKeysBuilder().setHash(keys.getHash()).setChangedMs(keys.getChangedMs()));
        }
        return listed.build();
    }

    /** Returns whether the revocations have changed. They also do whenever the ACLs that deny access change. */
    Promise<Boolean> lacksDenials(ArchiveNamespace before) {
        return readAccess()
                .thenApply(access -> !access.getRevocationsList().equals(before.getRevocationsList())
                        // An earlier release has written the object.
                        || (before.getExtendedRules().isEmpty()
                                && !access.getExtendedRules().isEmpty()));
    }

    /** Returns whether a group has committed in a partition for which {@code before} has no offset of that group. */
    Promise<Boolean> lacksOffsets(ArchiveNamespace before) {
        return readOffsets(before)
                .thenApply(current -> !partitionsOf(before.getOffsetsList()).containsAll(partitionsOf(current)));
    }

    private static Set<GroupPartition> partitionsOf(List<ArchiveGroupOffset> offsets) {
        return offsets.stream()
                .map(offset -> new GroupPartition(offset.getGroup(), offset.getStreamId()))
                .collect(Collectors.toCollection(LinkedHashSet::new));
    }

    /** Lists the streams that both the archive and the namespace have, without reading any of them. */
    private Promise<List<Long>> listStreams() {
        Set<StreamId> existing = new LinkedHashSet<>();
        return deletedStreams()
                .thenCompose(deleted -> new ArchiveCatalog(archive)
                        .streams()
                        .thenCompose(archived -> new StreamNodes(store, layout)
                                .forEachWhile(loop, PARALLELISM, () -> !archived.isEmpty(), id -> {
                                    existing.add(id);
                                    return loop.completed(null);
                                })
                                .thenApply(done -> archived.stream()
                                        .filter(id -> existing.contains(id) && !deleted.contains(id.value()))
                                        .map(StreamId::value)
                                        .toList())));
    }

    /** Returns the ids of the streams in the trash, whose objects are about to be deleted. */
    Promise<Set<Long>> deletedStreams() {
        return store.childrenOrEmpty(layout.trashDirectory(), loop)
                .thenApply(names ->
                        names.stream().map(name -> StreamId.parse(name).value()).collect(Collectors.toSet()));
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
                                .setMetadata(each.metadata())
                                .build())
                        .toList());
    }
}
