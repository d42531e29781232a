package io.daybook.proxy.kafka.fetch;

import io.daybook.base.time.Clock;
import io.daybook.proxy.ends.DeferredCheck;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.PreparedBatches;
import io.daybook.proxy.kafka.api.ResponseRecords;
import io.daybook.proxy.kafka.api.Topic;
import io.daybook.proxy.memory.MemoryBudget.Reservation;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.transport.PageQueue;
import io.daybook.stream.LogStream;
import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.jspecify.annotations.Nullable;

/**
 * One Fetch request, from its arrival until its response. The response is sent when {@code min_bytes} are buffered,
 * when a partition has an error that a retry would not clear or is redirected to a proxy in the consumer's rack, or
 * after {@code max_wait_ms}.
 *
 * <p>A Kafka broker returns the records that exist when a fetch arrives, so this class first waits until it has read
 * them. Each wait is limited, so that one unavailable partition does not hold up the others:
 *
 * <ul>
 *   <li>while the response has no records, it waits up to {@link #LOAD_TIMEOUT_NANOS}, or for a new reader up to
 *       {@link #FIRST_LOAD_TIMEOUT_NANOS}; the partition is then reported as unavailable;
 *   <li>{@link WatermarkCheck} limits the wait for the confirmation of a high watermark;
 *   <li>{@link ReadWait} limits the wait for the offsets of a new reader, and for further records that would fit.
 * </ul>
 *
 * <pre>
 * WAITING  -> TAKING    the response is due; a large one takes its records in turns of the {@link PageQueue}
 * TAKING   -> FINISHED  the results are complete
 * any      -> FINISHED  the fetch is cancelled, or has failed
 * </pre>
 *
 * <p>Thread safety: confined to the connection's thread.
 */
final class PendingFetch {
    private static final long LOAD_TIMEOUT_NANOS = 5_000_000_000L;
    // Some clients give up 10 s after max_wait_ms.
    private static final long FIRST_LOAD_TIMEOUT_NANOS = 9_000_000_000L;
    private static final long OVERDUE_CHECK_NANOS = 100_000_000;
    // The limit of a response is a fraction of the memory budget, up to the default of a Kafka broker.
    private static final int RESPONSE_BUDGET_DIVISOR = 8;
    private static final int RESPONSE_LIMIT_BYTES_MIN = 8 << 20;
    private static final int RESPONSE_LIMIT_BYTES_MAX = 55 << 20;
    // Upper bounds for the fields around the records.
    private static final int RESPONSE_OVERHEAD_BYTES = 64;
    private static final int TOPIC_OVERHEAD_BYTES = 24;
    private static final int PARTITION_OVERHEAD_BYTES = 48;
    // A turn takes the records of no further partition once it has this much.
    private static final int TURN_BYTES = 256 << 10;

    private enum State {
        WAITING,
        TAKING,
        FINISHED
    }

    /** The readers of the connection. */
    interface Readers {
        /** Returns the reader that can continue a partition at {@code offset}, or null. */
        @Nullable
        PartitionReader find(FetchTarget target, long offset);

        /** Opens a reader in place of the partition's current one. */
        PartitionReader open(FetchTarget target, TopicPartition partition, LogStream stream, long offset);

        /** Closes the reader of a partition, if it has one. */
        void discard(FetchTarget target);

        /** Returns whether some partitions wait for a {@linkplain CatchUpTurns turn} to be read. */
        boolean areTakingTurns();

        /** Gives the turns of the partitions that have been read to those that wait. */
        void passTurns();

        /** Reports that the fetch is about to respond. */
        void onFinished();
    }

    /** A requested partition. It has no reader, error or read replica while its topic is being looked up. */
    private static final class Slot {
        private final FetchTarget target;
        private final long rank;
        private final long offset;
        private final int bytesMax;
        private @Nullable PartitionReader reader;
        private Errors refusal = Errors.NONE;
        private @Nullable Node readReplica;
        // The available bytes when the response became due. A partition without any is not served in a later turn.
        private long dueBytes;
        private ResponseRecords records = ResponseRecords.EMPTY;

