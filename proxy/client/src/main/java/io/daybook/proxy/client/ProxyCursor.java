package io.daybook.proxy.client;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.time.Deadline;
import io.daybook.proxy.proto.CursorEpochRequest;
import io.daybook.proxy.proto.CursorEpochResponse;
import io.daybook.proxy.proto.CursorRequest;
import io.daybook.proxy.proto.CursorResponse;
import io.daybook.proxy.wire.Failures;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A cursor that a proxy holds on behalf of this client, for as long as a session (a streaming gRPC call) lasts.
 *
 * <p>Only one commit is in flight at a time. Commits that arrive meanwhile are combined into the next request. When the
 * session fails, the client opens a new session and presents its lease epoch to resume the cursor. The proxy refuses to
 * resume if another consumer has acquired the cursor in between, even if that consumer has already released it.
 *
 * <p>A session ends when its token expires, and a waiting consumer could then acquire the cursor. To prevent this, the
 * client starts a new session as soon as the token is renewed, before the old session ends. For the same reason, the session
 * at a silent proxy stays open until another proxy has resumed the cursor.
 *
 * <p>A takeover is conditional on the lease epoch, which each session queries first. The request of an abandoned session
 * therefore cannot fence a later holder.
 *
 * <p>Thread safety: the methods of {@link StreamCursor} may be called from any thread. All other state is confined to
 * the loop.
 */
final class ProxyCursor implements StreamCursor {
    private static final long TOKEN_CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Proxies of earlier releases report no lease epoch, and cannot resume a cursor. */
    private static final long NO_EPOCH = 0;

    /** Until a stream is recovered, a proxy can see a lower tail than the failed one has delivered. */
    private static final Duration RECOVERY_TIME = Duration.ofSeconds(30);

    private final ProxyPool pool;
    private final ProxyClientLoop loop;
    private final StreamCalls stream;
    private final String name;
    private final CursorOptions options;
    private final RetrySchedule retries;
    private final CompletableFuture<StreamCursor> opened = new CompletableFuture<>();
    private final Promise<Void> ended;

    private @Nullable Session session;

    /** The session with the previous token, or at a silent proxy. It stays open until the new session has resumed the cursor. */
    private @Nullable Session superseded;

    private Loop.@Nullable Timer reconnect;
    private Loop.@Nullable Timer tokenCheck;
    private long leaseEpoch = NO_EPOCH;

    /**
     * The pending moves (commits and resets) in the order of their calls. The first {@link #inFlight} have been sent.
     */
    private final List<Move> moves = new ArrayList<>();

    private int inFlight;

    /** The offset of the latest move. */
    private long target;

    /** Whether {@link #target} may be before the stored offset. */
    private boolean rewinds;

    /** How many requests to resume the cursor got no response. A proxy can still apply each of them. */
    private int resumesInDoubt;

    /** Whether any session has sent the release. */
    private boolean releaseInDoubt;

    /** Whether a proxy has failed since the cursor was last acquired. */
    private boolean failingOver;

    /** Until when a move beyond the tail is retried, or null if no proxy has failed. */
    private @Nullable Deadline recoveryDeadline;

    private boolean releasing;
    private @Nullable StreamException failure;

    private volatile long offset;

    private record Move(long offset, Promise<Void> result) {}

    ProxyCursor(ProxyPool pool, StreamCalls stream, String name, CursorOptions options) {
        this.pool = pool;
        this.loop = pool.loop();
        this.stream = stream;
        this.name = name;
        this.options = options;
        this.ended = loop.promise();
        this.retries = new RetrySchedule(pool, () -> "hold cursor '%s' of stream %s".formatted(name, stream.name()));
    }

