package io.daybook.namespace.retention;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.metadata.StreamAccess;
import io.daybook.stream.metadata.StreamAccess.Operation;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.StreamMetadataHandle;
import io.daybook.stream.metadata.UpkeepMutations;
import io.daybook.stream.reader.TailQuery;
import io.daybook.stream.writer.OwnerlessRecovery;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recovers the open segments of dead writers, so that their last records become readable and can expire.
 *
 * <p>A live writer can lose its metadata session for a while, and keeps appending meanwhile. An owner therefore counts
 * as dead only if two checks, {@link JanitorConfig#ownerAbsence} apart, both find no session and the same tail offset.
 *
 * <p>Thread safety: confined to one loop.
 */
final class AbandonedSegments {
    private static final Logger LOG = LoggerFactory.getLogger(AbandonedSegments.class);
    private static final Duration TAIL_TIMEOUT = Duration.ofSeconds(1);
    private static final int SUSPECTS_MAX = 100_000;

    /**
     * The result of one check of an owner without a session.
     *
     * @param janitorSession the janitor's own session id. A change restarts the wait, because it indicates an outage of
     *     the metadata store, which may have affected the owner too.
     */
    private record Observation(long epoch, long tail, long janitorSession) {}

    private record Suspicion(Observation first, Deadline confirmation) {}

    private final JanitorContext context;
    private final Loop loop;
    private final Map<StreamId, Suspicion> suspects = new LinkedHashMap<>();

    AbandonedSegments(JanitorContext context) {
        this.context = context;
        this.loop = context.loop();
    }

    /** Returns the streams whose owner had no session at the first check, and that are due for the second check. */
    List<StreamId> dueSuspects() {
        return suspects.entrySet().stream()
                .filter(suspect -> suspect.getValue().confirmation().expired(context.clock()))
                .map(Map.Entry::getKey)
                .toList();
    }

    void forget(StreamId stream) {
        suspects.remove(stream);
    }

    /** Recovers the unended segments of {@code stream} if its owner is gone. Completes with the current metadata. */
    Promise<StreamMetadata> recover(StreamMetadataHandle handle, StreamMetadata stream) {
        Suspicion suspicion = suspects.remove(stream.id());
        StreamOwner owner = stream.owner();
        if (stream.unended().isEmpty() || StreamAccess.isSkipped(stream, Operation.WRITE_SEGMENTS)) {
            return loop.completed(stream);
        }
        if (owner == null) {
            return endSegments(handle, stream);
        }
        return hasSession(owner)
                .thenCompose(live -> live
                        ? loop.completed(stream)
                        : TailQuery.run(handle, context.ledgers(), loop, TAIL_TIMEOUT)
                                .thenCompose(tail -> {
                                    Observation now = new Observation(
                                            stream.epoch(),
                                            tail.offset(),
                                            context.store().sessionId());
                                    if (suspicion == null || !suspicion.first().equals(now)) {
                                        return suspect(
                                                stream,
                                                new Suspicion(
                                                        now,
                                                        Deadline.after(
                                                                context.clock(),
                                                                context.config().ownerAbsence())));
                                    }
                                    return suspicion.confirmation().expired(context.clock())
                                            ? evict(handle, stream)
                                            : suspect(stream, suspicion);
                                }));
    }

    /** Returns whether the owner is registered. A missing node is confirmed with a linearizable read. */
    private Promise<Boolean> hasSession(StreamOwner owner) {
        String path = context.layout().instance(owner.instanceId());
        return context.store()
                .get(path, loop)
                .thenCompose(node -> node != null
                        ? loop.completed(true)
                        : context.store().getLinearizable(path, loop).thenApply(latest -> latest != null));
    }

    private Promise<StreamMetadata> suspect(StreamMetadata stream, Suspicion suspicion) {
        if (suspects.size() < SUSPECTS_MAX) {
            suspects.put(stream.id(), suspicion);
        }
        return loop.completed(stream);
    }

    private Promise<StreamMetadata> evict(StreamMetadataHandle handle, StreamMetadata stream) {
        return handle.change(UpkeepMutations.evictOwner(stream))
                .thenCompose(
                        evicted -> evicted.owner() == null && !evicted.unended().isEmpty()
                                ? endSegments(handle, evicted)
                                : loop.completed(evicted));
    }

    private Promise<StreamMetadata> endSegments(StreamMetadataHandle handle, StreamMetadata stream) {
        return OwnerlessRecovery.run(stream, context.ledgers(), context.config().mutations(), context.clock(), loop)
                .thenCompose(ending -> handle.change(ending))
                .thenApply(recovered -> {
                    LOG.info(
                            "recovered the open segment of stream {}, whose writer is dead stream={}",
                            stream.name(),
                            stream.id());
                    return recovered;
                });
    }
}