        Slot(FetchTarget target, FetchTarget.Position wanted, long rank) {
            this.target = target;
            this.rank = rank;
            this.offset = wanted.offset();
            this.bytesMax = Math.max(0, wanted.bytesMax());
        }

        Errors error() {
            return reader == null ? refusal : reader.error();
        }

        boolean hasUnread() {
            return reader != null && reader.hasUnread();
        }

        boolean isCaughtUp() {
            return reader != null && offset == reader.tail() && error() == Errors.NONE;
        }

        /** Returns the size of the records that could be sent now. */
        long availableBytes() {
            return reader == null || reader.confirmationWaitNanos(WatermarkCheck.TIMEOUT_NANOS) > 0
                    ? 0
                    : Math.min(reader.buffer().availableBytes(), Math.max(1, bytesMax));
        }
    }

    private final KafkaRequest request;
    private final FetchRequestData message;
    private final Readers readers;
    private final ServingOrder order;
    private final RackRedirects redirects;
    private final PreparedBatches prepared;
    private final FetchComponents components;
    private final EventExecutor executor;
    private final Clock clock;
    private final long pauseNanos;
    private final long startedNanos;
    private final long deadlineNanos;
    private final int recordBytesMax;
    private final Map<FetchTarget, Slot> slots = new LinkedHashMap<>();
    private final List<Slot> ranked;
    private final CompletableFuture<Map<FetchTarget, PartitionData>> results = new CompletableFuture<>();
    private final CompletableFuture<Boolean> ownersConfirmed;
    // Whether the check behind ownersConfirmed is delayed, to share it with other fetches while nothing can be sent.
    private boolean ownerCheckDeferred;
    private @Nullable ScheduledFuture<?> timer;
    private long timerNanos;

    private boolean checkScheduled;
    private State state = State.WAITING;

    // While the records are taken: their memory and size limit, their size so far, and the index of the next partition.
    private final Reservation memory;
    private int takenBytesMax;
    private int takenBytes;
    private int nextRank;

    /** @param pauseNanos the time since the connection's last response to a fetch */
    PendingFetch(
            KafkaRequest request,
            Map<FetchTarget, FetchTarget.Position> wanted,
            Readers readers,
            ServingOrder order,
            RackRedirects redirects,
            PreparedBatches prepared,
            FetchComponents components,
            long pauseNanos) {
        this.request = request;
        this.message = request.message(FetchRequest.class).data();
        this.readers = readers;
        this.order = order;
        this.redirects = redirects;
        this.prepared = prepared;
        this.memory = components.responses().newReservation();
        this.components = components;
        this.executor = request.connection().executor();
        this.clock = components.clock();
        DeferredCheck deferred = components.ends().deferredCheck();
        this.ownerCheckDeferred = deferred.shouldDefer(message.minBytes(), Duration.ofMillis(message.maxWaitMs()));
        this.ownersConfirmed =
                ownerCheckDeferred ? deferred.next() : components.ends().confirmOwners();
        this.pauseNanos = pauseNanos;
        this.startedNanos = clock.nanos();
        this.deadlineNanos = startedNanos + TimeUnit.MILLISECONDS.toNanos(Math.max(0, message.maxWaitMs()));
        this.recordBytesMax =
                (int) Math.max(1, Math.min(message.maxBytes(), affordableBytes(wanted.keySet(), components)));
        wanted.forEach((target, position) -> slots.put(target, new Slot(target, position, order.rank(target))));
        this.ranked = new ArrayList<>(slots.values());
        ranked.sort(Comparator.comparingLong(slot -> slot.rank));
    }

    private static long affordableBytes(Set<FetchTarget> targets, FetchComponents components) {
        long overhead = RESPONSE_OVERHEAD_BYTES;
        for (FetchTarget target : targets) {
            overhead += PARTITION_OVERHEAD_BYTES
                    + TOPIC_OVERHEAD_BYTES
                    + target.topic().name().length();
        }
        long share = components.responses().capacity() / RESPONSE_BUDGET_DIVISOR;
        return Math.clamp(share, RESPONSE_LIMIT_BYTES_MIN, RESPONSE_LIMIT_BYTES_MAX) - overhead;
    }

