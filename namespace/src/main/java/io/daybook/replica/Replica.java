package io.daybook.replica;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One replica of a {@link StateMachine}. All replicas with the same name apply the same commands in the same order. One
 * of them is elected as the leader, accepts commands and takes snapshots. Any replica serves exact reads.
 *
 * <pre>{@code
 * try (Replica<String> replica = Replica.start(daybook, "settings", settings)) {
 *     replica.whenLeader().join();
 *     replica.submit(LogRecord.of("blue").withKey("color")).join();
 *     String color = replica.read(() -> settings.get("color")).join();
 * }
 * }</pre>
 *
 * <p>The commands are stored in the stream {@code NAME}, and the snapshots in {@code NAME/snapshots}. A replica continues
 * by itself after outages and after the loss of its leadership.
 *
 * <p><b>Threads.</b> All methods are thread-safe. The state machine, the queries and the callbacks of the futures run on
 * the replica's thread, and must not wait for the replica.
 *
 * @param <R> the result of a command
 */
public final class Replica<R extends @Nullable Object> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Replica.class);
    private static final long PENDING_BYTES_MAX = 16 << 20;
    private static final long COMMAND_OVERHEAD_BYTES = 64;
    private static final int PART_BYTES_MAX = 512 << 10;
    private static final long BACKOFF_MILLIS_MAX = 2_000;

    /** After this many consecutive failures, the replica logs a warning and fails its waiting reads. */
    private static final int REPORTED_FAILURES = 3;

    /**
     * The states of a replica. A failure leads back to LOADING, or to STOPPED if a retry cannot help.
     *
     * <pre>
     * LOADING    loads the newest snapshot if necessary                                 → FOLLOWING
     * FOLLOWING  applies the log. Near the tail it becomes a standby, and once elected  → LEADING
     *            it applies the rest.
     * LEADING    appends commands, and applies them when they are acknowledged          → CLOSING
     * CLOSING    applies the commands in flight, and resigns                            → STOPPED
     * </pre>
     */
    private enum State {
        LOADING,
        FOLLOWING,
        LEADING,
        CLOSING,
        STOPPED
    }

    private record Command<R extends @Nullable Object>(LogRecord record, CompletableFuture<R> result) {}

    private final Namespace namespace;
    private final LogStream log;
    private final SnapshotStream snapshots;
    private final StateMachine<R> machine;
    private final ReplicaOptions options;
    private final ScheduledExecutorService executor;
    private final int partBytes;
    private final AtomicLong pendingBytes = new AtomicLong();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();
    private volatile State state = State.LOADING;
    private volatile @Nullable Thread runningThread;

    // All other fields are confined to the executor.
    private final ArrayDeque<Command<R>> unsent = new ArrayDeque<>();
    private final List<CompletableFuture<Void>> awaitingLeadership = new ArrayList<>();
    private final PendingReads reads;
    private StreamConfig config;

    /** The offset of the next command to apply. */
    private long applied;

    /** Counts the transitions to LOADING and LEADING, so that the results of earlier steps are ignored. */
    private long phase;

    private int failures;
    private @Nullable CompletableFuture<StreamReader> reader;
    private @Nullable CompletableFuture<StreamWriter> election;
    private @Nullable StreamWriter writer;
    private CompletableFuture<Void> lastSnapshot = CompletableFuture.completedFuture(null);
    private long snapshotOffset;
    private long snapshotBytes;
    private long bytesSinceSnapshot;

    private Replica(
            Namespace namespace,
            ReplicaStream log,
            ReplicaStream snapshots,
            StateMachine<R> machine,
            ReplicaOptions options) {
        this.namespace = namespace;
        this.log = log.stream();
        this.snapshots = new SnapshotStream(snapshots.stream(), log.stream().id());
        this.machine = machine;
        this.options = options;
        this.executor = options.executor != null
                ? options.executor
                : newExecutor(log.stream().name());
        // Half of a record leaves space for the key.
        this.partBytes = (int)
                Math.min(PART_BYTES_MAX, snapshots.config().recordSizeMax().bytes() / 2 + 1);
        this.config = log.config();
        this.applied = config.initialOffset();
        this.reads = new PendingReads(this::exactTail, () -> applied, this::execute);
    }

    /**
     * Starts a replica with the default options.
     *
     * @param <R> the result of a command
     * @param daybook the connection, which must stay open until the replica has stopped
     * @param name the name of the log, which is created if it is missing
     * @param machine the state machine, in its initial state
     * @return the replica, which loads its state in the background
     * @throws StreamException if the streams cannot be opened, or are unsuitable
     */
    public static <R extends @Nullable Object> Replica<R> start(Daybook daybook, String name, StateMachine<R> machine) {
        return start(daybook, name, machine, ReplicaOptions.DEFAULT);
    }

    /**
     * Starts a replica.
     *
     * @param <R> the result of a command
     * @param daybook the connection, which must stay open until the replica has stopped
     * @param name the name of the log, which is created if it is missing
     * @param machine the state machine, in its initial state
     * @param options the lease, and when to take snapshots
     * @return the replica, which loads its state in the background
     * @throws StreamException if the streams cannot be opened, or are unsuitable
     */
    public static <R extends @Nullable Object> Replica<R> start(
            Daybook daybook, String name, StateMachine<R> machine, ReplicaOptions options) {
        try {
            return startAsync(daybook.namespace(), name, machine, options).join();
        } catch (CompletionException failure) {
            throw failure.getCause() instanceof RuntimeException cause ? cause : failure;
        }
    }

    /**
     * Starts a replica without blocking.
     *
     * @param <R> the result of a command
     * @param namespace the connection, which must stay open until the replica has stopped
     * @param name the name of the log, which is created if it is missing
     * @param machine the state machine, in its initial state
     * @param options the lease, and when to take snapshots
     * @return a future with the replica, which loads its state in the background. It fails with {@code Invalid} if a
     *     stream has a retention limit, is compacted, or requires txids or fencing tokens.
     */
    public static <R extends @Nullable Object> CompletableFuture<Replica<R>> startAsync(
            Namespace namespace, String name, StateMachine<R> machine, ReplicaOptions options) {
        Objects.requireNonNull(machine, "the state machine must not be null");
        Objects.requireNonNull(options, "the options must not be null");
        return ReplicaStream.ofLog(namespace, name)
                .thenCompose(log -> ReplicaStream.ofSnapshots(namespace, name).thenApply(snapshots -> {
                    Replica<R> replica = new Replica<>(namespace, log, snapshots, machine, options);
                    replica.execute(replica::load);
                    return replica;
                }));
    }

    /**
     * Stores a command in the log, and applies it.
     *
     * @param command the command, whose arrays must not change afterwards
     * @return a future with the result of {@link StateMachine#apply}. It fails with {@code Unavailable} if this replica
     *     is not the leader, and with {@code Throttled} if 16 MiB of commands are pending. If the {@linkplain
     *     StreamException#outcome outcome} of a failure is {@code UNKNOWN}, the command may still be applied, once.
     */
    public CompletableFuture<R> submit(LogRecord command) {
        long bytes = size(command);
        CompletableFuture<R> result = new CompletableFuture<>();

        if (pendingBytes.getAndAdd(bytes) >= PENDING_BYTES_MAX) {
            result.completeExceptionally(new StreamException.Throttled(
                    "too many commands for %s are pending; wait for their results".formatted(log.name())));
        } else {
            execute(() -> enqueue(new Command<>(command, result)));
        }
        // A timeout of the caller's future must not free the space of a command that is still queued.
        CompletableFuture<R> returned = new CompletableFuture<>();
        result.whenComplete((value, failure) -> {
            pendingBytes.addAndGet(-bytes);
            if (failure == null) {
                returned.complete(value);
            } else {
                returned.completeExceptionally(failure);
            }
        });
        return returned;
    }

    /**
     * Runs a query once this replica has applied every command that any replica had completed before this call.
     *
     * @param <T> the result of the query
     * @param query reads the state, and does not change it
     * @return a future with the result of the query. It fails with {@code Unavailable} or {@code ReadStalled} during an
     *     outage, and may then be retried.
     */
    public <T extends @Nullable Object> CompletableFuture<T> read(Supplier<T> query) {
        CompletableFuture<Void> current = new CompletableFuture<>();
        CompletableFuture<T> result = current.thenApply(reached -> query.get());
        execute(() -> {
            if (state == State.STOPPED) {
                current.completeExceptionally(notLeader());
            } else {
                reads.add(current);
            }
        });
        return result;
    }

    /**
     * Takes a snapshot now, and deletes the commands that it covers. The leader also takes snapshots by itself, and then
     * deletes the commands that the previous one covers.
     *
     * @return a future that completes when the log is truncated. It fails with {@code Unavailable} if this replica is
     *     not the leader.
     */
    public CompletableFuture<Void> snapshot() {
        CompletableFuture<Void> result = new CompletableFuture<>();
        execute(() -> takeSnapshot(result, Long.MAX_VALUE));
        return result;
    }

    /** Returns whether this replica accepts commands. A leader that was just replaced may still return true. */
    public boolean isLeader() {
        return state == State.LEADING;
    }

    /** Returns a future that completes when this replica is the leader, and fails if it stops first. */
    public CompletableFuture<Void> whenLeader() {
        CompletableFuture<Void> result = new CompletableFuture<>();
        execute(() -> {
            awaitingLeadership.removeIf(CompletableFuture::isDone);
            awaitingLeadership.add(result);
            notifyOfLeadership();
        });
        return result;
    }

    /**
     * Returns a future that completes when this replica has stopped. It fails with the reason if the state machine has
     * thrown an exception, the connection was closed, a permission is missing, or the log was deleted, sealed or has lost records.
     */
    public CompletableFuture<Void> closed() {
        return stopped.copy();
    }

    /**
     * Stops this replica. A leader first completes the commands that it has sent, and resigns.
     *
     * @return the result of {@link #closed}
     */
    public CompletableFuture<Void> closeAsync() {
        execute(() -> {
            if (state == State.LEADING && writer != null) {
                state = State.CLOSING;
                // Each command reports its own failure.
                whenDone(writer.close(), (closed, failure) -> stop(null));
            } else if (state != State.CLOSING) {
                stop(null);
            }
        });
        return closed();
    }

    /** Stops this replica as {@link #closeAsync} does, and waits for that unless it is called on the replica's thread. */
    @Override
    public void close() {
        CompletableFuture<?> ended = closeAsync().handle((done, reportedByClosed) -> true);
        if (!Thread.currentThread().equals(runningThread)) {
            ended.join();
        }
    }

    // ---- loading and following

    private void load() {
        step(log.describe(), info -> {
            config = info.config();
            boolean behindHead = applied < info.head();
            if (!behindHead && applied > config.initialOffset()) {
                follow(info);
                return;
            }
            step(snapshots.findNewest(behindHead ? info.head() : 0), newest -> {
                if (behindHead
                        && newest.filter(found -> found.offset() >= info.head()).isEmpty()) {
                    stop(new StreamException.DataLost(
                            "stream %s begins at offset %d, but no snapshot has the commands before it; it or its snapshots were renamed, deleted or truncated, or had a retention"
                                    .formatted(log.name(), info.head())));
                } else if (newest.isEmpty()) {
                    follow(info);
                } else {
                    step(snapshots.read(newest.get().start(), newest.get().end()), parts -> {
                        restore(parts, newest.get().offset());
                        follow(info);
                    });
                }
            });
        });
    }

    private void restore(List<ReadRecord> parts, long offset) {
        try {
            SnapshotBytes.restore(machine, parts);
        } catch (IOException failure) {
            throw new UncheckedIOException("the state machine cannot read the snapshot of " + log.name(), failure);
        }
        applied = offset;
        snapshotOffset = offset;
        snapshotBytes = parts.stream().mapToLong(part -> part.value().length).sum();
        bytesSinceSnapshot = 0;
    }

    private void follow(StreamInfo info) {
        state = State.FOLLOWING;
        reader = log.openReader(StartPosition.offset(applied));
        step(reader, opened -> onRecords(opened, Records.NONE, info.tail()));
    }

    /** @param standbyFrom the tail when loading began. A replica that is far behind would be a slow successor. */
    private void onRecords(StreamReader opened, Records records, long standbyFrom) {
        records.forEach(record -> apply(record.content()));
        reads.runReached();
        if (records.endOfStream()) {
            stop(new StreamException.SealedStream("stream %s is sealed".formatted(log.name())));
            return;
        }
        failures = records.isEmpty() ? failures : 0;
        if (election == null && applied >= standbyFrom) {
            election = namespace.lead(log.name(), options.election);
            step(election, elected -> {
                writer = elected;
                leadIfCaughtUp();
            });
        }
        leadIfCaughtUp();
        if (state == State.FOLLOWING) {
            step(opened.next(), next -> onRecords(opened, next, standbyFrom));
        }
    }

    private R apply(LogRecord command) {
        R result = machine.apply(command);
        applied++;
        bytesSinceSnapshot += size(command);
        return result;
    }

    // ---- leading

    private void leadIfCaughtUp() {
        StreamWriter elected = writer;
        if (elected != null && !elected.stream().equals(log.id())) {
            stop(new StreamException.Deleted(Outcome.NOT_APPLIED, "another stream has the name " + log.name()));
        } else if (elected != null && applied > elected.committedTail()) {
            // This replica has already read the commands of a later leader.
            onFailure(notLeader());
        } else if (elected != null && applied == elected.committedTail()) {
            LOG.info("this replica leads {} from offset {}", log.name(), applied);
            phase++;
            state = State.LEADING;
            failures = 0;
            closeReader();
            // The writer closes normally if its connection is closed, which the next load reports.
            step(elected.closed(), closed -> {
                if (state == State.LEADING) {
                    restart(notLeader());
                }
            });
            notifyOfLeadership();
        }
    }

    private void notifyOfLeadership() {
        if (state == State.LEADING) {
            awaitingLeadership.forEach(waiting -> waiting.complete(null));
        } else if (state == State.STOPPED) {
            awaitingLeadership.forEach(waiting -> waiting.completeExceptionally(notLeader()));
        }
    }

    private void enqueue(Command<R> command) {
        LogRecord record = command.record();
        // The writer would stop at an invalid command, which would cost this replica its leadership.
        if (state != State.LEADING) {
            command.result().completeExceptionally(notLeader());
        } else if (record.contentBytes() > config.recordSizeMax().bytes()) {
            command.result()
                    .completeExceptionally(new StreamException.TooLarge(
                            "a command of %d bytes exceeds the record size of stream %s, %s"
                                    .formatted(record.contentBytes(), log.name(), config.recordSizeMax())));
        } else if (record.txid() != LogRecord.NO_TXID
                || (!config.eventTimes()
                        && (record.eventTime() != LogRecord.NO_EVENT_TIME || record.hasNullHeaderValue()))) {
            command.result()
                    .completeExceptionally(new StreamException.Invalid(
                            "stream %s cannot store the txid, event time or null header value of a command; put it into the value"
                                    .formatted(log.name())));
        } else if (unsent.add(command) && unsent.size() == 1) {
            send();
        }
    }

    private void send() {
        StreamWriter leader = Objects.requireNonNull(writer);
        while (state == State.LEADING && !unsent.isEmpty()) {
            CompletableFuture<Void> space = leader.writable();
            if (!space.isDone()) {
                step(space, writable -> send());
                return;
            }
            Command<R> command = unsent.remove();
            long sentIn = phase;
            whenDone(leader.append(command.record()), (stored, failure) -> {
                boolean next = failure == null && sentIn == phase && stored.firstOffset() == applied;
                if (next) {
                    onAcknowledged(command);
                    return;
                }
                Throwable reason = failure != null ? failure : resultUnknown(null);
                command.result().completeExceptionally(reason);
                if (sentIn == phase && state == State.LEADING) {
                    restart(reason);
                }
            });
        }
    }

    private void onAcknowledged(Command<R> command) {
        try {
            command.result().complete(apply(command.record()));
        } catch (RuntimeException | Error failure) {
            command.result().completeExceptionally(resultUnknown(failure));
            throw failure;
        }
        reads.runReached();
        if (bytesSinceSnapshot >= Math.max(options.snapshotAfter.bytes(), snapshotBytes) && lastSnapshot.isDone()) {
            // The commands since the previous snapshot stay, so that a follower that lags need not load this one.
            takeSnapshot(new CompletableFuture<>(), snapshotOffset);
        }
    }

    private void takeSnapshot(CompletableFuture<Void> result, long keepFrom) {
        if (state != State.LEADING || writer == null) {
            result.completeExceptionally(notLeader());
        } else if (!lastSnapshot.isDone()) {
            whenDone(lastSnapshot, (done, reportedEarlier) -> takeSnapshot(result, keepFrom));
        } else {
            bytesSinceSnapshot = 0;
            try {
                List<byte[]> parts = SnapshotBytes.capture(machine, partBytes);
                snapshotBytes = parts.stream().mapToLong(part -> part.length).sum();
                lastSnapshot = snapshots.save(writer, applied, parts, Math.min(keepFrom, applied));
                snapshotOffset = applied;
            } catch (IOException | RuntimeException failure) {
                lastSnapshot = CompletableFuture.failedFuture(failure);
            }
            whenDone(lastSnapshot, (done, failure) -> {
                if (failure == null) {
                    result.complete(null);
                } else {
                    LOG.warn(
                            "a snapshot of {} has failed, and its log stays longer: {}",
                            log.name(),
                            failure.toString());
                    result.completeExceptionally(failure);
                }
            });
        }
    }

    private CompletableFuture<Long> exactTail() {
        return state == State.LEADING && writer != null
                ? writer.barrier().exceptionallyCompose(replaced -> log.exactTail())
                : log.exactTail();
    }

    // ---- failures

    private void onFailure(Throwable failure) {
        if (state == State.CLOSING || !(failure instanceof StreamException known)) {
            stop(state == State.CLOSING ? null : failure);
            return;
        }
        switch (known.code()) {
            // A newer snapshot has replaced the commands or the snapshot that this replica was reading.
            case OFFSET_TRUNCATED, OWNERSHIP_LOST -> restart(failure);
            case OFFSET_BEYOND_TAIL -> {
                // The tail that readers see can lag. Otherwise a restore has lost commands that this replica has
                // applied.
                long reached = applied;
                whenDone(log.exactTail(), (tail, retriedAnyway) -> {
                    if (retriedAnyway == null && tail < reached) {
                        stop(new StreamException.DataLost("stream %s ends at offset %d, but the replica has reached %d"
                                .formatted(log.name(), tail, reached)));
                    }
                });
                restart(failure);
            }
            // A proxy of an earlier release reports Unsupported until it is upgraded.
            case UNAVAILABLE, READ_STALLED, THROTTLED, UNAUTHENTICATED, OWNED, UNSUPPORTED -> {
                reads.failAll(failure);
                restart(failure);
            }
            default -> stop(failure);
        }
    }

    private void restart(Throwable reason) {
        if (state == State.LEADING || failures == REPORTED_FAILURES) {
            LOG.warn(
                    "a replica of {} {}: {}",
                    log.name(),
                    isLeader() ? "no longer leads" : "keeps retrying",
                    reason.getMessage());
        }
        if (failures >= REPORTED_FAILURES) {
            reads.failAll(new StreamException.Unavailable(
                    Outcome.NOT_APPLIED,
                    "this replica of %s cannot catch up; retry later".formatted(log.name()),
                    reason));
        }
        leave(State.LOADING);
        long started = phase;
        long backoffMillis = Math.min(BACKOFF_MILLIS_MAX, 10L << Math.min(2 * failures++, 10));
        executor.schedule(() -> execute(() -> runIfCurrent(started, this::load)), backoffMillis, TimeUnit.MILLISECONDS);
    }

    private void stop(@Nullable Throwable failure) {
        if (state == State.STOPPED) {
            return;
        }
        leave(State.STOPPED);
        if (failure == null) {
            stopped.complete(null);
        } else {
            LOG.error("a replica of {} has stopped", log.name(), failure);
            stopped.completeExceptionally(failure);
        }
        reads.failAll(notLeader());
        notifyOfLeadership();
    }

    /** Gives up the reader, and the leadership or the place as a standby. */
    private void leave(State next) {
        phase++;
        state = next;
        closeReader();
        if (election != null) {
            election.cancel(false);
            election.thenAccept(StreamWriter::close);
        }
        election = null;
        writer = null;
        while (!unsent.isEmpty()) {
            unsent.remove().result().completeExceptionally(notLeader());
        }
    }

    private void closeReader() {
        if (reader != null) {
            reader.cancel(false);
            reader.thenAccept(StreamReader::close);
        }
        reader = null;
    }

    private StreamException notLeader() {
        return state == State.STOPPED || state == State.CLOSING
                ? new StreamException.Closed(
                        Outcome.NOT_APPLIED,
                        "this replica of %s has stopped; closed() has the reason, if it has failed"
                                .formatted(log.name()))
                : new StreamException.Unavailable(
                        Outcome.NOT_APPLIED,
                        "this replica of %s is not the leader; use the leader, or wait for whenLeader()"
                                .formatted(log.name()),
                        null);
    }

    private StreamException resultUnknown(@Nullable Throwable cause) {
        return new StreamException.Unavailable(
                Outcome.UNKNOWN,
                "the command is stored in %s, but this replica has %s before it had a result"
                        .formatted(log.name(), cause == null ? "lost its leadership" : "failed"),
                cause);
    }

    // ---- the replica's thread

    /** Continues with {@code next}, or with {@link #onFailure}, unless the phase has changed meanwhile. */
    private <T> void step(CompletableFuture<T> future, Consumer<T> next) {
        long started = phase;
        whenDone(
                future,
                (value, failure) -> runIfCurrent(started, () -> {
                    if (failure == null) {
                        next.accept(value);
                    } else {
                        onFailure(failure);
                    }
                }));
    }

    private void runIfCurrent(long started, Runnable task) {
        if (started == phase) {
            task.run();
        }
    }

    private <T> void whenDone(CompletableFuture<T> future, BiConsumer<T, @Nullable Throwable> next) {
        future.whenComplete(
                (value, failure) -> execute(() -> next.accept(value, failure == null ? null : unwrap(failure))));
    }

    /** Runs {@code task} on the replica's thread. An exception may leave the state half changed, so it stops the replica. */
    private void execute(Runnable task) {
        try {
            executor.execute(() -> {
                runningThread = Thread.currentThread();
                try {
                    task.run();
                } catch (RuntimeException | Error failure) {
                    stop(failure);
                }
            });
        } catch (RejectedExecutionException shutDown) {
            if (state != State.STOPPED) {
                throw shutDown;
            }
            // A late task only fails its future, which would otherwise never complete.
            synchronized (stopped) {
                task.run();
            }
        }
    }

    static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** The thread ends when it is idle, so the executor needs no shutdown, and never rejects a late call. */
    private static ScheduledExecutorService newExecutor(String name) {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, task -> {
            Thread thread = new Thread(task, "db-replica-" + name);
            thread.setDaemon(true);
            return thread;
        });
        executor.setKeepAliveTime(10, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
        return executor;
    }

    private static long size(LogRecord command) {
        return command.contentBytes() + COMMAND_OVERHEAD_BYTES;
    }
}