    /** Acquires the cursor, and waits if another consumer holds it. Must be called on the loop. */
    CompletableFuture<StreamCursor> open() {
        connect();
        return opened;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public long offset() {
        return offset;
    }

    @Override
    public CompletableFuture<Void> commit(long next) {
        return loop.submit(result -> move(next, false, result));
    }

    @Override
    public CompletableFuture<Void> reset(long next) {
        return loop.submit(result -> move(next, true, result));
    }

    @Override
    public CompletableFuture<Void> release() {
        loop.post(() -> {
            releasing = true;
            if (opened.isDone()) {
                send();
            } else {
                end(null);
            }
        });
        return closed();
    }

    @Override
    public CompletableFuture<Void> closed() {
        return loop.copyOf(ended);
    }

    private void move(long next, boolean reset, Promise<Void> result) {
        if (failure != null || releasing) {
            throw failure == null ? releasedFailure() : failure;
        }
        if (next < 0 || (!reset && next < target)) {
            throw new StreamException.Invalid(
                    "cursor '%s' is at offset %d and cannot be committed at %d; reset it to go back"
                            .formatted(name, target, next));
        }
        target = next;
        rewinds |= reset;
        moves.add(new Move(next, result));
        send();
    }

    private void send() {
        Session current = session;
        if (current == null || !current.holds || current.releaseSent || inFlight > 0) {
            return;
        }
        if (!moves.isEmpty()) {
            inFlight = moves.size();
            current.requests.onNext(CursorRequest.newBuilder()
                    .setOffset(target)
                    .setBack(rewinds)
                    .build());
        } else if (releasing) {
            current.releaseSent = true;
            releaseInDoubt = true;
            current.requests.onCompleted();
        }
    }

    private void connect() {
        reconnect = null;
        CursorRequest.Builder request = CursorRequest.newBuilder()
                .setStream(stream.name())
                .setId(stream.id().value())
                .setCursor(name)
                .setLease(options.lease().toMillis())
                .setNotKept(!options.kept());
        if (opened.isDone()) {
            request.setResumeEpoch(leaseEpoch);
        } else {
            request.setTakeOver(options.takeOver()).setStart(Messages.of(options.start()));
        }
        session = new Session(pool.preferredProxy());
        if (request.getTakeOver()) {
            session.proxy
                    .cursors()
                    .epoch(
                            CursorEpochRequest.newBuilder()
                                    .setStream(request.getStream())
                                    .setId(request.getId())
                                    .setCursor(name)
                                    .build(),
                            new EpochQuery(session, request));
        } else {
            session.requests.onNext(request.build());
        }
    }

    private void onAcquired(CursorResponse response) {
        cancelSuperseded();
        if (failingOver && opened.isDone()) {
            recoveryDeadline = Deadline.after(loop.clock(), RECOVERY_TIME);
        }
        failingOver = false;
        long epoch = response.getLeaseEpoch();
        if (epoch == NO_EPOCH && !opened.isDone() && !options.start().equals(StartPosition.head())) {
            end(new StreamException.Unsupported(
                    "the proxy is too old to create cursor '%s' at a start position, and may have created it at the oldest record; upgrade the proxy, or reset the cursor"
                            .formatted(name),
                    null));
            return;
        }
        if (opened.isDone() && epoch != leaseEpoch) {
            end(notResumable("the proxy is too old to resume it"));
            return;
        }
        offset = response.getOffset();
        if (moves.isEmpty()) {
            retries.reset();
        }
        if (!opened.isDone()) {
            leaseEpoch = epoch;
            target = offset;
            if (epoch != NO_EPOCH && pool.token().isConfigured()) {
                tokenCheck = loop.schedule(TOKEN_CHECK_NANOS, this::checkToken);
            }
            opened.complete(this);
        }
        send();
    }

    private void onMoved(CursorResponse response) {
        retries.reset();
        offset = response.getOffset();
        List<Promise<Void>> done = removeMoves(inFlight);
        rewinds &= !moves.isEmpty();
        if (!renewSession()) {
            send();
        }
        done.forEach(move -> move.complete(null));
    }

    private List<Promise<Void>> removeMoves(int count) {
        List<Promise<Void>> removed =
                moves.subList(0, count).stream().map(Move::result).toList();
        moves.subList(0, count).clear();
        inFlight = 0;
        return removed;
    }

    private void checkToken() {
        tokenCheck = loop.schedule(TOKEN_CHECK_NANOS, this::checkToken);
        renewSession();
    }

    /** Starts a new session if the token has changed and no commit is in flight. Returns whether it did. */
    private boolean renewSession() {
        Session current = session;
        if (current == null || !current.holds || inFlight > 0 || releasing || leaseEpoch == NO_EPOCH) {
            return false;
        }
        String token = pool.token().currentOrEmpty();
        if (token.isEmpty() || token.equals(current.token)) {
            return false;
        }
        superseded = current;
        connect();
        return true;
    }

    private void leaveSilentProxy(Session silent) {
        if (silent.holds && leaseEpoch == NO_EPOCH) {
            return;
        }
        if (!opened.isDone() && silent.unconditionalTakeover) {
            // A paused proxy could apply its copy of the request later, and so fence this client.
            return;
        }
        failingOver = true;
        if (silent.holds) {
            superseded = silent;
        } else {
            countResumeInDoubt(silent);
            silent.cancel();
        }
        inFlight = 0;
        connect();
    }

    private void countResumeInDoubt(Session abandoned) {
        if (opened.isDone() && !abandoned.holds) {
            resumesInDoubt++;
        }
    }

    private void cancelSuperseded() {
        if (superseded != null) {
            superseded.cancel();
            superseded = null;
        }
    }

    private void onSessionFailed(Session failed, StreamException reason, boolean renamed) {
        int sent = inFlight;
        inFlight = 0;
        if (reason instanceof StreamException.Unavailable) {
            // If only this proxy is cut off from the metadata, the next one knows who holds the cursor.
            pool.avoid(failed.proxy);
            failingOver = true;
        }
        if (reason.outcome() == Outcome.UNKNOWN) {
            countResumeInDoubt(failed);
        }
        if (!opened.isDone()) {
            onOpenFailed(failed, reason, renamed);
        } else if (reason instanceof StreamException.CursorFenced && releaseInDoubt && !failed.holds) {
            // Everything is committed, and the next consumer already has the cursor.
            end(null);
        } else if (reason instanceof StreamException.CursorFenced && failed.holds && resumesInDoubt > 0) {
            // The new holder may be a late request of this client. If it is another consumer, resuming fails.
            resumesInDoubt--;
            connect();
        } else if (sent > 0 && reason instanceof StreamException.OffsetBeyondTail beyond && leaseEpoch != NO_EPOCH) {
            if (tailMayLag(moves.get(sent - 1).offset())) {
                reconnect = retries.retryLater(reason, this::connect);
            } else {
                failMovesBeyond(beyond, sent);
                connect();
            }
        } else if (sent > 0 && reason instanceof StreamException.Invalid && leaseEpoch != NO_EPOCH) {
            // The proxy closes the session when it rejects a move, but this client still holds the cursor.
            target = offset;
            removeMoves(moves.size()).forEach(move -> move.completeExceptionally(reason));
            connect();
        } else if (!renamed
                && !RetrySchedule.isTransient(reason)
                && !(reason instanceof StreamException.Unauthenticated)) {
            end(reason);
        } else if (releasing && moves.isEmpty() && (leaseEpoch == NO_EPOCH || retries.failures() >= pool.size())) {
            // Everything is committed. The proxy releases the cursor with the session, or else its lease expires.
            end(null);
        } else if (leaseEpoch == NO_EPOCH) {
            removeMoves(moves.size()).forEach(move -> move.completeExceptionally(reason));
            end(notResumable(String.valueOf(reason.getMessage())));
        } else {
            if (retries.isExhausted(reason)) {
                failMoves(reason);
            }
            reconnect = retries.retryLater(reason, this::connect);
        }
    }

    /** Returns whether a proxy may see {@code refused} later. The proxy that has failed may be only that of the reader. */
    private boolean tailMayLag(long refused) {
        return (recoveryDeadline != null && !recoveryDeadline.expired(loop.clock()))
                || (refused <= stream.seenTail() && !retries.hasTimedOut());
    }

    /** Fails the moves of a rejected request that are beyond the tail. The others are sent again. */
    private void failMovesBeyond(StreamException.OffsetBeyondTail reason, int sent) {
        List<Move> rejected = moves.subList(0, sent).stream()
                .filter(move -> move.offset() > reason.actual())
                .toList();
        moves.removeAll(rejected);
        target = moves.isEmpty() ? offset : moves.getLast().offset();
        rejected.forEach(move -> move.result().completeExceptionally(reason));
    }

    private void onOpenFailed(Session failed, StreamException reason, boolean renamed) {
        // Waiting for the current holder has no time limit. A session that failed after a long wait therefore does not
        // count as a failed retry.
        if (loop.clock().nanos() - failed.startedNanos
                        >= pool.config().retryTimeout().toNanos()
                && reason.outcome() == Outcome.UNKNOWN) {
            retries.reset();
        }
        // Another consumer, or an abandoned session of this client, has acquired the cursor since the query.
        boolean epochChanged = options.takeOver() && reason instanceof StreamException.CursorFenced;
        if ((renamed || epochChanged || RetrySchedule.isTransient(reason)) && !retries.hasTimedOut()) {
            reconnect = retries.retryLater(reason, this::connect);
        } else {
            end(reason);
        }
    }

    /** Fails the waiting moves but keeps the cursor, so that later moves succeed once a proxy is back. */
    private void failMoves(StreamException reason) {
        if (moves.isEmpty()) {
            return;
        }
        String message =
                "cannot commit cursor '%s' of stream %s: %s".formatted(name, stream.name(), reason.getMessage());
        StreamException unknown = reason instanceof StreamException.Unauthenticated
                ? new StreamException.Unauthenticated(Outcome.UNKNOWN, message)
                : new StreamException.Unavailable(Outcome.UNKNOWN, message, reason);
        removeMoves(moves.size()).forEach(move -> move.completeExceptionally(unknown));
        if (releasing) {
            loop.post(() -> end(unknown));
        }
    }

    /** Stops holding the cursor. {@code reason} is null for a normal release. */
    private void end(@Nullable StreamException reason) {
        if (failure != null) {
            return;
        }
        StreamException rejection = reason == null ? releasedFailure() : reason;
        failure = rejection;
        cancelSuperseded();
        if (session != null) {
            session.cancel();
            session = null;
        }
        if (reconnect != null) {
            reconnect.cancel();
        }
        if (tokenCheck != null) {
            tokenCheck.cancel();
        }
        opened.completeExceptionally(rejection);
        removeMoves(moves.size()).forEach(move -> move.completeExceptionally(rejection));
        if (reason == null) {
            ended.complete(null);
        } else {
            ended.completeExceptionally(reason);
        }
    }

    private StreamException releasedFailure() {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED, "cursor '%s' was released; open it again".formatted(name));
    }

