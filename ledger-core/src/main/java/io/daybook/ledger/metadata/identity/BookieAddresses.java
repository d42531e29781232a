package io.daybook.ledger.metadata.identity;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.ConditionalWrites;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the last address of each bookie, which stays known while the bookie is down. Operators use it to find the
 * machine of a bookie, and a machine with empty disks uses it to find its former bookie id. If no address is stored, as
 * for a BookKeeper bookie, the bookie id is parsed as an address. The format is described in
 * docs/internals/formats/metadata.md, section 2.
 *
 * <p>Thread safety: may be called from any thread. Promises complete on the given loop, and fail with
 * {@link io.daybook.base.seam.MetaException}.
 */
public final class BookieAddresses {
    private static final String HEADER = "1\n";

    private final MetaStore store;
    private final ConditionalWrites writes;
    private final BookieRegistry registry;
    private final String directory;

    public BookieAddresses(MetaStore store, ClusterLayout layout) {
        this.store = store;
        this.writes = new ConditionalWrites(store);
        this.registry = new BookieRegistry(store, layout);
        this.directory = layout.ownRoot() + "/addresses";
    }

    /** Stores {@code address} as the current address of {@code bookie}. Writes nothing if it is unchanged. */
    public Promise<Void> publish(BookieId bookie, HostPort address, Loop loop) {
        byte[] data = (HEADER + address).getBytes(StandardCharsets.UTF_8);
        return writes.update(
                path(bookie), node -> node != null && Arrays.equals(node.data(), data) ? null : data, loop);
    }

    /**
     * Returns the last address of every bookie that has a cookie, up or down. Bookies without an address are omitted.
     */
    public Promise<SortedMap<BookieId, HostPort>> all(Loop loop) {
        SortedMap<BookieId, HostPort> found = new TreeMap<>();
        return registry.all(loop)
                .thenCompose(known -> Async.forEach(loop, known, 1, bookie -> read(bookie, found, loop)))
                .thenApply(done -> Collections.unmodifiableSortedMap(found));
    }

    /**
     * Returns the bookies whose last address is {@code address}, ordered by id. There is more than one only if a bookie
     * has replaced another one that was not decommissioned.
     */
    public Promise<List<BookieId>> at(HostPort address, Loop loop) {
        return all(loop)
                .thenApply(known -> known.entrySet().stream()
                        .filter(each -> each.getValue().equals(address))
                        .map(SortedMap.Entry::getKey)
                        .toList());
    }

    private Promise<Void> read(BookieId bookie, SortedMap<BookieId, HostPort> into, Loop loop) {
        return store.get(path(bookie), loop).thenAccept(node -> {
            HostPort address = parse(
                    node == null
                            ? bookie.value()
                            : new String(node.data(), StandardCharsets.UTF_8).replaceFirst(HEADER, ""));
            if (address != null) {
                into.put(bookie, address);
            }
        });
    }

    private static @Nullable HostPort parse(String text) {
        try {
            return HostPort.parse(text);
        } catch (IllegalArgumentException notAnAddress) {
            return null;
        }
    }

    private String path(BookieId bookie) {
        return directory + "/" + bookie;
    }
}
