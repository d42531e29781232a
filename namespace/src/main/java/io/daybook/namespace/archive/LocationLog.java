package io.daybook.namespace.archive;

import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.namespace.Namespace;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * The locations that a namespace's archive has had, in a system stream, from which a restore recovers one that its
 * backup lacks. A location is appended before it is stored in the metadata, and again afterwards. The key of a record
 * tells the two apart.
 */
public final class LocationLog {
    public static final String STREAM = ".archive";

    private static final byte[] INTENDED = "intended".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] CONFIRMED = "confirmed".getBytes(StandardCharsets.US_ASCII);

    private LocationLog() {}

    /** Opens the log, and fences the writer of an interrupted or concurrent change. */
    static CompletableFuture<StreamWriter> openWriter(Namespace namespace) {
        return namespace
                .defaults()
                .thenCompose(defaults -> namespace
                        .systemStreams()
                        .openOrCreate(
                                STREAM,
                                StreamConfig.DEFAULT
                                        .withReplication(defaults.replication())
                                        .withCodec(Codec.NONE)))
                .thenCompose(stream -> stream.openWriter(WriterOptions.takingOver()));
    }

    static LogRecord intended(ArchiveLocation location) {
        return record(INTENDED, location);
    }

    static LogRecord confirmed(ArchiveLocation location) {
        return record(CONFIRMED, location);
    }

    private static LogRecord record(byte[] key, ArchiveLocation location) {
        return LogRecord.of(location.toByteArray()).withKey(key);
    }

    /**
     * Returns the locations that may have been in use last. There are several if a change was interrupted, and none
     * without an archive.
     *
     * @param stored the location in the restored metadata, or the default instance
     * @param records the readable records, in order
     */
    public static List<ArchiveLocation> candidates(ArchiveLocation stored, List<LogRecord> records) {
        Map<String, ArchiveLocation> byUri = new LinkedHashMap<>();
        // Until the stored location has appeared, the records are older than the metadata.
        boolean newer = stored.getUri().isEmpty();
        if (!newer) {
            byUri.put(stored.getUri(), stored);
        }
        for (LogRecord record : records) {
            ArchiveLocation location = parse(record);
            boolean same = location.getUri().equals(stored.getUri())
                    && location.getGeneration().equals(stored.getGeneration());
            if (newer) {
                if (Arrays.equals(record.key(), CONFIRMED)) {
                    byUri.clear();
                }
                byUri.put(location.getUri(), same ? stored : location);
            }
            newer |= same;
        }
        return List.copyOf(byUri.values());
    }

    private static ArchiveLocation parse(LogRecord record) {
        try {
            return ArchiveLocation.parseFrom(Objects.requireNonNull(record.value()));
        } catch (InvalidProtocolBufferException malformed) {
            throw new StreamException.Corrupt("cannot parse a record of the system stream " + STREAM, malformed);
        }
    }
}
