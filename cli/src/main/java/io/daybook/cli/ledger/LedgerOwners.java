package io.daybook.cli.ledger;

import io.daybook.base.error.DaybookException;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.seam.MetaStore;
import io.daybook.cli.connection.Connection;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.client.RepairAccess;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.writer.SegmentLedgers;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * Looks up the stream that a ledger belongs to, and the owner of that stream.
 *
 * <p>Each stream's metadata is read only once, so an instance is a snapshot. The methods block. Not thread-safe.
 */
public final class LedgerOwners {
    private final MetaStore store;
    private final Loop loop;
    private final Map<StreamKey, Stream> streams = new LinkedHashMap<>();

    /**
     * How a ledger is used by a stream.
     *
     * @param stream the stream's name, or its id if its metadata is deleted or unreadable; empty for a plain ledger
     * @param namespace the path of the stream's namespace; empty for a plain ledger
     * @param owner the stream's owner, or an empty string if it has none
     * @param ownerLive whether the owner's process is still registered
     * @param segment the ledger's segment, or null if the stream does not list it
     * @param pendingDeletion whether the stream has scheduled the ledger for deletion
     */
    public record Usage(
            String stream,
            String namespace,
            String owner,
            boolean ownerLive,
            @Nullable SegmentInfo segment,
            boolean pendingDeletion) {
        static final Usage NONE = new Usage("", "", "", false, null, false);

        /** Whether a live owner writes to the ledger, or has created it for its next segment. */
        public boolean hasLiveWriter() {
            return ownerLive && segment != null && !segment.ended();
        }

        /** Returns a phrase such as "ledger 7 (stream orders, owner 10.0.0.5:4180)". */
        public String describe(LedgerId ledger) {
            return stream.isEmpty() ? "ledger " + ledger : "ledger %s (%s)".formatted(ledger, describeStream());
        }

        /**
         * Returns advice on how to delete the ledger if its segment was force-closed or removed, and null otherwise.
         */
        @Nullable
        String deletionAdvice(LedgerId ledger) {
            if (pendingDeletion) {
                return "stream %s no longer lists ledger %s; a janitor deletes it after client.stream.read-grace or client.stream.fenced-delete-delay, or run 'daybook ledger delete %s'"
                        .formatted(stream, ledger, ledger);
            }
            if (segment != null && segment.state() == SegmentInfo.State.LOST) {
                return "ledger %s is segment %d of stream %s, which was given up; once the stream has been appended to again, run 'daybook ledger delete %s'"
                        .formatted(ledger, segment.seq(), stream, ledger);
            }
            return null;
        }

        String describeStream() {
            return "stream %s, %s"
                    .formatted(
                            stream,
                            owner.isEmpty() ? "no owner" : "owner " + owner + (ownerLive ? "" : ", which has stopped"));
        }
    }

    private record StreamKey(String namespace, StreamId id) {}

    private record Stream(String name, @Nullable StreamMetadata metadata, boolean ownerLive) {}

    public LedgerOwners(MetaStore store, Loop loop) {
        this.store = store;
        this.loop = loop;
    }

    public LedgerOwners(Connection connection) {
        this(connection.store(), connection.loop());
    }

    public LedgerOwners(RepairAccess access) {
        this(access.store(), access.clientLoop().loop());
    }

    /**
     * Reads the ledger's metadata from {@code ledgers} and returns its usage, or {@link Usage#NONE} if it is deleted.
     */
    public Usage find(LedgerId ledger, LedgerMetadataStore ledgers) {
        Versioned<LedgerMetadata> found;
        try {
            found = ledgers.read(ledger, loop).join();
        } catch (CompletionException failure) {
            return new Usage(unknown(failure), "", "", false, null, false);
        }
        return found == null ? Usage.NONE : find(ledger, found.value());
    }

    public Usage find(LedgerId ledger, LedgerMetadata metadata) {
        byte[] path = metadata.custom().get(LedgerMetadata.NAMESPACE);
        String namespace = path == null ? "" : new String(path, StandardCharsets.UTF_8);
        SegmentLedgers.Creator creator = SegmentLedgers.creator(metadata, namespace);
        if (creator == null) {
            return Usage.NONE;
        }
        Stream stream = streams.computeIfAbsent(new StreamKey(namespace, creator.stream()), this::read);
        StreamMetadata current = stream.metadata();
        if (current == null) {
            return new Usage(stream.name(), namespace, "", false, null, false);
        }
        StreamOwner owner = current.owner();
        SegmentInfo segment = current.segments().stream()
                .filter(each -> each.uses(ledger))
                .findFirst()
                .orElse(null);
        return new Usage(
                stream.name(),
                namespace,
                owner == null ? "" : owner.address(),
                stream.ownerLive(),
                segment,
                current.garbage().stream().anyMatch(garbage -> garbage.ledger().equals(ledger)));
    }

    private Stream read(StreamKey key) {
        NamespaceLayout layout = new NamespaceLayout(key.namespace());
        try {
            Versioned<StreamMetadata> found = new StreamNodes(store, layout)
                    .readLinearizable(key.id(), loop)
                    .join();
            if (found == null || found.value().state() == StreamMetadata.LifeState.DELETING) {
                return new Stream(key.id() + " (deleted)", null, false);
            }
            StreamOwner owner = found.value().owner();
            boolean live = owner != null
                    && store.get(layout.instance(owner.instanceId()), loop).join() != null;
            return new Stream(found.value().name(), found.value(), live);
        } catch (CompletionException failure) {
            return new Stream(key.id() + " " + unknown(failure), null, false);
        }
    }

    /**
     * Describes a failed lookup. The failure is not thrown, because ledger commands must also work when stream metadata
     * is damaged.
     */
    private static String unknown(CompletionException failure) {
        if (Futures.cause(failure) instanceof DaybookException known) {
            return "(unknown: %s)".formatted(known.getMessage());
        }
        throw failure;
    }
}
