package io.daybook.proxy.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.daybook.proxy.service.CursorStatus;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.CompactionStatus;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamOwner;
import io.daybook.stream.TxidRange;
import java.io.IOException;

/** The JSON form of streams and cursors in responses. */
final class StreamJson {
    private StreamJson() {}

    static void write(JsonGenerator out, StreamInfo info) throws IOException {
        out.writeStartObject();
        out.writeStringField("name", info.name());
        out.writeStringField("id", info.id().toString());
        JsonBytes.writeLong(out, "head", info.head());
        JsonBytes.writeLong(out, "tail", info.tail());
        out.writeBooleanField("sealed", info.sealed());
        out.writeNumberField("created", info.createdMillis());
        out.writeNumberField("segments", info.segments().size());
        out.writeArrayFieldStart("ledgers");
        for (StreamInfo.Segment segment : info.segments()) {
            write(out, segment);
        }
        out.writeEndArray();
        StreamOwner owner = info.owner();
        if (owner != null) {
            out.writeStringField("owner", owner.address());
        }
        StreamInfo.TopicPartition topic = info.topic();
        if (topic != null) {
            out.writeStringField("topic", topic.name());
            out.writeNumberField("partition", topic.partition());
            if (topic.partition() == 0) {
                out.writeNumberField("partitions", topic.partitionCount());
            }
        }
        CompactionStatus compaction = info.compaction();
        if (compaction != null) {
            out.writeFieldName("compaction");
            write(out, compaction);
        }
        ArchiveStatus archive = info.archive();
        if (archive != null) {
            out.writeFieldName("archive");
            write(out, archive);
        }
        out.writeFieldName("settings");
        SettingsJson.write(out, info.config());
        out.writeEndObject();
    }

    private static void write(JsonGenerator out, CompactionStatus status) throws IOException {
        out.writeStartObject();
        JsonBytes.writeLong(out, "cleanOffset", status.cleanOffset());
        out.writeNumberField("uncompactedBytes", status.uncompactedBytes());
        out.writeBooleanField("requested", status.requested());
        out.writeNumberField("passPercent", status.passPercent());
        JsonBytes.writeLong(out, "passEnd", status.passEnd());
        if (status.failure() != null) {
            out.writeStringField("failure", status.failure());
        }
        out.writeEndObject();
    }

    private static void write(JsonGenerator out, ArchiveStatus status) throws IOException {
        out.writeStartObject();
        JsonBytes.writeLong(out, "copiedOffset", status.copiedOffset());
        JsonBytes.writeLong(out, "localOffset", status.localOffset());
        out.writeNumberField("copiedBytes", status.copiedBytes());
        out.writeNumberField("evictedBytes", status.evictedBytes());
        out.writeNumberField("uncopiedBytes", status.uncopiedBytes());
        if (status.failure() != null) {
            out.writeStringField("failure", status.failure());
        }
        out.writeEndObject();
    }

    /** Writes the offsets {@code from} (inclusive) and {@code to} (exclusive) once they are known. */
    private static void write(JsonGenerator out, StreamInfo.Segment segment) throws IOException {
        out.writeStartObject();
        JsonBytes.writeLong(out, "ledger", segment.ledger());
        out.writeStringField("state", segment.state());
        if (segment.startOffset() >= 0) {
            JsonBytes.writeLong(out, "from", segment.startOffset());
        }
        if (segment.endOffset() >= 0) {
            JsonBytes.writeLong(out, "to", segment.endOffset());
            out.writeNumberField("bytes", segment.bytes());
        }
        out.writeEndObject();
    }

    static void write(JsonGenerator out, CursorStatus status) throws IOException {
        CursorInfo cursor = status.cursor();
        out.writeStartObject();
        out.writeStringField("name", cursor.name());
        JsonBytes.writeLong(out, "offset", cursor.offset());
        JsonBytes.writeLong(out, "lag", status.lag());
        if (!cursor.holder().isEmpty()) {
            out.writeStringField("holder", cursor.holder());
        }
        out.writeBooleanField("kept", cursor.kept());
        out.writeNumberField("updated", cursor.updatedMillis());
        out.writeEndObject();
    }

    static void write(JsonGenerator out, TxidRange txids) throws IOException {
        out.writeStartObject();
        if (txids.first().isPresent()) {
            JsonBytes.writeLong(out, "first", txids.first().getAsLong());
        }
        if (txids.last().isPresent()) {
            JsonBytes.writeLong(out, "last", txids.last().getAsLong());
        }
        out.writeEndObject();
    }
}
