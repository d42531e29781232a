package io.daybook.proxy.http;

import com.fasterxml.jackson.core.JsonGenerator;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.service.Page;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.transport.ResponseBody;
import io.daybook.stream.Gap;
import io.daybook.stream.ReadRecord;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Renders a page of records as JSON, NDJSON or text. In every format, the headers say where to continue. */
final class PageFormat {
    private static final MediaType NDJSON = MediaType.parse(MediaTypes.NDJSON);
    private static final byte[] JSON_START = "{\"records\":[".getBytes(StandardCharsets.UTF_8);
    // The content that is encoded in one turn, which takes about a millisecond.
    private static final int STEP_BYTES = ServiceLimits.LIVE_PAGE_BYTES_MAX;
    // Encoding the fields around a record takes about as long as this much content.
    private static final int RECORD_OVERHEAD_BYTES = 64;

    private PageFormat() {}

    static ResponseHeaders headers(Exchange exchange, Page page) {
        MediaType type = switch (exchange.responseType()) {
            case MediaTypes.TEXT -> MediaType.PLAIN_TEXT_UTF_8;
            case MediaTypes.NDJSON -> NDJSON;
            default -> MediaType.JSON_UTF_8;
        };
        ResponseHeadersBuilder headers = ResponseHeaders.builder(HttpStatus.OK)
                .contentType(type)
                .set(ApiHeaders.STREAM_ID, page.stream().toString())
                .setLong(ApiHeaders.NEXT_OFFSET, page.next())
                .setLong(ApiHeaders.TAIL_OFFSET, page.tail());
        if (page.records().endOfStream()) {
            headers.set(ApiHeaders.END_OF_STREAM, "true");
        }
        long lost =
                page.losses().stream().mapToLong(gap -> gap.to() - gap.from()).sum();
        if (lost > 0) {
            headers.setLong(ApiHeaders.LOST_OFFSETS, lost);
        }
        // The last page has no link, which tells a client that follows links to stop.
        if (page.next() < page.tail()) {
            headers.set(HttpHeaderNames.LINK, "<%s>; rel=\"next\"".formatted(nextPage(exchange, page)));
        }
        return headers.build();
    }

    private static String nextPage(Exchange exchange, Page page) {
        StringBuilder url = new StringBuilder(Target.pathOf(exchange.streamName()))
                .append("/records?from=")
                .append(page.next())
                .append("&id=")
                .append(page.stream());
        for (Parameter kept : List.of(Parameter.LIMIT, Parameter.MIN_OFFSET)) {
            if (exchange.query().has(kept)) {
                url.append('&')
                        .append(kept.queryName())
                        .append('=')
                        .append(exchange.query().integer(kept, 0));
            }
        }
        if (exchange.query().has(Parameter.SKIP)) {
            url.append("&skip=removed");
        }
        return url.toString();
    }

    /** Encodes a page. Each step after the first waits for a turn, so that the thread serves other clients between. */
    static CompletableFuture<ResponseBody> body(String type, Page page, ResponseMemory memory) {
        ResponseBody body = new ResponseBody(memory.reservation().bytes());
        if (isJson(type)) {
            body.write(JSON_START);
        }
        return encodeFrom(0, type, page, body, memory);
    }

    private static boolean isJson(String type) {
        return !type.equals(MediaTypes.TEXT) && !type.equals(MediaTypes.NDJSON);
    }

    private static CompletableFuture<ResponseBody> encodeFrom(
            int first, String type, Page page, ResponseBody body, ResponseMemory memory) {
        List<ReadRecord> records = page.records().records();
        int end = first;
        for (long bytes = 0; end < records.size() && bytes < STEP_BYTES; end++) {
            bytes += records.get(end).content().contentBytes() + RECORD_OVERHEAD_BYTES;
        }
        List<ReadRecord> step = records.subList(first, end);
        boolean last = end == records.size();
        switch (type) {
            case MediaTypes.TEXT -> text(step, body);
            case MediaTypes.NDJSON -> JsonBytes.writeTo(body, out -> ndjson(step, out));
            default -> JsonBytes.writeTo(body, out -> json(step, first == 0, last ? page : null, out));
        }
        return last
                ? CompletableFuture.completedFuture(body)
                : memory.inTurn(end)
                        .thenCompose(next -> memory.reservation().bytes() == 0
                                // The request has ended, and its reservation with it.
                                ? CompletableFuture.failedFuture(new CancellationException())
                                : encodeFrom(next, type, page, body, memory));
    }

    /** @param ending the page, if these are its last records */
    private static void json(List<ReadRecord> records, boolean starting, @Nullable Page ending, JsonGenerator out)
            throws IOException {
        for (int i = 0; i < records.size(); i++) {
            if (i > 0 || !starting) {
                out.writeRaw(',');
            }
            RecordJson.write(out, records.get(i));
        }
        if (ending != null) {
            out.writeRaw(']');
            JsonBytes.appendLong(out, "next", ending.next());
            JsonBytes.appendLong(out, "tail", ending.tail());
            appendLosses(ending.losses(), out);
            out.writeRaw(ending.records().endOfStream() ? ",\"endOfStream\":true}\n" : "}\n");
        }
    }

    private static void appendLosses(List<Gap> losses, JsonGenerator out) throws IOException {
        for (int i = 0; i < losses.size(); i++) {
            out.writeRaw(i == 0 ? ",\"gaps\":[" : ",");
            out.writeRaw("{\"reason\":\"LOST\"");
            JsonBytes.appendLong(out, "from", losses.get(i).from());
            JsonBytes.appendLong(out, "to", losses.get(i).to());
            out.writeRaw(i == losses.size() - 1 ? "}]" : "}");
        }
    }

    private static void ndjson(List<ReadRecord> records, JsonGenerator out) throws IOException {
        for (ReadRecord record : records) {
            RecordJson.write(out, record);
            out.writeRaw('\n');
        }
    }

    private static void text(List<ReadRecord> records, ResponseBody body) {
        for (ReadRecord record : records) {
            body.write(record.value());
            body.write('\n');
        }
    }
}
