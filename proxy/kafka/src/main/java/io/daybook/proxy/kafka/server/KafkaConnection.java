package io.daybook.proxy.kafka.server;

import io.daybook.base.exec.Loop;
import io.daybook.proxy.kafka.api.ConnectionState;
import io.daybook.proxy.kafka.api.KafkaRequest;
import io.daybook.proxy.kafka.api.Listener;
import io.daybook.proxy.kafka.server.Disconnect.Reason;
import io.daybook.proxy.kafka.server.ProduceSplitter.Part;
import io.daybook.proxy.kafka.server.RequestFrames.Frame;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.ServiceLimits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.SaslAuthenticateRequest;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.jspecify.annotations.Nullable;

/**
 * Passes the requests of one connection to their handlers, and sends the responses in the order of the requests.
 *
 * <p>Consecutive Produce requests are in flight together, and so are consecutive OffsetCommit requests. Any other
 * request runs alone, as on a Kafka broker. It therefore sees the effects of the earlier ones, and a connection holds
 * at most one large response. The socket is not read while a received request has to wait.
 *
 * <p>A throttled connection pauses between requests. It then holds no memory of the budget, and a large request does
 * not run into the client's timeout.
 *
 * <p>A connection is {@code OPEN}, then possibly {@code FINISHING}, in which it discards its input and sends the
 * remaining responses, and then {@code CLOSED}. An open connection can be dismissed; see {@link
 * UnacknowledgedProducers}. It then completes the requests in flight, ends its output, and serves only acks=0. It stays
 * open, because a client that does not read would lose the records that it sends next.
 *
 * <p>Thread safety: confined to the channel's event loop.
 */
// The outcome of a close arrives as channelInactive, and that of a request is read from its own future.
@SuppressWarnings("FutureReturnValueIgnored")
final class KafkaConnection extends ChannelInboundHandlerAdapter {
    /** The user event that makes a connection send its remaining responses and close. */
    static final Object SHUT_DOWN = new Object();

    static final int UNAUTHENTICATED_BYTES_MAX = 16 << 10;
    static final Duration AUTHENTICATION_TIMEOUT = Duration.ofSeconds(10);