    private StreamException notResumable(String reason) {
        return new StreamException.Closed(
                Outcome.NOT_APPLIED,
                "cursor '%s' was lost with its connection to a proxy (%s); take it again".formatted(name, reason));
    }

    /**
     * Receives the lease epoch, and then sends the takeover. The query uses the connection of the session, because its
     * response also shows whether that proxy checks the epoch.
     */
    private final class EpochQuery implements StreamObserver<CursorEpochResponse> {
        private final Session waiting;
        private final CursorRequest.Builder takeover;

        EpochQuery(Session waiting, CursorRequest.Builder takeover) {
            this.waiting = waiting;
            this.takeover = takeover;
        }

        @Override
        public void onNext(CursorEpochResponse response) {
            takeover.setExpectedEpoch(response.getLeaseEpoch());
        }

        @Override
        public void onCompleted() {
            sendTakeover();
        }

        @Override
        public void onError(Throwable thrown) {
            if (Failures.from(thrown) instanceof StreamException.Unsupported) {
                sendTakeover();
            } else if (session == waiting) {
                waiting.cancel();
                waiting.onError(thrown);
            }
        }

        private void sendTakeover() {
            if (session == waiting) {
                waiting.unconditionalTakeover = !takeover.hasExpectedEpoch();
                waiting.requests.onNext(takeover.build());
            }
        }
    }

