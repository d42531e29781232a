package io.daybook.sim;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.objects.ObjectArguments;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.seam.ObjectStoreException.Kind;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An object store that all simulated processes share. Every location opens the same objects.
 *
 * <p>A request travels to the store, is applied under the faults of that moment, and its response travels back. It is
 * applied even if its process has died. The store has its own random generator, and schedules nothing until it gets a
 * request.
 */
public final class SimObjectStore implements ObjectStore.Opener {
    /** The rate, per million, of a fault that affects every request. */
    public static final int ALWAYS = 1_000_000;

    // Small pages make callers continue their listings.
    private static final int PAGE_ITEMS = 5;
    private static final long TRAVEL_NANOS_MAX = 1_000_000;

    private final SimWorld world;
    private final SimRandom random;
    private final NavigableMap<String, Stored> objects = new TreeMap<>();
    private final NavigableMap<String, Stored> otherObjects = new TreeMap<>();
    private final Map<Operation, Long> requests = new EnumMap<>(Operation.class);
    private final Set<String> lateKeys = new TreeSet<>();

    private Duration delay = Duration.ZERO;
    private boolean unavailable;
    private boolean denied;
    private boolean full;
    private boolean wrong;
    private int lostResponses;
    private int latePuts;
    private Duration lateness = Duration.ZERO;
    private int damagedPuts;
    private boolean hadDamagedPuts;
    private int damagedGets;
    private Consumer<String> onChange = key -> {};

    /** The kinds of requests. */
    public enum Operation {
        PUT,
        GET,
        LIST,
        DELETE
    }

    public SimObjectStore(SimWorld world) {
        this.world = world;
        this.random = world.random("objects");
    }

    @Override
    public ObjectStore open(String location, @Nullable Path credentials) {
        return new Client();
    }

    // ---- faults

    /** Adds a delay to each new request. */
    public void delay(Duration delay) {
        this.delay = delay;
    }

    /** Fails all requests with UNAVAILABLE. */
    public void unavailable(boolean unavailable) {
        this.unavailable = unavailable;
    }

    /** Fails all requests with DENIED. */
    public void denied(boolean denied) {
        this.denied = denied;
    }

    /** Fails puts with UNAVAILABLE. */
    public void full(boolean full) {
        this.full = full;
    }

    /** Directs requests to another store, which is initially empty. */
    public void wrong(boolean wrong) {
        this.wrong = wrong;
    }

    /** Sets how many requests per million are applied, but fail with UNAVAILABLE. */
    public void lostResponses(int lostResponses) {
        this.lostResponses = lostResponses;
    }

    /** Sets how many puts per million succeed, but store one wrong byte. */
    public void damagedPuts(int damagedPuts) {
        this.damagedPuts = damagedPuts;
    }

    /** Sets how many gets per million return one wrong byte. */
    public void damagedGets(int damagedGets) {
        this.damagedGets = damagedGets;
    }

    /** Sets how many puts per million fail with UNAVAILABLE, and are applied after {@code lateness}. */
    public void latePuts(int rate, Duration lateness) {
        this.latePuts = rate;
        this.lateness = lateness;
    }

    /** Returns whether a put of a key with this prefix was applied after it had failed. */
    public boolean hadLatePut(String prefix) {
        return lateKeys.stream().anyMatch(key -> key.startsWith(prefix));
    }

    /** Returns whether any put has been exposed to {@link #damagedPuts}. */
    public boolean hadDamagedPuts() {
        return hadDamagedPuts;
    }

    /** Turns all faults off. Damaged objects stay damaged, and late puts still arrive. */
    public void heal() {
        delay = Duration.ZERO;
        unavailable = false;
        denied = false;
        full = false;
        wrong = false;
        lostResponses = 0;
        latePuts = 0;
        damagedPuts = 0;
        damagedGets = 0;
    }

    // ---- direct access, which no fault affects

    /** Returns the keys that start with {@code prefix}, in order. */
    public List<String> keys(String prefix) {
        return objects.tailMap(prefix).keySet().stream()
                .takeWhile(key -> key.startsWith(prefix))
                .toList();
    }