    /** Returns the result of each partition, in the order of the request. Completes on the connection's thread. */
    CompletableFuture<Map<FetchTarget, PartitionData>> results() {
        return results;
    }

    boolean includes(FetchTarget target) {
        return slots.containsKey(target);
    }

    void start() {
        components.ends().deferredCheck().addFetches(1);
        step(() -> {
            Map<FetchTarget.TopicKey, CompletableFuture<Topic>> lookups = new HashMap<>();
            for (Slot slot : ranked) {
                findReader(slot, lookups.computeIfAbsent(slot.target.topic(), this::lookUp));
            }
            if (!ownersConfirmed.isDone()) {
                ownersConfirmed.whenComplete((confirmed, failure) -> executor.execute(() -> step(this::check)));
            }
            check();
        });
    }

    private CompletableFuture<Topic> lookUp(FetchTarget.TopicKey topic) {
        return FetchTarget.usesIds(request.version())
                ? components.streams().topic(request.caller(), Action.READ, topic.id())
                : components.streams().topic(request.caller(), Action.READ, topic.name());
    }

    /** Gives a slot its reader. An open reader is used before the lookup ends, so a slow store does not delay it. */
    private void findReader(Slot slot, CompletableFuture<Topic> lookup) {
        use(slot, readers.find(slot.target, slot.offset));
        if (lookup.isDone()) {
            assign(slot, lookup);
            return;
        }
        lookup.whenComplete((topic, failure) -> executor.execute(() -> step(() -> {
            assign(slot, lookup);
            checkSoon();
        })));
    }

    private void assign(Slot slot, CompletableFuture<Topic> completedLookup) {
        PartitionReader current = slot.reader;
        try {
            Topic topic = completedLookup.join();
            TopicPartition partition = new TopicPartition(topic.name(), slot.target.index());
            LogStream stream = components.streams().stream(topic, partition.partition());
            if (redirectToRack(slot, topic)) {
                return;
            }
            if (current == null
                    || !current.stream().equals(stream.id())
                    || !current.partition().equals(partition)) {
                use(slot, readers.open(slot.target, partition, stream, slot.offset));
            }
            setFormat(Objects.requireNonNull(slot.reader).buffer(), topic);
            redirectIfMoved(slot, topic.partitions().get(partition.partition()));
        } catch (UnknownTopicOrPartitionException noSuchPartition) {
            refuse(slot, Errors.UNKNOWN_TOPIC_OR_PARTITION);
        } catch (CompletionException failure) {
            FetchTarget.TopicKey topic = slot.target.topic();
            String label = FetchTarget.usesIds(request.version()) ? topic.id().toString() : topic.name();
            Errors error = components.streams().report(new TopicPartition(label, slot.target.index()), failure);
            if (current == null || error != Errors.KAFKA_STORAGE_ERROR) {
                refuse(slot, ofTopic(error));
            }
        }
    }

    private void setFormat(BatchBuffer buffer, Topic topic) {
        buffer.setCreateTimeOnly(
                topic.config().eventTimes() && !topic.settings().declared().containsKey(Topic.TIMESTAMP_TYPE));
        buffer.setCodecs(ConsumerCodecs.of(
                topic.settings(), request.context().clientInformation.softwareName(), request.version()));
    }

    /** Names a proxy in the consumer's rack instead of serving the partition (KIP-392), and returns whether it did. */
    private boolean redirectToRack(Slot slot, Topic topic) {
        Topic.Partition partition = topic.partitions().get(slot.target.index());
        ClientInformation client = request.context().clientInformation;
        if (message.rackId().isEmpty() || !redirects.mayRedirect(client, slot.target, clock.nanos())) {
            return false;
        }
        Optional<Node> replica = components.streams().readReplica(topic, partition, message.rackId());
        if (replica.isEmpty()
                || !redirects.tryRedirect(client, slot.target, slot.offset, replica.get(), clock.nanos())) {
            return false;
        }
        readers.discard(slot.target);
        slot.reader = null;
        slot.readReplica = replica.get();
        return true;
    }