    private final class Session implements StreamObserver<CursorResponse>, SilenceDetector.Call {
        private final ProxyConnection proxy;
        private final String requestedName = stream.name();
        private final String token = pool.token().currentOrEmpty();
        private final long startedNanos = loop.clock().nanos();
        private final StreamObserver<CursorRequest> requests;
        private boolean holds;
        private boolean releaseSent;
        private boolean unconditionalTakeover;

        Session(ProxyConnection proxy) {
            this.proxy = proxy;
            this.requests = proxy.cursors().hold(this);
            proxy.silence().add(this);
        }

        @Override
        public void onSilence() {
            if (session == this) {
                leaveSilentProxy(this);
            }
        }

        void cancel() {
            requests.onError(Status.CANCELLED.asRuntimeException());
        }

        @Override
        public void onNext(CursorResponse response) {
            if (session != this) {
                return;
            }
            if (holds) {
                onMoved(response);
            } else {
                holds = true;
                // A takeover that has waited for a silent proxy is no longer monitored.
                proxy.silence().add(this);
                onAcquired(response);
            }
        }

        @Override
        public void onError(Throwable thrown) {
            proxy.silence().remove(this);
            if (session == this) {
                session = null;
                boolean renamed = stream.followRename(thrown, requestedName);
                onSessionFailed(this, Failures.from(thrown), renamed);
            }
        }

        @Override
        public void onCompleted() {
            if (session == this && releaseSent) {
                proxy.silence().remove(this);
                session = null;
                end(null);
            } else {
                onError(Failures.of(proxy.sessionEnded()));
            }
        }
    }
}