    public boolean contains(String key) {
        return objects.containsKey(key);
    }

    /** Returns a copy of an object that exists. */
    public byte[] read(String key) {
        return existing(key).bytes.clone();
    }

    /** Creates or replaces an object, with a modification time of 0. */
    public void write(String key, byte[] bytes) {
        objects.put(key, new Stored(bytes.clone(), 0));
    }

    /** Removes an object, and returns whether it existed. */
    public boolean remove(String key) {
        return objects.remove(key) != null;
    }

    /** Inverts one byte of an object that exists. */
    public void damage(String key, int position) {
        existing(key).bytes[position] ^= (byte) 0xff;
    }

    /** Returns the number of requests of one kind that were sent, including failed ones. */
    public long requests(Operation operation) {
        return requests.getOrDefault(operation, 0L);
    }

    /** Returns the number of all requests that were sent. */
    public long requests() {
        return requests.values().stream().mapToLong(Long::longValue).sum();
    }

    /** Sets the listener that gets the key of each object which a request has just stored or deleted. */
    public void onChange(Consumer<String> listener) {
        onChange = listener;
    }

    /** Returns a store without faults in another world, which has the current objects. */
    public SimObjectStore copyTo(SimWorld other) {
        SimObjectStore copy = new SimObjectStore(other);
        objects.forEach(
                (key, object) -> copy.objects.put(key, new Stored(object.bytes.clone(), object.modifiedMillis)));
        return copy;
    }

    private void store(Map<String, Stored> target, String key, Stored object) {
        target.put(key, object);
        if (target == objects) {
            onChange.accept(key);
        }
    }

    private Stored existing(String key) {
        return Objects.requireNonNull(objects.get(key), () -> "there is no object " + key);
    }

    private NavigableMap<String, Stored> target() {
        return wrong ? otherObjects : objects;
    }

    private byte[] damageAtRate(byte[] bytes, int rate) {
        if (bytes.length > 0 && random.chance(rate)) {
            int position = random.below(bytes.length);
            if (world.happens("object-damage")) {
                bytes[position] ^= (byte) 0xff;
            }
        }
        return bytes;
    }

    private static ObjectStoreException failure(Kind kind, String key, String reason) {
        return new ObjectStoreException(
                kind, "cannot access '%s' in the simulated store: %s".formatted(key, reason), null);
    }

    private static void deliver(Loop loop, Runnable response) {
        try {
            loop.execute(response);
        } catch (RejectedExecutionException dead) {
            // Completing the promise here would run code of a process that has died.
        }
    }

    private record Stored(byte[] bytes, long modifiedMillis) {}

    private final class Client implements ObjectStore {
        private final Map<Promise<?>, String> pending = new LinkedHashMap<>();
        private boolean closed;

        @Override
        public Promise<Void> put(String key, List<byte[]> parts, Loop loop) {
            ObjectArguments.checkKey(key);
            return send(Operation.PUT, key, loop, () -> {
                if (full) {
                    throw failure(Kind.UNAVAILABLE, key, "the store is full");
                }
                ByteBuffer joined = ByteBuffer.allocate(
                        parts.stream().mapToInt(part -> part.length).sum());
                parts.forEach(joined::put);
                hadDamagedPuts |= damagedPuts > 0;
                Stored object = new Stored(
                        damageAtRate(joined.array(), damagedPuts), loop.clock().millis());
                Map<String, Stored> target = target();
                if (random.chance(latePuts) && world.happens("object-late-put")) {
                    world.later(lateness.toNanos(), () -> {
                        lateKeys.add(key);
                        store(target, key, object);
                    });
                    throw failure(Kind.UNAVAILABLE, key, "the request timed out");
                }
                store(target, key, object);
                return null;
            });
        }

