package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.daybook.base.exec.Futures;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Caller;
import io.daybook.proxy.service.FollowQuery;
import io.daybook.proxy.service.LiveReader;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.StreamService;
import io.daybook.proxy.transport.CloseDelimitedResponse;
import io.daybook.proxy.transport.ResponseBody;
import io.daybook.proxy.transport.Responses;
import io.daybook.proxy.transport.StalledClients;
import io.daybook.proxy.transport.WriteTracker;
import io.daybook.stream.Gap;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.netty.util.AttributeKey;
import java.util.EnumSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one request that follows a stream as server-sent events. It reads the next page only when the previous one has
 * been written, so a slow client holds one page at most.
 *
 * <p>Thread safety: the static methods may be called from any thread. An instance is used only on its connection's
 * event loop.
 */
final class EventStream {
    /** The headers of every event stream. They keep caches and reverse proxies from holding events back. */
    static final ResponseHeaders HEADERS = ResponseHeaders.builder(HttpStatus.OK)
            .contentType(MediaType.EVENT_STREAM)
            .set(HttpHeaderNames.CACHE_CONTROL, "no-store, no-transform")
            .set("x-accel-buffering", "no")
            .build();

    private static final Logger LOG = LoggerFactory.getLogger(EventStream.class);
    private static final int PAGE_RECORDS = 1_000;
    private static final long REVOKED_DRAIN_SECONDS = 2;
    private static final AttributeKey<EventStream> STARTED = AttributeKey.valueOf(EventStream.class, "STARTED");

    private final ServiceRequestContext context;
    private final LiveReader reader;
    private final ResponseMemory memory;
    private final EventEncoder encoder;
    private final WriteTracker writes;
    private final HttpResponseWriter out = HttpResponse.streaming();
    // Whether the connection has consumed everything that was written to the response, and no read is in flight.
    private boolean outputConsumed;

    private EventStream(ServiceRequestContext context, LiveReader reader, ResponseMemory memory, ResumePoint resume) {
        this.context = context;
        this.reader = reader;
        this.memory = memory;
        this.encoder =
                new EventEncoder(reader.position().stream(), reader.position().next(), resume.format());
        this.writes = WriteTracker.of(context);
    }

    /**
     * Opens the stream and returns the response, which lasts until the client leaves, the stream ends or a read fails.
     *
     * @param from where to start unless the request resumes
     * @throws StreamException.Invalid if the request has a malformed event id
     */
    static CompletableFuture<HttpResponse> open(
            ServiceRequestContext context,
            StreamService service,
            Caller caller,
            StreamRef stream,
            StartPosition from,
            ReaderOptions requested) {
        ResumePoint resume = ResumePoint.of(context);
        StartPosition resumeAt = resume.start();
        // If the client explicitly requests an offset that has been truncated, the read fails, as a request for a page
        // does. In all other cases, truncated records are reported with a gap event.
        Set<Gap.Reason> skipped = EnumSet.of(Gap.Reason.TRUNCATED);
        skipped.addAll(requested.skipped());
        ReaderOptions options = resumeAt == null && from.kind() == StartPosition.Kind.OFFSET
                ? requested
                : requested.withSkipped(skipped);
        FollowQuery query =
                new FollowQuery(resumeAt == null ? from : resumeAt, options, PAGE_RECORDS, OptionalLong.empty(), false);
        ResponseMemory memory = Responses.memory(context, service, EncodedSize::json);
        // Opening the reader has its own timeouts, which produce failures that the client can retry.
        context.clearRequestTimeout();
        CompletableFuture<LiveReader> opening = service.reads().follow(caller, stream, query, memory);
        context.log().whenComplete().thenRun(() -> {
            opening.cancel(false);
            opening.thenAccept(LiveReader::close);
        });
        return opening.thenCompose(reader -> (resume.reconnects()
                        ? reader.isAtEndOfSealedStream()
                        : CompletableFuture.completedFuture(false))
                .thenApplyAsync(
                        atEnd -> atEnd
                                ? stopReconnecting()
                                : new EventStream(context, reader, memory, resume).start(resume),
                        context.eventLoop()));
    }

    /**
     * Ends the event stream of a request whose caller has lost access. No further page is sent.
     *
     * @return false if the request has not started an event stream
     */
    static boolean revoke(ServiceRequestContext context, StreamException reason) {
        EventStream stream = context.ownAttr(STARTED);
        if (stream == null) {
            return false;
        }
        context.eventLoop().execute(() -> stream.endRevoked(reason));
        return true;
    }

    private void endRevoked(StreamException reason) {
        reader.close();
        // Do not release the memory reservation, because it may cover a page that is still being written.
        if (out.tryWrite(HttpData.wrap(encoder.failure(reason)))) {
            out.close();
        }
        // Abort after a delay, so that a client cannot keep the request open by not reading. This has no effect on a
        // completed response.
        context.eventLoop().withoutContext().schedule(() -> out.abort(), REVOKED_DRAIN_SECONDS, TimeUnit.SECONDS);
    }

    /** Returns status 204, which tells EventSource that nothing will follow and that it must not reconnect. */
    private static HttpResponse stopReconnecting() {
        return HttpResponse.of(ResponseHeaders.of(HttpStatus.NO_CONTENT, HttpHeaderNames.CACHE_CONTROL, "no-store"));
    }

    private HttpResponse start(ResumePoint resume) {
        context.setAttr(STARTED, this);
        CloseDelimitedResponse.install(context);
        writes.onWritten(this::onWritten);
        out.write(HEADERS.toBuilder()
                .set(ApiHeaders.STREAM_ID, reader.position().stream().toString())
                .build());
        // A reconnecting client already knows its position, so it needs no position event.
        send(ResponseBody.of(resume.reconnects() ? new byte[0] : encoder.position()), false);
        return writes.track(out);
    }

    private void sendPage(Page page) {
        if (out.isOpen()) {
            send(encoder.page(page, memory.reservation().bytes()), reader.isFinished());
        }
    }

    private void send(ResponseBody events, boolean last) {
        if (!out.isOpen()) {
            return;
        }
        Responses.startSending(context, memory, events.size());
        for (HttpData slice : events.slices()) {
            if (!out.tryWrite(slice)) {
                return;
            }
        }
        if (last) {
            reader.close();
            out.close();
        } else {
            out.whenConsumed()
                    .thenRunAsync(
                            () -> {
                                outputConsumed = true;
                                onWritten();
                            },
                            context.eventLoop());
        }
    }

    private void onWritten() {
        if (!outputConsumed || writes.isWriting()) {
            StalledClients.watch(context, memory.reservation());
            return;
        }
        if (!out.isOpen()) {
            return;
        }
        outputConsumed = false;
        memory.reservation().release();
        reader.next()
                .thenAcceptAsync(this::sendPage, context.eventLoop())
                .whenCompleteAsync(
                        (sent, failure) -> {
                            if (failure != null && out.isOpen()) {
                                send(ResponseBody.of(encoder.failure(translate(Futures.cause(failure)))), true);
                            }
                        },
                        context.eventLoop());
    }

    private static StreamException translate(Throwable failure) {
        if (failure instanceof StreamException known) {
            return known;
        }
        LOG.error("an event stream failed", failure);
        return StreamException.Unavailable.notApplied(
                "the proxy had an internal error, which it has logged; reconnect");
    }
}
