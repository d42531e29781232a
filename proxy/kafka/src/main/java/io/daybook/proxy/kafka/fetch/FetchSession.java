package io.daybook.proxy.kafka.fetch;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.IntSupplier;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.ForgottenTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;
import org.apache.kafka.common.requests.FetchResponse;

/**
 * The incremental fetch session of one connection (KIP-227). Within a session, requests and responses list only the
 * partitions that have changed. A session ends with its connection, so no other client can use or displace it.
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class FetchSession {
    private static final int PARTITION_BYTES = 320;

    private final Semaphore freeBytes;
    private final IntSupplier ids;
    private Map<FetchTarget, FetchTarget.Position> positions = new LinkedHashMap<>();
    private Map<FetchTarget, Reported> reported = new HashMap<>();
    private int id = FetchMetadata.INVALID_SESSION_ID;
    private int nextEpoch;
    private boolean usesIds;
    private int heldBytes;

    /** What the client was last told about a partition. */
    private record Reported(long highWatermark, long logStartOffset) {}

    /**
     * @param freeBytes the memory that the sessions of all connections share
     * @param ids supplies positive session ids
     */
    FetchSession(Semaphore freeBytes, IntSupplier ids) {
        this.freeBytes = freeBytes;
        this.ids = ids;
    }

    /**
     * Applies a request, and returns all partitions to fetch. Without free memory, a full request gets no session.
     *
     * @throws ApiException if an incremental request cannot continue the session; the client then sends a full one
     */
    Map<FetchTarget, FetchTarget.Position> apply(FetchRequestData request, short version) {
        Map<FetchTarget, FetchTarget.Position> listed = FetchTarget.listedIn(request);
        int epoch = request.sessionEpoch();
        if (epoch == FetchMetadata.INITIAL_EPOCH) {
            close();
            if (!listed.isEmpty() && tryCharge(listed.keySet())) {
                id = ids.getAsInt();
                nextEpoch = FetchMetadata.nextEpoch(epoch);
                usesIds = FetchTarget.usesIds(version);
                positions = listed;
            }
            return listed;
        }
        if (epoch == FetchMetadata.FINAL_EPOCH) {
            if (request.sessionId() == id) {
                close();
            }
            return listed;
        }
        checkContinuation(request, version);
        nextEpoch = FetchMetadata.nextEpoch(epoch);
        positions.putAll(listed);
        for (ForgottenTopic topic : request.forgottenTopicsData()) {
            for (int index : topic.partitions()) {
                FetchTarget target = new FetchTarget(topic.topic(), topic.topicId(), index);
                positions.remove(target);
                reported.remove(target);
            }
        }
        if (positions.isEmpty()) {
            close();
        } else if (!tryCharge(positions.keySet())) {
            close();
            throw Errors.FETCH_SESSION_ID_NOT_FOUND.exception();
        }
        return positions;
    }

    private void checkContinuation(FetchRequestData request, short version) {
        if (id == FetchMetadata.INVALID_SESSION_ID || request.sessionId() != id) {
            throw Errors.FETCH_SESSION_ID_NOT_FOUND.exception();
        }
        if (request.sessionEpoch() != nextEpoch) {
            throw Errors.INVALID_FETCH_SESSION_EPOCH.exception();
        }
        if (FetchTarget.usesIds(version) != usesIds) {
            throw Errors.FETCH_SESSION_TOPIC_ID_ERROR.exception();
        }
    }

    /** The charge does not shrink while the session lasts, because the tables of its maps do not. */
    private boolean tryCharge(Set<FetchTarget> targets) {
        long bytes = 0;
        for (FetchTarget target : targets) {
            bytes += PARTITION_BYTES + 2L * target.topic().name().length();
        }
        if (bytes <= heldBytes) {
            return true;
        }
        if (bytes > Integer.MAX_VALUE || !freeBytes.tryAcquire((int) bytes - heldBytes)) {
            return false;
        }
        heldBytes = (int) bytes;
        return true;
    }

    /** Returns the response to the last request, without the results that the client already knows. */
    FetchResponseData respond(FetchRequestData request, Map<FetchTarget, PartitionData> results) {
        boolean inSession =
                id != FetchMetadata.INVALID_SESSION_ID && request.sessionEpoch() != FetchMetadata.FINAL_EPOCH;
        Map<FetchTarget.TopicKey, FetchableTopicResponse> topics = new LinkedHashMap<>();
        results.forEach((target, result) -> {
            if (!inSession || report(target, result)) {
                topics.computeIfAbsent(
                                target.topic(),
                                topic -> new FetchableTopicResponse()
                                        .setTopic(topic.name())
                                        .setTopicId(topic.id()))
                        .partitions()
                        .add(result);
            }
        });
        return new FetchResponseData()
                .setSessionId(inSession ? id : FetchMetadata.INVALID_SESSION_ID)
                .setResponses(new ArrayList<>(topics.values()));
    }

    /** Remembers a result, and returns whether the client needs it. */
    private boolean report(FetchTarget target, PartitionData result) {
        Reported next = new Reported(result.highWatermark(), result.logStartOffset());
        return !next.equals(reported.put(target, next))
                || result.errorCode() != Errors.NONE.code()
                || FetchResponse.isPreferredReplica(result)
                || FetchResponse.recordsSize(result) > 0;
    }

    /** Ends the session, if there is one. */
    void close() {
        id = FetchMetadata.INVALID_SESSION_ID;
        positions = new LinkedHashMap<>();
        reported = new HashMap<>();
        freeBytes.release(heldBytes);
        heldBytes = 0;
    }
}
