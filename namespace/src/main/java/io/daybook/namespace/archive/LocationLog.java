package io.daybook.namespace.archive;

import com.google.protobuf.InvalidProtocolBufferException;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.metadata.NamespaceFeatures;
import io.daybook.stream.Codec;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import io.daybook.stream.metadata.proto.NamespacePolicy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * The locations that a namespace's archive has had, in a system stream, from which a restore recovers one that its
 * backup lacks. A location is appended before it is stored in the metadata, and again afterwards. The key of a record
 * tells the two apart.
 *
 * <p>If the bookies accept no appends, the location changes nevertheless. The namespace's policy then lists it as
 * <em>unlogged</em>, until the janitor has appended it.
 */
public final class LocationLog {
    public static final String STREAM = ".archive";

    private static final byte[] INTENDED = "intended".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] CONFIRMED = "confirmed".getBytes(StandardCharsets.US_ASCII);

    /** The warning for an archive that has unlogged locations. */
    public static final String UNLOGGED =
            "the archive's location is not stored on the bookies yet, so a restore of an earlier backup may not find it; run 'daybook cluster backup FILE' now; the janitor stores the location once the bookies accept appends";

    /** Writers wait much longer for bookies, but full ones may never accept appends without the archive. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private LocationLog() {}

    /**
     * Appends the unlogged locations of a namespace, if there are any, and confirms the current one. Fails with
     * Unavailable if the bookies accept no appends.
     */
    public static Promise<Void> catchUp(NamespaceFeatures features, Namespace namespace, Loop loop) {
        return features.currentPolicy()
                .thenCompose(seen -> seen.getUnloggedLocationsCount() == 0
                        ? loop.completed(null)
                        // Read the policy again: the log must not confirm a location that a fenced command has
                        // replaced.
                        : write(
                                namespace,
                                loop,
                                log -> features.currentPolicy()
                                        .thenCompose(policy -> Async.forEach(
                                                        loop,
                                                        policy.getUnloggedLocationsList(),
                                                        1,
                                                        each -> append(log, intended(each), loop))
                                                .thenCompose(done -> append(log, confirmed(policy.getArchive()), loop))
                                                .thenCompose(done -> markLogged(features, policy)))));
    }

    private static Promise<Void> markLogged(NamespaceFeatures features, NamespacePolicy logged) {
        return features.changePolicy(policy -> {
                    if (policy.getArchive().equals(logged.getArchive())
                            && policy.getUnloggedLocationsList().equals(logged.getUnloggedLocationsList())) {
                        policy.clearUnloggedLocations();
                    }
                })
                .thenRun(() -> {});
    }

    /** Appends locations that are about to be used, or may be in use. Fails as {@link #catchUp} does. */
    static Promise<Void> announce(List<ArchiveLocation> locations, Namespace namespace, Loop loop) {
        return write(
                namespace, loop, log -> Async.forEach(loop, locations, 1, each -> append(log, intended(each), loop)));
    }

    private static Promise<Void> append(StreamWriter log, LogRecord record, Loop loop) {
        return Async.withTimeout(loop, TIMEOUT, "the append to " + STREAM, log.append(record))
                .thenRun(() -> {});
    }

    private static Promise<Void> write(Namespace namespace, Loop loop, Function<StreamWriter, Promise<Void>> appends) {
        CompletableFuture<StreamWriter> opening = openWriter(namespace);
        Promise<StreamWriter> opened = Async.withTimeout(loop, TIMEOUT, "opening " + STREAM, opening.copy());
        return opened.thenCompose(log -> appends.apply(log).thenCompose(done -> log.close()))
                .whenComplete((done, failure) -> {
                    if (failure != null) {
                        opening.thenAccept(StreamWriter::abort);
                    }
                })
                .thenRun(() -> {})
                .recover(TimeoutException.class, timeout -> {
                    throw new StreamException.Unavailable(
                            StreamException.Outcome.UNKNOWN, timeout.getMessage() + "; check the bookies", timeout);
                });
    }

    /** Opens the log, and fences the writer of an interrupted or concurrent change. */
    private static CompletableFuture<StreamWriter> openWriter(Namespace namespace) {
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