    /**
     * Refuses the partition with NOT_LEADER_OR_FOLLOWER if this proxy was its leader and no longer is. A consumer that
     * fetches from this proxy again anyway is served.
     */
    private void redirectIfMoved(Slot slot, Topic.Partition partition) {
        PartitionReader reader = Objects.requireNonNull(slot.reader);
        if (reader.wasLeader()) {
            // Redirect to a leader that is not the owner only outside an outage: it needs the metadata store to read.
            if (components.streams().isOwnedByAnotherBroker(partition)
                    || (!components.ends().outages().mayBeShared()
                            && reader.startLeaderCheck(components.clock().nanos())
                            && components.streams().isLedByAnotherBroker(partition))) {
                refuse(slot, Errors.NOT_LEADER_OR_FOLLOWER);
            }
        } else if (components.streams().isLeader(partition)) {
            reader.onLeading();
        }
    }

    /** Returns the code for an error of a whole topic, which depends on how the request identifies it. */
    private Errors ofTopic(Errors error) {
        return error == Errors.UNKNOWN_TOPIC_OR_PARTITION && FetchTarget.usesIds(request.version())
                ? Errors.UNKNOWN_TOPIC_ID
                : error;
    }

    private void refuse(Slot slot, Errors error) {
        readers.discard(slot.target);
        slot.reader = null;
        slot.refusal = error;
    }

    private void use(Slot slot, @Nullable PartitionReader reader) {
        slot.reader = reader;
        if (reader != null) {
            reader.request(Math.min(slot.bytesMax, recordBytesMax), pauseNanos);
        }
    }

    /** Checks in a later task whether the response is due, so that the response includes the results already queued. */
    void checkSoon() {
        if (!checkScheduled) {
            checkScheduled = true;
            executor.execute(() -> step(() -> {
                checkScheduled = false;
                check();
            }));
        }
    }

    private void check() {
        if (!ownersConfirmed.isDone()) {
            if (ownerCheckDeferred && !ranked.stream().allMatch(Slot::isCaughtUp)) {
                ownerCheckDeferred = false;
                components.ends().deferredCheck().expedite();
            }
            return;
        }
        long bytes = 0;
        for (Slot slot : ranked) {
            if (slot.reader != null) {
                slot.reader.refresh(ownersConfirmed.join());
            }
            bytes += slot.availableBytes();
        }
        boolean hasSpace =
                bytes == 0 || (bytes < recordBytesMax && !components.responses().isScarce());
        if (hasSpace) {
            readers.passTurns();
        }
        long now = clock.nanos();
        long waitNanos = waitForExisting(now, bytes == 0, hasSpace);
        if (waitNanos == 0) {
            waitNanos = waitForNew(now, bytes, hasSpace);
        }
        if (waitNanos == 0) {
            finish();
        } else {
            checkAfter(now, waitNanos);
        }
    }

    private void checkAfter(long now, long delayNanos) {
        if (timer != null) {
            if (timerNanos - now <= delayNanos) {
                return;
            }
            timer.cancel(false);
        }
        timerNanos = now + delayNanos;
        timer = executor.schedule(
                () -> step(() -> {
                    timer = null;
                    check();
                }),
                delayNanos,
                TimeUnit.NANOSECONDS);
    }

