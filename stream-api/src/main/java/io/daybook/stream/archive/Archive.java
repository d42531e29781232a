package io.daybook.stream.archive;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.SharedRequest;
import io.daybook.base.metrics.Counter;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.seam.ObjectStoreException.Kind;
import io.daybook.base.time.Deadline;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.proto.ArchiveIndex;
import io.daybook.stream.metadata.proto.ArchiveLocation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One process's access to the archive of a namespace. It opens the store at the first request.
 *
 * <p>A read fails with DataLost or Corrupt only if the right store has twice reported the object as absent, or returned
 * it damaged. All other failures of the store are an {@link ObjectStoreException}, and say nothing about the data.
 *
 * <p>Thread safety: confined to {@link #loop}, except {@link #close} and {@link #hasFailedRecently}.
 */
public final class Archive implements AutoCloseable {
    private static final int MESSAGE_BYTES_MAX = 256 << 20;
    private static final long VERIFIED_RANGE_BYTES = 4 << 20;
    private static final Duration FAILURE_MEMORY = Duration.ofMinutes(1);
    private static final Logger LOG = LoggerFactory.getLogger(Archive.class);

    private final ArchiveConfig config;
    private final SharedRequest<ArchiveLocation> locations;
    private final Loop loop;
    private final BlockCache cache;
    private final Counter succeeded;
    private final Map<Kind, Counter> failed = new EnumMap<>(Kind.class);
    private @Nullable ArchiveLocation location;
    private volatile @Nullable ObjectStore store;
    private volatile @Nullable Deadline failing;
    private volatile boolean closed;

    /** @param lookup reads the current location, which is the default instance if the namespace has no archive */
    public Archive(ArchiveConfig config, Supplier<Promise<ArchiveLocation>> lookup, Metrics metrics, Loop loop) {
        this.config = config;
        this.locations = new SharedRequest<>(() -> lookup.get().thenApply(this::moveTo), loop);
        this.loop = loop;
        this.cache = new BlockCache(config.memoryBytes(), this::readIndex, this::readRange, metrics, loop);
        this.succeeded = metrics.counter("daybook.archive.requests", "outcome", "ok");
        for (Kind kind : Kind.values()) {
            failed.put(
                    kind,
                    metrics.counter(
                            "daybook.archive.requests", "outcome", kind.name().toLowerCase(Locale.ROOT)));
        }
    }

    /** Returns the archive at a fixed location. */
    public static Archive at(ArchiveLocation location, ArchiveConfig config, Loop loop) {
        return new Archive(config, () -> loop.completed(location), new Metrics(), loop);
    }

    public Loop loop() {
        return loop;
    }

    public BlockCache cache() {
        return cache;
    }

    /** Returns whether the store has just been unusable, so that work which can wait should not try it. */
    public boolean hasFailedRecently() {
        Deadline until = failing;
        return until != null && !until.expired(loop.clock());
    }

    /**
     * Looks the location up in the background unless it is known, so that later reads do not need the metadata store.
     */
    public void prepare() {
        if (location == null) {
            refreshLocation();
        }
    }

    private void refreshLocation() {
        if (!locations.isRunning()) {
            locations
                    .next()
                    .onComplete(
                            found -> {}, failure -> LOG.debug("cannot look up the archive: {}", failure.getMessage()));
        }
    }

    private ArchiveLocation moveTo(ArchiveLocation next) {
        if (next.getUri().isEmpty()) {
            throw new ObjectStoreException(
                    Kind.UNAVAILABLE, "the namespace has no archive; run 'daybook archive init LOCATION'", null);
        }
        if (location != null && !location.getUri().equals(next.getUri())) {
            closeStore();
        }
        location = next;
        return next;
    }

    // ---- identity

    /** Returns the name of this cluster's generation. A request must have succeeded before. */
    public String generation() {
        return Objects.requireNonNull(location).getGeneration();
    }

    /** Returns whether the next request would use {@code expected}. */
    public boolean isAt(ArchiveLocation expected) {
        return location != null && location.equals(expected);
    }

    /** Returns the names of the generations, the newest one last. */
    public Promise<List<String>> generations() {
        return list(ArchiveFormat.GENERATIONS)
                .thenApply(items -> items.stream()
                        .map(item -> item.key().substring(ArchiveFormat.GENERATIONS.length()))
                        .filter(name -> ArchiveFormat.generationNumber(name) >= 0)
                        .sorted(Comparator.comparingLong(ArchiveFormat::generationNumber)
                                .thenComparing(Comparator.naturalOrder()))
                        .toList());
    }

    /**
     * Fails unless the store at the current location is this namespace's archive. The name of a generation is random,
     * and so identifies its archive.
     */
    public Promise<ArchiveLocation> checkIdentity() {
        return check(false);
    }

    /** Fails unless this cluster may change the archive. */
    public Promise<ArchiveLocation> checkOwnership() {
        return check(true);
    }

    private Promise<ArchiveLocation> check(boolean toChange) {
        return currentLocation()
                .thenCompose(current -> current.getGeneration().isEmpty() && !toChange
                        ? checkHasStreams(current)
                        : checkGeneration(current, toChange));
    }

    /** Without a generation, only the objects of streams distinguish an archive from an empty mount point. */
    private Promise<ArchiveLocation> checkHasStreams(ArchiveLocation current) {
        return hasStreams().thenApply(found -> {
            if (!found) {
                throw noteFailure(new ObjectStoreException(
                        Kind.UNAVAILABLE,
                        "%s has no streams any more; check the endpoint or the mount".formatted(current.getUri()),
                        null));
            }
            return current;
        });
    }

    /** Returns whether the store has the directory of any stream. */
    public Promise<Boolean> hasStreams() {
        return request(open -> open.listDirectories(ArchiveFormat.STREAMS, null, loop))
                .thenApply(page -> !page.items().isEmpty());
    }

    private Promise<ArchiveLocation> checkGeneration(ArchiveLocation current, boolean toChange) {
        return generations().thenApply(names -> {
            String own = current.getGeneration();
            if (!names.contains(own)) {
                throw noteFailure(new ObjectStoreException(
                        Kind.UNAVAILABLE,
                        "%s is not this namespace's archive, because it lacks %s%s; check the endpoint or the mount, or if only that object was deleted, run 'daybook archive init LOCATION' to write it again"
                                .formatted(current.getUri(), ArchiveFormat.GENERATIONS, own),
                        null));
            }
            boolean superseded = ArchiveFormat.isSuperseded(own, names);
            if (toChange && (superseded || current.getReadOnly())) {
                throw new ObjectStoreException(
                        Kind.DENIED,
                        "the archive %s is read-only, because %s; if no other cluster uses it any more, run 'daybook archive init LOCATION --take-over' with its location"
                                .formatted(
                                        current.getUri(),
                                        superseded
                                                ? "another cluster has taken it over"
                                                : "this cluster was restored from the backup of another"),
                        null);
            }
            return current;
        });
    }

    private Promise<ArchiveLocation> currentLocation() {
        return locations.next().recover(MetaException.class, failure -> {
            throw new ObjectStoreException(
                    Kind.UNAVAILABLE, "cannot look up the archive: " + failure.getMessage(), failure);
        });
    }

    // ---- objects

    public Promise<Void> put(String key, List<byte[]> parts) {
        return request(open -> open.put(key, parts, loop));
    }

    /** Writes a message, and reads it back. */
    public Promise<Void> write(String key, MessageLite message) {
        byte[] object = ArchiveFormat.encode(message);
        return put(key, List.of(object))
                .thenCompose(done -> read(key, 0, MESSAGE_BYTES_MAX, stored -> {
                    if (!Arrays.equals(stored, object)) {
                        throw ArchiveFormat.damaged(key, "it differs from what was written");
                    }
                    return stored;
                }))
                .thenRun(() -> {});
    }

    public <T> Promise<T> read(String key, Parser<T> parser) {
        return read(key, 0, MESSAGE_BYTES_MAX, object -> ArchiveFormat.decode(key, object, parser));
    }

    public Promise<Void> delete(String key) {
        return request(open -> open.delete(key, loop));
    }

    /** Lists all objects below a prefix. Only {@link #checkIdentity} shows whether the right store has responded. */
    public Promise<List<ObjectStore.Item>> list(String prefix) {
        List<ObjectStore.Item> items = new ArrayList<>();
        return forEachPage(prefix, page -> {
                    items.addAll(page);
                    return true;
                })
                .thenApply(done -> items);
    }

    /**
     * Lists the directories directly below a prefix, each with a final slash. The store is not identified, as in
     * {@link #list}.
     */
    public Promise<List<String>> directories(String prefix) {
        List<String> directories = new ArrayList<>();
        Promise<Void> done = loop.promise();
        nextPage(
                (open, token) -> open.listDirectories(prefix, token, loop),
                null,
                page -> {
                    page.forEach(item -> directories.add(item.key()));
                    return true;
                },
                done);
        return done.thenApply(listed -> directories);
    }

    /** Passes the pages of a listing to {@code proceed}, until that returns false. */
    public Promise<Void> forEachPage(String prefix, Predicate<List<ObjectStore.Item>> proceed) {
        Promise<Void> done = loop.promise();
        nextPage((open, token) -> open.list(prefix, token, loop), null, proceed, done);
        return done;
    }

    private void nextPage(
            BiFunction<ObjectStore, @Nullable String, Promise<ObjectStore.Page>> listing,
            @Nullable String token,
            Predicate<List<ObjectStore.Item>> proceed,
            Promise<Void> done) {
        request(open -> listing.apply(open, token))
                .thenAccept(page -> {
                    if (proceed.test(page.items()) && page.next() != null) {
                        nextPage(listing, page.next(), proceed, done);
                    } else {
                        done.complete(null);
                    }
                })
                .onComplete(continued -> {}, done::completeExceptionally);
    }

    // ---- copies

    /** Reads the index of a copy, bypassing the cache. */
    public Promise<ArchiveIndex> readIndex(StreamId stream, String copy) {
        String key = ArchiveFormat.copyPrefix(stream, copy) + ArchiveFormat.INDEX;
        return read(key, ArchiveIndex.parser()).thenApply(index -> {
            if (index.getStreamId() != stream.value() || !index.getCopy().equals(copy) || index.getBlocksCount() == 0) {
                throw ArchiveFormat.damaged(key, "it belongs to another copy");
            }
            return index;
        });
    }

    /**
     * Reads all blocks of a copy, bypassing the cache, and compares their checksums.
     *
     * @param pace is called with the size of each read, and completes when the next may start
     */
    public Promise<Void> verify(ArchiveIndex index, LongFunction<Promise<Void>> pace) {
        List<BlockRange> ranges = new ArrayList<>();
        for (int first = 0;
                first < index.getBlocksCount();
                first = ranges.getLast().end()) {
            ranges.add(BlockRange.from(index, first, VERIFIED_RANGE_BYTES, block -> true));
        }
        return Async.forEach(
                loop, ranges, 2, range -> readRange(range).thenCompose(content -> pace.apply(content.length)));
    }

    /**
     * Reads a whole copy as {@link #verify} does. Completes with false, and logs the reason, if an object is missing or
     * damaged.
     */
    public Promise<Boolean> isIntact(StreamId stream, String copy, LongFunction<Promise<Void>> pace) {
        return readIndex(stream, copy)
                .thenCompose(index -> verify(index, pace))
                .thenApply(verified -> true)
                .recover(StreamException.class, failure -> {
                    if (!isDamage(failure)) {
                        throw failure;
                    }
                    LOG.warn("{} stream={}", failure.getMessage(), stream);
                    return false;
                });
    }

    /**
     * Deletes a copy, if this cluster owns the archive. The index is deleted first, so that no copy seems complete when
     * it is not.
     */
    public Promise<Void> deleteCopy(StreamId stream, String copy, BooleanSupplier wanted) {
        String prefix = ArchiveFormat.copyPrefix(stream, copy);
        return list(prefix)
                .thenCompose(items ->
                        deleteAll(items.stream().map(ObjectStore.Item::key).toList(), wanted))
                // A wrong store lists nothing, and acknowledges every deletion.
                .thenCompose(done -> list(prefix))
                .thenCompose(rest -> checkIdentity().thenRun(() -> {
                    if (!rest.isEmpty() && wanted.getAsBoolean()) {
                        throw new ObjectStoreException(
                                Kind.UNAVAILABLE,
                                "the archive still has %s after its deletion; try again"
                                        .formatted(rest.get(0).key()),
                                null);
                    }
                }));
    }

    /**
     * Deletes objects, indexes first, if this cluster owns the archive. Stops early, without a failure, once
     * {@code wanted} is false.
     */
    public Promise<Void> deleteAll(List<String> keys, BooleanSupplier wanted) {
        List<String> ordered = keys.stream()
                .sorted(Comparator.comparing(key -> !key.endsWith("/" + ArchiveFormat.INDEX)))
                .toList();
        return checkOwnership().thenCompose(owned -> Async.forEachWhile(loop, ordered, 1, wanted, this::delete));
    }

    private Promise<byte[]> readRange(BlockRange range) {
        return read(range.key(), range.position(), range.length(), range::checked)
                .recover(StreamException.DataLost.class, lost -> {
                    throw range.missing(lost);
                });
    }

    // ---- requests

    /** Returns whether a read has failed because an object is permanently missing or damaged. */
    public static boolean isDamage(Throwable failure) {
        return failure instanceof StreamException.DataLost || failure instanceof StreamException.Corrupt;
    }

    /**
     * The second attempt lies between two checks of the identity, because a mount or an endpoint can be wrong for only
     * a moment.
     */
    private <T> Promise<T> read(String key, long position, int length, Function<byte[], T> decode) {
        Supplier<Promise<T>> attempt = () -> request(open -> open.get(key, position, length, loop))
                .recover(ObjectStoreException.class, failure -> {
                    throw failure.kind() == Kind.ABSENT
                            ? new StreamException.DataLost("object %s is missing from the archive".formatted(key))
                            : failure;
                })
                .thenApply(decode);
        return attempt.get()
                .recoverWith(
                        StreamException.class,
                        first -> checkIdentity()
                                .thenCompose(right -> attempt.get())
                                .recoverWith(
                                        StreamException.class,
                                        second -> checkIdentity().thenCompose(right -> loop.failed(second))));
    }

    private <T extends @Nullable Object> Promise<T> request(Function<ObjectStore, Promise<T>> send) {
        return (location == null ? currentLocation() : loop.<ArchiveLocation>completed(location))
                .thenCompose(known -> send.apply(openStore()))
                .thenApply(response -> {
                    succeeded.increment();
                    return response;
                })
                .recover(ObjectStoreException.class, failure -> {
                    throw noteFailure(failure);
                });
    }

    private ObjectStoreException noteFailure(ObjectStoreException failure) {
        Objects.requireNonNull(failed.get(failure.kind())).increment();
        if (failure.kind() != Kind.ABSENT && !closed) {
            if (!hasFailedRecently()) {
                LOG.warn("a request to the archive has failed: {}", failure.getMessage());
            }
            failing = Deadline.after(loop.clock(), FAILURE_MEMORY);
            // The archive may have moved.
            refreshLocation();
        }
        return failure;
    }

    private ObjectStore openStore() {
        if (store == null && !closed) {
            store = config.stores().open(Objects.requireNonNull(location).getUri(), config.credentials());
        }
        ObjectStore open = store;
        if (open == null || closed) {
            closeStore();
            throw new ObjectStoreException(Kind.UNAVAILABLE, "the connection to the archive is closed", null);
        }
        return open;
    }

    private void closeStore() {
        ObjectStore open = store;
        store = null;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public void close() {
        closed = true;
        closeStore();
    }
}