    /** Longer than the nine minutes after which the Java client closes an idle connection itself. */
    static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);

    /** The parts of a split request have only one batch each, so more of them may be in flight than of requests. */
    private static final int PARTS_IN_FLIGHT_MAX = 64;

    /** How long a dismissed connection waits for more input. Some clients notice the dismissal only when they read. */
    private static final Duration QUIET_TIME = Duration.ofSeconds(1);

    /** More than a request and the socket buffers hold. A client that sends more has ignored its dismissal. */
    private static final long BACKLOG_BYTES_MAX = 128 << 20;

    private static final Duration FINISH_TIMEOUT = Duration.ofSeconds(10);

    private enum Phase {
        OPEN,
        FINISHING,
        CLOSED
    }

    private record InFlight(
            Frame frame,
            RequestHeader header,
            boolean bareToken,
            boolean withoutAcks,
            long startNanos,
            CompletableFuture<? extends @Nullable AbstractResponse> response) {}

    private final Channel channel;
    private final InetSocketAddress client;
    private final ListenerName listener;
    private final ConnectionResources resources;
    private final KafkaPortMetrics metrics;
    private final RequestFrames frames;
    private final ResponseSender sender;
    private final MergedProduceResponse merged;
    private final ConnectionAccess access;
    private final ConnectionState state;
    private final UnacknowledgedProducers.Source source;
    private final ArrayDeque<InFlight> inFlight = new ArrayDeque<>();
    private final AtomicBoolean advanceScheduled = new AtomicBoolean();

    private Phase phase = Phase.OPEN;
    private ClientInformation software = ClientInformation.EMPTY;
    // A complete frame that waits for the requests in flight.
    private @Nullable Frame next;
    // The content of that frame, while it waits for the dismissed connections of its client.
    private @Nullable ParsedRequest held;
    private long bytesInFlight;
    private long bytesSinceDismissal;
    private boolean inputEnded;
    private boolean leftWhileThrottled;
    private boolean dismissed;
    // Whether a move waits for the remaining records, and whether some of them were refused.
    private boolean awaited;
    private boolean refusedWhileAwaited;
    private boolean outputEnded;
    private boolean closeQueued;
    private boolean countedAsUnauthenticated;
    private @Nullable Future<?> timer;
    private @Nullable Future<?> throttleTimer;
    private long phaseStartNanos;
    private long lastRequestNanos;
    // When the newest request started, and whether it has further parts.
    private long requestStartNanos;
    private boolean partsFollow;
    // When the client was first seen to owe the rest of the current frame, or null.
    private @Nullable Long incompleteSinceNanos;

    /** @param loop the channel's event loop */
    KafkaConnection(
            Channel channel,
            InetSocketAddress client,
            Listener listener,
            Loop loop,
            ConnectionResources resources,
            KafkaPortMetrics metrics) {
        this.channel = channel;
        this.client = client;
        this.listener = listener.listenerName();
        this.resources = resources;
        this.metrics = metrics;
        this.frames = new RequestFrames(
                resources.memory().requests(), resources.apis(), loop, this::scheduleAdvance, this::abortLater);
        this.sender = new ResponseSender(channel, resources.memory().responses(), this::abortLater);
        this.merged = new MergedProduceResponse(resources.memory().responses());
        this.access = new ConnectionAccess(resources, clientIp(), channel.eventLoop(), this::finish, this::abort);
        this.state = new ConnectionState(channel.eventLoop());
        this.source = resources
                .unacknowledged()
                .newSource(client.getAddress(), () -> channel.eventLoop().execute(this::dismiss));
    }

    @Override
    public void channelActive(ChannelHandlerContext ignored) {
        metrics.connections.add(1);
        phaseStartNanos = now();
        lastRequestNanos = phaseStartNanos;
        timer = channel.eventLoop().scheduleWithFixedDelay(this::checkTimeouts, 1, 1, TimeUnit.SECONDS);
        if (!access.isAuthenticated()) {
            countedAsUnauthenticated = resources.unauthenticated().enter(clientIp());
            if (!countedAsUnauthenticated) {
                abort(new Disconnect(Reason.OVERLOADED, "too many connections have yet to authenticate"));
            }
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext ignored, Object input) {
        if (phase == Phase.OPEN) {
            bytesSinceDismissal += ((ByteBuf) input).readableBytes();
            frames.add((ByteBuf) input);
            advance();
        } else {
            ((ByteBuf) input).release();
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext ignored) {
        sender.flush();
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext ignored) {
        if (channel.isWritable()) {
            scheduleAdvance();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event == SHUT_DOWN) {
            finish(
                    source.isUnacknowledged() && hasUnstartedInput()
                            ? new Disconnect(
                                    Reason.TIMEOUT,
                                    "the proxy stops, and drops its unread records with acks=0; use acks=all")
                            : null);
        } else if (event instanceof ChannelInputShutdownEvent) {
            inputEnded = true;
            leftWhileThrottled = !state.throttleTime().isZero();
            scheduleAdvance();
        } else if (event instanceof SslHandshakeCompletionEvent handshake) {
            if (!handshake.isSuccess()) {
                abort(handshake.cause());
                return;
            }
            access.onHandshake(context.pipeline().get(SslHandler.class).engine().getSession());
            scheduleAdvance();
        }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ignored, Throwable failure) {
        abort(failure);
    }

    /** Advances in a task of its own, so that responses that complete together share one flush. Thread-safe. */
    private void scheduleAdvance() {
        if (advanceScheduled.compareAndSet(false, true)) {
            channel.eventLoop().execute(() -> {
                advanceScheduled.set(false);
                try {
                    advance();
                    sender.flush();
                } catch (RuntimeException | Error failure) {
                    // The event loop would only log it, and the client would keep waiting for its response.
                    abort(failure);
                }
            });
        }
    }

    private void dismiss() {
        if (phase != Phase.OPEN || awaited) {
            return;
        }
        bytesSinceDismissal = 0;
        awaited = true;
        dismissed = true;
        phaseStartNanos = now();
        lastRequestNanos = phaseStartNanos;
        state.exempt();
        if (!inFlight.isEmpty() && !isPipelined(inFlight.getFirst())) {
            cancelInFlight();
        }
        scheduleAdvance();
    }

    /** Ends the output of a dismissed connection between two requests. Returns whether that awaits responses. */
    private boolean endOutputIfDismissed() {
        if (!dismissed || outputEnded || partsFollow) {
            return false;
        }
        outputEnded = inFlight.isEmpty();
        if (outputEnded && channel instanceof DuplexChannel socket) {
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> socket.shutdownOutput());
        }
        return !outputEnded;
    }

    /** A response to a client that has left would reset the connection, and drop its remaining records with acks=0. */
    private boolean isMuted() {
        return outputEnded || (leftWhileThrottled && source.isUnacknowledged());
    }

    private void advance() {
        do {
            sendCompleted();
        } while (phase == Phase.OPEN && startNext());
        if (phase == Phase.OPEN && frames.awaitsMemory() && access.isAuthenticated()) {
            source.onMemoryWait();
        }
        if (access.isAuthenticated()) {
            stopCountingAsUnauthenticated();
        }
        boolean backlog = next != null || frames.hasUnread();
        if (phase == Phase.OPEN && inputEnded && !backlog) {
            // A producer with acks=0 may disconnect right after its last request, which must still take effect.
            if (!inFlight.isEmpty() && !isPipelined(inFlight.getFirst())) {
                cancelInFlight();
            }
            if (inFlight.isEmpty()) {
                finish(null);
            }
        }
        if (phase == Phase.FINISHING && inFlight.isEmpty() && !closeQueued) {
            closeQueued = true;
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
        }
        if (phase != Phase.CLOSED && !inputEnded) {
            channel.config().setAutoRead(!backlog);
        }
    }

    /** Starts the next request, and returns whether there was one that could start. */
    private boolean startNext() {
        if (endOutputIfDismissed()
                || isPipelineFull()
                || !(outputEnded || channel.isWritable())
                || pauseIfThrottled()) {
            return false;
        }
        boolean bareToken = access.awaitsBareToken();
        try {
            if (next == null) {
                int sizeMax = access.isAuthenticated() ? ProduceSplitter.REQUEST_BYTES_MAX : UNAUTHENTICATED_BYTES_MAX;
                next = frames.poll(sizeMax, inFlight.isEmpty(), bareToken);
            }
            Frame frame = next;
            if (frame == null || !(inFlight.isEmpty() || canFollow(frame, inFlight.getLast()))) {
                return false;
            }
            incompleteSinceNanos = null;
            if (!partsFollow) {
                requestStartNanos = now();
            }
            partsFollow = frames.isSplitting();
            ParsedRequest request = held;
            held = null;
            if (request == null) {
                request = bareToken ? ParsedRequest.ofBareToken(frame) : ParsedRequest.parse(frame, resources.apis());
            }
            ProduceRequest produce = request.body() instanceof ProduceRequest body ? body : null;
            if (!source.admit(request.header().clientId(), access.isAuthenticated() ? produce : null)) {
                finish(null);
                return false;
            }
            boolean withoutAcks = produce != null && produce.acks() == 0;
            CompletableFuture<?> earlier = withoutAcks ? source.awaitPredecessor() : null;
            if (earlier != null) {
                held = request;
                earlier.thenRun(this::scheduleAdvance);
                return false;
            }
            Part part = frame.part();
            String refusal = part == null ? null : part.refusal();
            CompletableFuture<? extends @Nullable AbstractResponse> response =
                    refusal == null ? dispatch(request) : refuseBatch(request, refusal);
            next = null;
            bytesInFlight += frame.bytes().capacity();
            inFlight.add(new InFlight(frame, request.header(), bareToken, withoutAcks, requestStartNanos, response));
            if (!response.isDone()) {
                response.whenComplete((value, failure) -> scheduleAdvance());
            }
            return true;
        } catch (RuntimeException failure) {
            finish(failure);
            return false;
        }
    }

    private boolean isPipelineFull() {
        return inFlight.size() >= (frames.isSplitting() ? PARTS_IN_FLIGHT_MAX : ServiceLimits.SESSION_APPENDS_MAX)
                || bytesInFlight >= ServiceLimits.SESSION_BYTES_MAX;
    }

    /** Returns whether the next request has to wait for a rate limit, and if so, advances again afterwards. */
    private boolean pauseIfThrottled() {
        if (next != null || frames.isWithinRequest() || !frames.hasUnread()) {
            return false;
        }
        long nanos = state.throttleTime().toNanos();
        if (nanos > 0 && (throttleTimer == null || throttleTimer.isDone())) {
            throttleTimer = channel.eventLoop().schedule(this::scheduleAdvance, nanos, TimeUnit.NANOSECONDS);
        }
        return nanos > 0;
    }

    private CompletableFuture<AbstractResponse> refuseBatch(ParsedRequest request, String reason) {
        resources.log().reportSkippedBatch(client, reason);
        RecordTooLargeException failure = new RecordTooLargeException(reason);
        // A request with acks=0 has no error response.
        AbstractResponse response = request.body().getErrorResponse(failure);
        return response == null ? CompletableFuture.failedFuture(failure) : CompletableFuture.completedFuture(response);
    }

    private static boolean canFollow(Frame frame, InFlight previous) {
        return isPipelined(previous) && frame.apiKey() == previous.header().apiKey().id;
    }

    private static boolean isPipelined(InFlight request) {
        ApiKeys key = request.header().apiKey();
        return key == ApiKeys.PRODUCE || key == ApiKeys.OFFSET_COMMIT;
    }

    private CompletableFuture<? extends @Nullable AbstractResponse> dispatch(ParsedRequest request) {
        AbstractRequest body = request.body();
        if (isMuted() && !(body instanceof ProduceRequest sent && sent.acks() == 0)) {
            // The client repeats this request on another connection.
            return CompletableFuture.<@Nullable AbstractResponse>completedFuture(null);
        }
        if (body instanceof ApiVersionsRequest versions) {
            identify(versions.data());
            return CompletableFuture.completedFuture(resources.apis().respond(versions));
        }
        if (body instanceof SaslHandshakeRequest handshake) {
            return CompletableFuture.completedFuture(access.handshake(handshake));
        }
        if (body instanceof SaslAuthenticateRequest token) {
            return access.authenticate(token);
        }
        Caller caller = access.caller();
        if (leftWhileThrottled && body instanceof ProduceRequest produce && produce.acks() != 0) {
            // The producer has timed out and retries on a new connection, so these batches would be duplicates.
            return CompletableFuture.completedFuture(produce.getErrorResponse(Errors.REQUEST_TIMED_OUT.exception()));
        }
        RequestContext context = new RequestContext(
                request.header(),
                channel.id().asLongText(),
                client.getAddress(),
                Optional.of(client.getPort()),
                access.principal(),
                listener,
                resources.protocol(),
                software,
                false);
        return resources.apis().handler(body.apiKey()).handle(new KafkaRequest(context, body, caller, state));
    }

    /** Only the newer versions of ApiVersions have the name of the client's software. */
    private void identify(ApiVersionsRequestData request) {
        if (!request.clientSoftwareName().isEmpty()) {
            software = new ClientInformation(request.clientSoftwareName(), request.clientSoftwareVersion());
        }
    }

    private void sendCompleted() {
        while (!inFlight.isEmpty() && inFlight.getFirst().response().isDone()) {
            InFlight request = removeFirst();
            lastRequestNanos = now();
            try {
                Part part = request.frame().part();
                AbstractResponse response =
                        part == null ? request.response().join() : merged.add(part, request.response());
                if (part != null && !part.isLast()) {
                    continue;
                }
                if (request.header().apiKey() == ApiKeys.PRODUCE) {
                    reportThrottling(response);
                }
                metrics.onServed(request.header().apiKey(), response, lastRequestNanos - request.startNanos());
                if (request.bareToken()) {
                    // This exchange has no error response, so a client learns of a rejection from the disconnect.
                    if (response instanceof SaslAuthenticateResponse verified && verified.error() == Errors.NONE) {
                        sender.writeBare(verified.saslAuthBytes());
                    }
                } else if (response != null && !isMuted()) {
                    sender.write(request.header(), response);
                }
            } catch (RuntimeException failure) {
                if ((isMuted() && inputEnded) || (awaited && (isMuted() || request.withoutAcks()))) {
                    // The connection must store its other records before it closes.
                    refusedWhileAwaited = true;
                    resources.log().report(failure, client, access.principal());
                } else {
                    // The client would take the next response for the missing one.
                    cancelInFlight();
                    finish(failure);
                }
            }
        }
    }

    private void reportThrottling(@Nullable AbstractResponse response) {
        long millis = state.throttleTime().toMillis();
        if (millis > 0) {
            metrics.throttled.increment();
            if (response != null) {
                response.maybeSetThrottleTimeMs((int) Math.min(Integer.MAX_VALUE, millis));
            }
        }
    }

    private InFlight removeFirst() {
        InFlight request = inFlight.removeFirst();
        bytesInFlight -= request.frame().bytes().capacity();
        request.frame().memory().close();
        return request;
    }

    private void cancelInFlight() {
        while (!inFlight.isEmpty()) {
            removeFirst().response().cancel(false);
        }
    }

    private void checkTimeouts() {
        long now = now();
        // Behind a full pipeline, a split request can be unfinished although all of its bytes have arrived.
        if (!frames.awaitsClient() || isPipelineFull()) {
            incompleteSinceNanos = null;
        } else if (incompleteSinceNanos == null) {
            incompleteSinceNanos = now;
        }
        if (phase == Phase.FINISHING) {
            if (now - phaseStartNanos >= FINISH_TIMEOUT.toNanos()) {
                channel.close();
            }
        } else if (awaited && isBacklogStored(now)) {
            releaseMoves();
        } else if (!access.isAuthenticated() && now - phaseStartNanos >= AUTHENTICATION_TIMEOUT.toNanos()) {
            abort(timeout("authenticate", AUTHENTICATION_TIMEOUT));
        } else if (incompleteSinceNanos != null
                && now - incompleteSinceNanos >= ServiceLimits.REQUEST_TIMEOUT.toNanos()) {
            abort(timeout("send the whole request", ServiceLimits.REQUEST_TIMEOUT));
        } else if ((isIdle() && now - lastRequestNanos >= IDLE_TIMEOUT.toNanos()) || state.isOutdated()) {
            finish(null);
        }
    }

    private boolean isBacklogStored(long now) {
        boolean overdue = now - phaseStartNanos >= UnacknowledgedProducers.TIMEOUT.toNanos();
        if (overdue && bytesSinceDismissal > BACKLOG_BYTES_MAX) {
            return true;
        }
        if (hasUnstartedInput()) {
            return false;
        }
        // A client that keeps sending is never quiet.
        return inFlight.isEmpty()
                ? overdue || now - lastRequestNanos >= QUIET_TIME.toNanos()
                : overdue && !inputEnded && now - inFlight.getFirst().startNanos() < QUIET_TIME.toNanos();
    }

    private boolean hasUnstartedInput() {
        return next != null || frames.hasUnread() || frames.isWithinRequest();
    }

    private void releaseMoves() {
        if (refusedWhileAwaited) {
            finish(null);
        } else {
            awaited = false;
            state.endExemption();
            source.onCaughtUp();
        }
    }

    /** A request that waits for memory or a rate limit keeps a connection open, unless its client reads no responses. */
    private boolean isIdle() {
        return inFlight.isEmpty() && !frames.awaitsClient() && !(frames.hasUnread() && channel.isWritable());
    }

    private static Disconnect timeout(String action, Duration limit) {
        return new Disconnect(Reason.TIMEOUT, "the client did not %s within %d s".formatted(action, limit.toSeconds()));
    }

    /** Stops accepting requests, and closes the connection after the responses to those in flight. */
    private void finish(@Nullable Throwable failure) {
        if (phase == Phase.OPEN) {
            leaveOpenPhase(Phase.FINISHING, failure);
            scheduleAdvance();
        }
    }

    /** Closes the connection without sending further responses. */
    private void abort(Throwable failure) {
        if (phase == Phase.OPEN) {
            leaveOpenPhase(Phase.CLOSED, failure);
        }
        channel.close();
    }

    private void abortLater(Disconnect reason) {
        channel.eventLoop().execute(() -> abort(reason));
    }

    private void leaveOpenPhase(Phase nextPhase, @Nullable Throwable failure) {
        phase = nextPhase;
        phaseStartNanos = now();
        frames.close();
        if (next != null) {
            next.memory().close();
            next = null;
            held = null;
        }
        Reason reason = failure == null ? null : resources.log().report(failure, client, access.principal());
        if (reason != null) {
            metrics.onDisconnect(reason);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext ignored) {
        leaveOpenPhase(Phase.CLOSED, null);
        if (timer != null) {
            timer.cancel(false);
            metrics.connections.add(-1);
        }
        if (throttleTimer != null) {
            throttleTimer.cancel(false);
        }
        stopCountingAsUnauthenticated();
        merged.close();
        access.close();
        cancelInFlight();
        state.close();
        source.close();
    }

    private void stopCountingAsUnauthenticated() {
        if (countedAsUnauthenticated) {
            countedAsUnauthenticated = false;
            resources.unauthenticated().leave(clientIp());
        }
    }

    private String clientIp() {
        return client.getAddress().getHostAddress();
    }

    private long now() {
        return channel.eventLoop().ticker().nanoTime();
    }
}
