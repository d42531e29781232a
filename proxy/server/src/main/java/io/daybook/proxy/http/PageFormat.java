package io.daybook.proxy.http;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.daybook.proxy.service.Page;
import io.daybook.stream.ReadRecord;
import java.nio.ByteBuffer;
import java.util.List;

/** Renders a page of records as JSON, NDJSON or text. In every format, the headers say where to continue. */
final class PageFormat {
    private static final MediaType NDJSON = MediaType.parse(MediaTypes.NDJSON);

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

    static byte[] body(String type, Page page) {
        return switch (type) {
            case MediaTypes.TEXT -> text(page);
            case MediaTypes.NDJSON -> ndjson(page);
            default -> json(page);
        };
    }

    private static byte[] json(Page page) {
        return JsonBytes.toLine(out -> {
            out.writeStartObject();
            out.writeArrayFieldStart("records");
            for (ReadRecord record : page.records()) {
                RecordJson.write(out, record);
            }
            out.writeEndArray();
            JsonBytes.writeLong(out, "next", page.next());
            JsonBytes.writeLong(out, "tail", page.tail());
            if (page.records().endOfStream()) {
                out.writeBooleanField("endOfStream", true);
            }
            out.writeEndObject();
        });
    }

    private static byte[] ndjson(Page page) {
        return JsonBytes.toBytes(out -> {
            for (ReadRecord record : page.records()) {
                RecordJson.write(out, record);
                out.writeRaw('\n');
            }
        });
    }

    private static byte[] text(Page page) {
        int size = 0;
        for (ReadRecord record : page.records()) {
            size += record.value().length + 1;
        }
        ByteBuffer lines = ByteBuffer.allocate(size);
        for (ReadRecord record : page.records()) {
            lines.put(record.value()).put((byte) '\n');
        }
        return lines.array();
    }
}
