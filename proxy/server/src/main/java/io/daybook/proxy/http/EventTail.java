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
import io.daybook.base.exec.Loop;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A live tail as server-sent events: one for each record, with its offset as id. A client that is slow is asked for no more than it has taken. Safe from any thread.
 *
 * <p>Each event is followed by a block with only a <i>resume id</i>, {@code OFFSET@STREAM}. A client dispatches no event
 * for it, so applications still see offsets, but sends it as Last-Event-ID when it reconnects. The proxy can then refuse
 * to continue in another stream of the same name.
 */
final class EventTail {
    private static final int RECORDS_MAX = 1_000;
    private static final int BYTES_MAX = 256 << 10;
    private static final Duration HEARTBEAT = Duration.ofSeconds(5);
    private static final HttpData STILL_HERE = HttpData.ofAscii(":\n\n"); // a remark, which clients pass over

    private final HttpResponseWriter out = HttpResponse.streaming();
    private final StreamReader reader;
    private final boolean sendResumeIds;
    private final Loop loop;

    private EventTail(StreamReader reader, boolean sendResumeIds, Loop loop) {
        this.reader = reader;
        this.sendResumeIds = sendResumeIds;
        this.loop = loop;
    }

    /** Sends what {@code reader} reads until the client goes, the stream ends or the reader fails; closes the reader. */
    static HttpResponse of(ServiceRequestContext context, StreamReader reader, boolean sendResumeIds, Loop loop) {
        context.clearRequestTimeout();
        EventTail tail = new EventTail(reader, sendResumeIds, loop);
        tail.out.write(ResponseHeaders.of(
                HttpStatus.OK,
                HttpHeaderNames.CONTENT_TYPE,
                MediaType.EVENT_STREAM,
                HttpHeaderNames.CACHE_CONTROL,
                "no-store"));
        tail.out.whenComplete().whenComplete((done, gone) -> reader.close());
        tail.next();
        return tail.out;
    }

    private void next() {
        Futures.whenDone(reader.next(RECORDS_MAX, BYTES_MAX, HEARTBEAT), loop, (records, failure) -> {
            if (!out.isOpen()) {
                return;
            }
            // a client may go at any time: then nothing is written, and the reader is closed
            if (records == null) {
                finish(end(failure));
            } else if (out.tryWrite(records.isEmpty() ? STILL_HERE : events(records))) {
                if (records.endOfStream()) {
                    finish(HttpData.ofAscii("event: end\ndata: {}\n\n"));
                } else {
                    out.whenConsumed().thenRun(this::next);
                }
            }
        });
    }

    private void finish(HttpData last) {
        if (out.tryWrite(last)) {
            out.close();
        }
    }

    private HttpData events(Records records) {
        ByteArrayOutputStream events = new ByteArrayOutputStream();
        for (ReadRecord record : records) {
            events.writeBytes(("id: " + record.offset() + "\ndata: ").getBytes(StandardCharsets.US_ASCII));
            events.writeBytes(Json.of(json -> Json.write(json, record)));
            events.writeBytes(new byte[] {'\n', '\n'});
            if (sendResumeIds) {
                // Without the optional space, so that scripts that search for "id: " find only offsets.
                events.writeBytes(
                        ("id:" + record.offset() + "@" + reader.stream() + "\n\n").getBytes(StandardCharsets.US_ASCII));
            }
        }
        return HttpData.wrap(events.toByteArray());
    }

    /** Why nothing follows. */
    private static HttpData end(@Nullable Throwable failure) {
        String code = failure instanceof StreamException known ? known.code().name() : "INTERNAL";
        String sentence =
                failure instanceof StreamException ? String.valueOf(failure.getMessage()) : "the proxy has failed";
        byte[] json = Json.of(out -> {
            out.writeStartObject();
            out.writeStringField("code", code);
            out.writeStringField("detail", sentence);
            out.writeEndObject();
        });
        return HttpData.ofUtf8("event: error\ndata: " + new String(json, StandardCharsets.UTF_8) + "\n\n");
    }
}