        @Override
        public Promise<byte[]> get(String key, long position, int lengthMax, Loop loop) {
            ObjectArguments.checkRange(key, position, lengthMax);
            return send(Operation.GET, key, loop, () -> {
                Stored object = target().get(key);
                if (object == null) {
                    throw failure(Kind.ABSENT, key, "the object does not exist");
                }
                int from = (int) Math.min(position, object.bytes.length);
                int length = Math.min(lengthMax, object.bytes.length - from);
                return damageAtRate(Arrays.copyOfRange(object.bytes, from, from + length), damagedGets);
            });
        }

        @Override
        public Promise<Page> list(String prefix, @Nullable String token, Loop loop) {
            ObjectArguments.checkPrefix(prefix);
            return send(Operation.LIST, prefix, loop, () -> page(objectsBelow(prefix, token)));
        }

        @Override
        public Promise<Page> listDirectories(String prefix, @Nullable String token, Loop loop) {
            ObjectArguments.checkPrefix(prefix);
            return send(
                    Operation.LIST,
                    prefix,
                    loop,
                    () -> page(objectsBelow(prefix, token)
                            .map(item -> item.key().substring(0, item.key().indexOf('/', prefix.length()) + 1))
                            .filter(directory -> !directory.isEmpty() && !directory.equals(token))
                            .distinct()
                            .map(directory -> new Item(directory, 0, 0))));
        }

        private Stream<Item> objectsBelow(String prefix, @Nullable String token) {
            return target().tailMap(token == null ? prefix : token, false).entrySet().stream()
                    .takeWhile(entry -> entry.getKey().startsWith(prefix))
                    .map(entry ->
                            new Item(entry.getKey(), entry.getValue().bytes.length, entry.getValue().modifiedMillis));
        }

        private static Page page(Stream<Item> remaining) {
            List<Item> items = remaining.limit(PAGE_ITEMS).toList();
            return new Page(
                    items,
                    items.size() < PAGE_ITEMS ? null : items.get(PAGE_ITEMS - 1).key());
        }

        @Override
        public Promise<Void> delete(String key, Loop loop) {
            ObjectArguments.checkKey(key);
            return send(Operation.DELETE, key, loop, () -> {
                if (target().remove(key) != null && !wrong) {
                    onChange.accept(key);
                }
                return null;
            });
        }

        @Override
        public void close() {
            closed = true;
            pending.forEach((promise, key) -> fail(promise, failure(Kind.UNAVAILABLE, key, "the client is closed")));
            pending.clear();
        }

        private <T> Promise<T> send(Operation operation, String key, Loop loop, Supplier<@Nullable T> effect) {
            if (closed) {
                return loop.failed(failure(Kind.UNAVAILABLE, key, "the client is closed"));
            }
            requests.merge(operation, 1L, Long::sum);
            Promise<T> promise = loop.promise();
            pending.put(promise, key);
            world.after(delay.toNanos() + random.between(1, TRAVEL_NANOS_MAX), false, () -> {
                world.note("objects", operation.name(), key.hashCode(), 0);
                Runnable response = apply(key, effect, promise);
                world.after(random.between(1, TRAVEL_NANOS_MAX), false, () -> {
                    if (pending.remove(promise) != null) {
                        response.run();
                    }
                });
            });
            return promise;
        }

        /** Returns the step that delivers the response. A process that has died receives none. */
        private <T> Runnable apply(String key, Supplier<@Nullable T> effect, Promise<T> promise) {
            try {
                if (unavailable) {
                    throw failure(Kind.UNAVAILABLE, key, "the store is unavailable");
                }
                if (denied) {
                    throw failure(Kind.DENIED, key, "access is denied");
                }
                T value = effect.get();
                if (random.chance(lostResponses) && world.happens("object-lost-response")) {
                    throw failure(Kind.UNAVAILABLE, key, "the connection was reset");
                }
                return () -> deliver(promise.loop(), () -> promise.complete(value));
            } catch (ObjectStoreException failure) {
                return () -> fail(promise, failure);
            }
        }

        private void fail(Promise<?> promise, ObjectStoreException failure) {
            deliver(promise.loop(), () -> promise.completeExceptionally(failure));
        }
    }
}
