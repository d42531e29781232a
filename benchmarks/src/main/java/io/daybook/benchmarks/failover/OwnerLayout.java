package io.daybook.benchmarks.failover;

import io.daybook.base.exec.Futures;
import io.daybook.base.seam.HostPort;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.SystemStreams;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamOwner;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the owners of the benchmark's streams from the metadata, and moves streams. For use by one thread. */
final class OwnerLayout {
    private final Daybook direct;
    private final Function<HostPort, StreamMover> movers;
    private final Map<String, StreamId> ids = new ConcurrentHashMap<>();
    private volatile String lastMoveFailure = "none";

    OwnerLayout(Daybook direct, Function<HostPort, StreamMover> movers) {
        this.direct = direct;
        this.movers = movers;
    }

    CompletableFuture<Void> add(String stream) {
        return direct.async().open(stream).thenAccept(opened -> ids.put(stream, opened.id()));
    }

    /** Returns the owner of each stream that has one, including the streams of Kafka's groups. */
    Map<String, StreamOwner> owners() {
        SystemStreams system = direct.async().systemStreams();
        system.list().join().forEach(stream -> ids.put(stream.name(), stream.id()));
        Map<String, CompletableFuture<SystemStreams.Claim>> reads = new HashMap<>();
        ids.forEach((name, id) -> reads.put(name, system.claim(id)));
        Map<String, StreamOwner> owners = new HashMap<>();
        reads.forEach(
                (name, read) -> Optional.ofNullable(read.join().owner()).ifPresent(owner -> owners.put(name, owner)));
        return owners;
    }

    /** Returns how many streams no longer belong to the process that owned them earlier. */
    long movedSince(Map<String, StreamOwner> earlier) {
        Map<String, StreamOwner> owners = owners();
        return earlier.entrySet().stream()
                .filter(each -> {
                    StreamOwner owner = owners.get(each.getKey());
                    return owner == null
                            || !owner.instanceId().equals(each.getValue().instanceId());
                })
                .count();
    }

    static boolean isAt(@Nullable StreamOwner owner, HostPort proxy) {
        return owner != null && owner.address().endsWith("//" + proxy);
    }

    /** Moves streams until each has the wanted owner, and returns whether they all had it already. */
    boolean arrange(Map<String, HostPort> wanted, LoadSession session) {
        if (moveMisplaced(wanted, session)) {
            return true;
        }
        session.await(
                () -> moveMisplaced(wanted, session),
                () -> "streams have not moved; the last failure: " + lastMoveFailure);
        return false;
    }

    /** Tries once to move each misplaced stream, and returns true if there was none. */
    private boolean moveMisplaced(Map<String, HostPort> wanted, LoadSession session) {
        Map<String, StreamOwner> owners = owners();
        Map<HostPort, List<String>> misplaced = new HashMap<>();
        wanted.forEach((stream, proxy) -> {
            if (!isAt(owners.get(stream), proxy)) {
                misplaced.computeIfAbsent(proxy, absent -> new ArrayList<>()).add(stream);
            }
        });
        misplaced.forEach((proxy, streams) -> move(proxy, streams, session));
        return misplaced.isEmpty();
    }

    private void move(HostPort proxy, List<String> streams, LoadSession session) {
        try (StreamMover mover = movers.apply(proxy)) {
            session.forEach(
                    streams,
                    stream -> mover.move(stream).thenApply(moved -> true).exceptionally(refused -> {
                        // A proxy refuses while the stream is changing hands, or while it cannot yet reach a restarted
                        // peer.
                        lastMoveFailure = String.valueOf(Futures.cause(refused));
                        return false;
                    }));
        }
    }
}
