package io.daybook.proxy.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.daybook.proxy.http.ResumePoint.IdFormat;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.transport.ResponseBody;
import io.daybook.stream.Gap;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Encodes one response in the format {@code text/event-stream}; see docs/develop/events.md for the events. All data is
 * JSON on one line, so line breaks in records cannot end an event.
 *
 * <p>The first block of a response always contains an {@code id} field. Without that field, a client that follows the
 * standard would reset its last event id.
 *
 * <p>The space after {@code id:} is optional. It is written only for records, so that a search for "id: " finds only
 * records.
 *
 * <p>Thread safety: not thread-safe.
 */
final class EventEncoder {
    private static final int RETRY_MILLIS_MIN = 1_000;
    private static final int RETRY_MILLIS_MAX = 2_000;
    private static final int DAMAGE_RETRY_MILLIS = 30_000;

    private final StreamId stream;
    private final IdFormat format;
    private final String afterRecordOffset;
    private long next;
    private boolean idSent;

    /** @param next the offset of the first record that will be sent */
    EventEncoder(StreamId stream, long next, IdFormat format) {
        this.stream = stream;
        this.next = next;
        this.format = format;
        this.afterRecordOffset = (format == IdFormat.FULL ? "@" + stream : "") + "\ndata: ";
    }

    /** Returns a block that tells the client where to resume if the connection breaks before the next record. */
    byte[] position() {
        return utf8(positionBlock());
    }

    private String positionBlock() {
        idSent = true;
        // A client that tracks plain offsets already knows its position, so it gets the id but no position event.
        return retryField() + (format == IdFormat.OFFSET ? idField() + "\n" : positionEvent());
    }

    /**
     * Returns a position event. It has a data field because some clients, such as the npm package eventsource, ignore
     * the id of an event without data. In the default format the field is empty and has no colon, which the standard
     * allows, so that every line with "data:" is a record until a gap, a failure or the end.
     */
    private String positionEvent() {
        return idField() + "event: position\n" + (format == IdFormat.FULL ? "data: {\"next\":" + next + "}" : "data")
                + "\n\n";
    }

    /** Returns the events of a page, or a heartbeat if it has none. */
    ResponseBody page(Page page, long expectedBytes) {
        ResponseBody body = new ResponseBody(expectedBytes);
        JsonBytes.writeTo(body, out -> write(page.records(), out));
        return body;
    }

    private void write(Records records, JsonGenerator out) throws IOException {
        for (Gap gap : records.gaps()) {
            next = gap.to();
            out.writeRaw(idField() + "event: gap\ndata: {\"from\":" + gap.from() + ",\"to\":" + gap.to()
                    + ",\"reason\":\"" + gap.reason() + "\"}\n\n");
        }
        for (ReadRecord record : records) {
            next = record.offset() + 1;
            out.writeRaw("id: ");
            out.writeNumber(record.offset());
            out.writeRaw(afterRecordOffset);
            RecordJson.write(out, record);
            out.writeRaw(format == IdFormat.OFFSET_THEN_FULL ? "\n\n" + positionEvent() : "\n\n");
        }
        if (records.gaps().isEmpty() && records.records().isEmpty()) {
            out.writeRaw(idSent ? ":\n\n" : positionBlock());
        } else if (!idSent && format != IdFormat.OFFSET) {
            out.writeRaw(retryField() + "\n");
        }
        idSent = true;
        if (records.endOfStream()) {
            out.writeRaw("event: end\ndata: {}\n\n");
        }
    }

    /** Returns the last events of a response that cannot continue. */
    byte[] failure(StreamException failure) {
        String fields = idSent ? "" : positionBlock();
        if (failure instanceof StreamException.DataLost lost && lost.rolledBack()) {
            fields += "id:" + ResumePoint.INVALIDATED + "\n";
        } else if (failure instanceof StreamException.DataLost || failure instanceof StreamException.Corrupt) {
            fields += "retry: " + DAMAGE_RETRY_MILLIS + "\n";
        }
        String detail = new String(JsonStringEncoder.getInstance().quoteAsString(String.valueOf(failure.getMessage())));
        return utf8(fields + failureEvents("{\"code\":\"" + failure.code() + "\",\"detail\":\"" + detail + "\"}"));
    }

    /**
     * Returns a complete response body that reports a problem and makes the client reconnect. The client keeps
     * {@code lastEventId}, which may be empty.
     */
    static byte[] retryLater(String lastEventId, String problemJson) {
        return utf8(
                retryField() + (lastEventId.isEmpty() ? "" : "id:" + lastEventId + "\n") + failureEvents(problemJson));
    }

    /**
     * Encodes a failure as a {@code failure} event, and again as an {@code error} event for older clients. Clients
     * should listen for {@code failure}, because EventSource also uses the name {@code error} for connection errors.
     */
    private static String failureEvents(String json) {
        return "event: failure\ndata: " + json + "\n\nevent: error\ndata: " + json + "\n\n";
    }

    private String idField() {
        return "id:" + (next - 1) + (format == IdFormat.OFFSET ? "" : "@" + stream) + "\n";
    }

    /**
     * Returns the field that sets the reconnect delay. The delay is random, so that the clients of a restarted proxy do
     * not all reconnect at the same moment.
     */
    private static String retryField() {
        return "retry: " + ThreadLocalRandom.current().nextInt(RETRY_MILLIS_MIN, RETRY_MILLIS_MAX) + "\n";
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