    /** Returns the nanoseconds until the next check while existing offsets or records are still loading, or else 0. */
    private long waitForExisting(long now, boolean empty, boolean hasSpace) {
        // After the consumer has paused for long, WatermarkCheck restarts its timeout. The fetch must then wait for the
        // whole timeout, or the records of an unconfirmed partition would never be sent.
        long holdNanos =
                pauseNanos > WatermarkCheck.TIMEOUT_NANOS ? WatermarkCheck.TIMEOUT_NANOS : WatermarkCheck.HOLD_NANOS;
        long bytesBefore = 0;
        for (Slot slot : ranked) {
            PartitionReader reader = slot.reader;
            if (slot.error() != Errors.NONE || slot.readReplica != null) {
                continue;
            }
            if (reader == null || reader.tail() < 0 || reader.isLocating()) {
                if (reader == null
                        ? now - startedNanos < (empty ? LOAD_TIMEOUT_NANOS : ReadWait.MAX_NANOS)
                        : reader.isAwaited(empty ? FIRST_LOAD_TIMEOUT_NANOS : ReadWait.MAX_NANOS)) {
                    return OVERDUE_CHECK_NANOS;
                }
                continue;
            }
            if (empty && (!reader.isConfirmed() || slot.hasUnread()) && reader.isAwaited(FIRST_LOAD_TIMEOUT_NANOS)) {
                return OVERDUE_CHECK_NANOS;
            }
            long nanos = reader.confirmationWaitNanos(empty ? LOAD_TIMEOUT_NANOS : holdNanos);
            if (bytesBefore < recordBytesMax && (hasSpace || !reader.waitsForTurn())) {
                nanos = Math.max(nanos, reader.readWaitNanos(now));
            }
            if (nanos > 0) {
                return Math.min(nanos, OVERDUE_CHECK_NANOS);
            }
            bytesBefore += slot.availableBytes();
        }
        return 0;
    }

    /** Returns the nanoseconds until the next check if the response is too small to be sent yet, and otherwise 0. */
    private long waitForNew(long now, long bytes, boolean hasSpace) {
        boolean hasUnread = false;
        for (Slot slot : ranked) {
            Errors error = slot.error();
            // Consumers repeat a fetch immediately, so reporting an outage early would cause a busy loop.
            if (slot.readReplica != null || (error != Errors.NONE && error != Errors.KAFKA_STORAGE_ERROR)) {
                return 0;
            }
            hasUnread |= error == Errors.NONE && slot.hasUnread();
        }
        if (bytes == 0 && hasUnread && now - startedNanos < LOAD_TIMEOUT_NANOS) {
            return OVERDUE_CHECK_NANOS;
        }
        boolean enough = ranked.isEmpty()
                || bytes >= Math.min(message.minBytes(), recordBytesMax)
                || (!hasSpace && readers.areTakingTurns());
        return enough ? 0 : Math.max(0, deadlineNanos - now);
    }

    // ---- the response

    private void finish() {
        for (Slot slot : ranked) {
            if (slot.reader != null) {
                slot.reader.onDue();
            }
            slot.dueBytes = slot.availableBytes();
        }
        state = State.TAKING;
        takenBytesMax = reserve();
        awaitTurn();
    }

    /** Reserves memory and returns the records' size limit. Without free memory, that is what the buffers reserved. */
    private int reserve() {
        long available = 0;
        long reserved = 0;
        for (Slot slot : slots.values()) {
            available += slot.dueBytes;
            reserved += slot.reader == null ? 0 : slot.reader.buffer().reservedBytes();
        }
        return memory.tryResize(Math.min(available, recordBytesMax))
                ? recordBytesMax
                : (int) Math.min(reserved, recordBytesMax);
    }

    private void awaitTurn() {
        long bytes = 0;
        boolean behind = false;
        for (Slot slot : ranked.subList(nextRank, ranked.size())) {
            bytes += Math.max(0, slot.dueBytes - slot.records.sizeInBytes());
            behind |= slot.reader != null && slot.reader.buffer().end() < slot.reader.tail();
        }
        // The turn fails only if the connection's thread has stopped, which cancels this fetch.
        PageQueue.SHARED
                .awaitTurn(Math.min(bytes, takenBytesMax - takenBytes), !behind, executor)
                .thenRun(() -> step(State.TAKING, this::takeTurn));
    }

    private void takeTurn() {
        int firstRank = nextRank;
        int turnEnd = takenBytes + TURN_BYTES;
        while (nextRank < ranked.size() && takenBytes < turnEnd) {
            if (takeRecords(ranked.get(nextRank))) {
                nextRank++;
            }
        }
        if (nextRank < ranked.size()) {
            ranked.subList(firstRank, nextRank + 1).forEach(slot -> slot.records = slot.records.prepare(prepared));
            // The buffers no longer count these records, and may have received more than was reserved.
            memory.resize(Math.max(memory.bytes(), takenBytes));
            awaitTurn();
        } else {
            respond();
        }
    }

