package io.daybook.proxy.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.daybook.base.config.DataSize;
import io.daybook.base.config.Durations;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.Replication;
import io.daybook.proxy.service.StreamSettings;
import io.daybook.stream.Codec;
import io.daybook.stream.CompactionPolicy;
import io.daybook.stream.Retention;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.TxidMode;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** The JSON form of a stream's settings. Sizes and durations are written as on the command line. */
final class SettingsJson {
    static final List<String> FIELDS = List.of(
            "replication",
            "digest",
            "codec",
            "txidMode",
            "initialOffset",
            "segmentSize",
            "segmentAge",
            "recordSize",
            "batchSize",
            "retentionAge",
            "retentionSize",
            "retentionUnread",
            "retentionUnreadSize",
            "fenceRequired",
            "eventTimes",
            "compact",
            "compactionLagMin",
            "compactionLagMax",
            "compactionDirtyRatio",
            "tombstoneRetention",
            "archive",
            "keepLocal",
            "keepLocalSize",
            "exposureMax",
            "properties");

    private static final DataSize NO_LIMIT = DataSize.bytes(0);

    // For the limits of the archive policy, zero keeps nothing on the bookies.
    private static final String FOREVER = "forever";
    private static final String UNLIMITED = "unlimited";

    private SettingsJson() {}

    static void write(JsonGenerator out, StreamConfig config) throws IOException {
        Retention retention = config.retention();
        out.writeStartObject();
        out.writeStringField("replication", config.replication().toString());
        out.writeStringField("digest", config.digestType().name());
        out.writeStringField("codec", config.codec().name());
        out.writeStringField("txidMode", config.txidMode().name());
        JsonBytes.writeLong(out, "initialOffset", config.initialOffset());
        out.writeStringField("segmentSize", config.segmentSizeMax().toString());
        out.writeStringField("segmentAge", Durations.format(config.segmentAgeMax()));
        out.writeStringField("recordSize", config.recordSizeMax().toString());
        out.writeStringField("batchSize", config.batchSizeMax().toString());
        out.writeStringField("retentionAge", Durations.format(retention.ageMax()));
        out.writeStringField("retentionSize", retention.sizeMax().toString());
        out.writeBooleanField("retentionUnread", retention.unread());
        out.writeStringField("retentionUnreadSize", retention.unreadSizeMax().toString());
        out.writeBooleanField("fenceRequired", config.fenceRequired());
        out.writeBooleanField("eventTimes", config.eventTimes());
        CompactionPolicy compaction = config.compaction();
        out.writeBooleanField("compact", compaction.enabled());
        out.writeStringField("compactionLagMin", Durations.format(compaction.lagMin()));
        out.writeStringField("compactionLagMax", Durations.format(compaction.lagMax()));
        out.writeNumberField("compactionDirtyRatio", compaction.dirtyRatio());
        out.writeStringField("tombstoneRetention", Durations.format(compaction.tombstoneRetention()));
        Duration keepLocal = config.archive().keepLocal();
        out.writeBooleanField("archive", config.archive().enabled());
        out.writeStringField("keepLocal", keepLocal == null ? FOREVER : Durations.format(keepLocal));
        out.writeStringField("keepLocalSize", Objects.toString(config.archive().keepLocalSize(), UNLIMITED));
        Duration exposureMax = config.archive().exposureMax();
        out.writeStringField("exposureMax", exposureMax == null ? UNLIMITED : Durations.format(exposureMax));
        if (!config.properties().isEmpty()) {
            out.writeObjectFieldStart("properties");
            for (Map.Entry<String, String> property : config.properties().entrySet()) {
                out.writeStringField(property.getKey(), property.getValue());
            }
            out.writeEndObject();
        }
        out.writeEndObject();
    }

    /** Parses any subset of the settings. */
    static StreamSettings parse(byte[] json) {
        return JsonInput.parse(json, SettingsJson::read);
    }

