package io.daybook.sim.cluster;

import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** The expected mapping from names to streams, according to the acknowledged commands of the {@link Operator}. */
final class Catalog {
    static final List<String> NAMES = List.of("a", "b", "c");

    private final SortedMap<String, TrackedStream> streams = new TreeMap<>();
    private final SortedMap<String, Long> versions = new TreeMap<>();
    private final SortedMap<String, Set<Long>> holders = new TreeMap<>();
    private final Set<String> changing = new TreeSet<>();

    @Nullable
    TrackedStream find(String name) {
        return streams.get(name);
    }

    /** Returns a copy of the current mapping. */
    SortedMap<String, TrackedStream> streams() {
        return new TreeMap<>(streams);
    }

    /** Records that a command is in flight that may change which stream {@code name} refers to. */
    void beginChange(String name) {
        changing.add(name);
        versions.merge(name, 1L, Long::sum);
    }

    /**
     * Records the outcome of the command: {@code name} now refers to {@code stream}, or to no stream if that is null.
     */
    void endChange(String name, @Nullable TrackedStream stream) {
        changing.remove(name);
        streams.compute(name, (key, previous) -> stream);
        if (stream != null) {
            holders.computeIfAbsent(name, key -> new TreeSet<>())
                    .add(stream.handle().id().value());
        }
    }

    /** Returns whether more than one stream has had {@code name}. */
    boolean wasReused(String name) {
        return holders.getOrDefault(name, Set.of()).size() > 1;
    }

    /** Returns a condition that holds as long as no command has been in flight for {@code name} since this call. */
    BooleanSupplier unchanged(String name) {
        boolean certain = !changing.contains(name);
        long version = versions.getOrDefault(name, 0L);
        return () -> certain && versions.getOrDefault(name, 0L) == version;
    }
}