    private void respond() {
        // A permission may have been revoked while this fetch was waiting.
        Map<String, Boolean> permitted = new HashMap<>();
        for (Slot slot : ranked) {
            if (slot.reader != null
                    && !permitted.computeIfAbsent(
                            slot.reader.partition().topic(),
                            name -> request.caller().permits(Action.READ, name))) {
                slot.records = ResponseRecords.EMPTY;
                refuse(slot, Errors.TOPIC_AUTHORIZATION_FAILED);
            }
        }
        Map<FetchTarget, PartitionData> all = new LinkedHashMap<>();
        slots.forEach((target, slot) -> all.put(target, result(slot, takenBytes == 0)));
        stop();
        readers.onFinished();
        results.complete(all);
    }

    /** Takes the next records of a partition, and returns whether they are its last ones in this response. */
    private boolean takeRecords(Slot slot) {
        int size = slot.records.sizeInBytes();
        int before = takenBytes - size;
        int free = Math.max(0, takenBytesMax - before);
        if (slot.dueBytes > 0) {
            int left = Math.min(slot.bytesMax, free) - size;
            boolean maySplit = slot.bytesMax <= free && size <= left;
            ResponseRecords next = Objects.requireNonNull(slot.reader).take(left, takenBytes == 0, maySplit);
            slot.records = slot.records.append(next);
            takenBytes += next.sizeInBytes();
            if (next.sizeInBytes() >= BatchBuffer.TAKE_BYTES && next.sizeInBytes() < left) {
                return false;
            }
        }
        // A partition that was cut short by the response's size limit keeps its place in the serving order.
        if (slot.records.sizeInBytes() > 0 && (before == 0 || slot.bytesMax <= free || slot.availableBytes() == 0)) {
            order.onServed(slot.target, ranked.size());
        }
        return true;
    }

    private PartitionData result(Slot slot, boolean emptyResponse) {
        PartitionReader reader = slot.reader;
        PartitionData result =
                new PartitionData().setPartitionIndex(slot.target.index()).setRecords(slot.records);
        Errors error = slot.records.sizeInBytes() > 0 ? Errors.NONE : slot.error();
        if (reader != null) {
            reader.onResponse();
            error = ofTopic(error);
        }
        if (slot.readReplica != null) {
            result.setPreferredReadReplica(slot.readReplica.id());
        } else if (error == Errors.NONE
                && slot.records.sizeInBytes() == 0
                && (reader == null
                        || reader.isLocating()
                        || !reader.isConfirmed()
                        || (emptyResponse && slot.hasUnread()))) {
            error = Errors.KAFKA_STORAGE_ERROR;
        }
        // An unconfirmed high watermark must not tell the consumer that it has reached the end.
        if (error == Errors.NONE
                && reader != null
                && (reader.isConfirmed() || reader.buffer().position() < reader.tail())) {
            return result.setHighWatermark(reader.tail())
                    .setLastStableOffset(reader.tail())
                    .setLogStartOffset(reader.head());
        }
        return result.setErrorCode(error.code())
                .setHighWatermark(FetchResponse.INVALID_HIGH_WATERMARK)
                .setLastStableOffset(FetchResponse.INVALID_LAST_STABLE_OFFSET)
                .setLogStartOffset(FetchResponse.INVALID_LOG_START_OFFSET);
    }

    private void step(Runnable step) {
        step(State.WAITING, step);
    }

    /** Runs a step if the fetch is still in its state. An unexpected exception closes the connection. */
    private void step(State expected, Runnable step) {
        if (state != expected) {
            return;
        }
        try {
            step.run();
        } catch (RuntimeException | Error failure) {
            stop();
            results.completeExceptionally(failure);
        }
    }

    void cancel() {
        stop();
        results.cancel(false);
    }

    private void stop() {
        if (state != State.FINISHED) {
            components.ends().deferredCheck().addFetches(-1);
            memory.close();
        }
        state = State.FINISHED;
        if (timer != null) {
            timer.cancel(false);
        }
    }
}