    private static StreamSettings read(JsonInput in) throws IOException {
        in.requireObject("the body");
        StreamSettings settings = new StreamSettings();
        ExactInteger initialOffset = new ExactInteger("initialOffset");
        for (String field = in.nextField(); field != null; field = in.nextField()) {
            try {
                // As in JSON Merge Patch, null removes an optional limit or a property. The other
                // settings cannot be removed.
                switch (field) {
                    case "replication" -> {
                        Replication replication = Replication.parse(in.string(field));
                        settings.ensemble(replication.ensemble())
                                .writeQuorum(replication.writeQuorum())
                                .ackQuorum(replication.ackQuorum());
                    }
                    case "digest" -> settings.digestType(constant(in, field, DigestType.values()));
                    case "codec" -> settings.codec(constant(in, field, Codec.values()));
                    case "txidMode" -> settings.txidMode(constant(in, field, TxidMode.values()));
                    case "initialOffset", "initialOffsetString" -> initialOffset.read(in, field);
                    case "segmentSize" -> settings.segmentSizeMax(size(in, field));
                    case "segmentAge" -> settings.segmentAgeMax(duration(in, field));
                    case "recordSize" -> settings.recordSizeMax(size(in, field));
                    case "batchSize" -> settings.batchSizeMax(size(in, field));
                    case "retentionAge" -> settings.retentionAge(in.isNull() ? Duration.ZERO : duration(in, field));
                    case "retentionSize" -> settings.retentionSize(in.isNull() ? NO_LIMIT : size(in, field));
                    case "retentionUnread" -> settings.retentionWaits(in.bool(field));
                    case "retentionUnreadSize" ->
                        settings.retentionWaitsSizeMax(in.isNull() ? NO_LIMIT : size(in, field));
                    case "fenceRequired" -> settings.fenceRequired(in.bool(field));
                    case "eventTimes" -> settings.eventTimes(in.bool(field));
                    case "compact" -> settings.compact(in.bool(field));
                    case "compactionLagMin" -> settings.compactionLagMin(duration(in, field));
                    case "compactionLagMax" ->
                        settings.compactionLagMax(in.isNull() ? Duration.ZERO : duration(in, field));
                    case "compactionDirtyRatio" -> settings.compactionDirtyRatio(ratio(in, field));
                    case "tombstoneRetention" -> settings.tombstoneRetention(duration(in, field));
                    case "archive" -> settings.archive(in.bool(field));
                    case "keepLocal" -> settings.keepLocal(isNoLimit(in, field) ? null : duration(in, field));
                    case "keepLocalSize" -> settings.keepLocalSize(isNoLimit(in, field) ? null : size(in, field));
                    case "exposureMax" -> settings.exposureMax(isNoLimit(in, field) ? null : duration(in, field));
                    case "properties" -> readProperties(in, settings);
                    default -> throw JsonInput.unknownField(field, "one of " + String.join(", ", FIELDS));
                }
            } catch (IllegalArgumentException invalid) {
                throw new StreamException.Invalid(field + ": " + invalid.getMessage());
            }
        }
        return initialOffset.isPresent() ? settings.initialOffset(initialOffset.value()) : settings;
    }

    private static boolean isNoLimit(JsonInput in, String field) throws IOException {
        return in.isNull() || List.of(FOREVER, UNLIMITED).contains(in.stringOrNumber(field));
    }

    private static void readProperties(JsonInput in, StreamSettings settings) throws IOException {
        if (in.isNull()) {
            settings.properties(Map.of());
            return;
        }
        in.requireObject("properties");
        for (String key = in.nextField(); key != null; key = in.nextField()) {
            settings.property(key, in.isNull() ? null : in.string("property " + key));
        }
    }

    private static <E extends Enum<E>> E constant(JsonInput in, String field, E[] constants) throws IOException {
        String name = in.string(field);
        return Arrays.stream(constants)
                .filter(constant -> constant.name().equalsIgnoreCase(name))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(
                        "'%s' is not one of %s".formatted(name, Arrays.toString(constants))));
    }

    private static double ratio(JsonInput in, String field) throws IOException {
        String text = in.stringOrNumber(field);
        if (!in.isNumber() && !text.matches("[01]|[01]?\\.\\d+")) {
            throw new IllegalArgumentException("'%s' is not a number from 0 to 1".formatted(text));
        }
        return Double.parseDouble(text);
    }

    /** A size without a unit is in bytes. */
    private static DataSize size(JsonInput in, String field) throws IOException {
        String text = in.stringOrNumber(field);
        return DataSize.parse(text.matches("\\d+") ? text + "B" : text);
    }

    /**
     * Parses a duration. Any value other than 0 needs a unit, because mistaking seconds for milliseconds would delete
     * records too early.
     */
    private static Duration duration(JsonInput in, String field) throws IOException {
        String text = in.stringOrNumber(field);
        Duration duration = Durations.parse(text);
        if (duration.toNanosPart() % 1_000_000 != 0) {
            throw new IllegalArgumentException("'%s' is not a whole number of milliseconds".formatted(text));
        }
        return duration;
    }
}
