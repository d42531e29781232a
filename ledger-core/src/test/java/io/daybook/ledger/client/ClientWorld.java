package io.daybook.ledger.client;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.HostPort;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntries;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.MetadataUri;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.RecoveryLimits;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** A simulated cluster with registered fake bookies b1, b2 and so on, and a factory for its clients. */
public final class ClientWorld {
    public static final MetadataUri URI = MetadataUri.parse("zk+hierarchical://meta:2181/ledgers");

    public final SimWorld world;
    public final FakeBookies bookies = new FakeBookies();
    private final Map<BookieId, SimNode> nodes = new LinkedHashMap<>();

    public ClientWorld(long seed, int bookieCount) {
        world = new SimWorld(seed);
        initialise();
        for (int i = 1; i <= bookieCount; i++) {
            register("b" + i);
        }
    }

    void initialise() {
        SimNode admin = world.node("admin");
        world.await(ClusterLayout.init(admin.metaStore(), URI, admin.entropy(), admin.loop("main")));
    }

    public void register(String name) {
        register(name, "durable-fence");
    }

    public void register(String name, String features) {
        register(name, Map.of(BookieServiceInfo.FEATURES, features));
    }

    /** Registers a bookie that advertises {@code properties}, or updates its registration. */
    public void register(String name, Map<String, String> properties) {
        BookieId id = new BookieId(name);
        SimNode node = world.node(name);
        var layout = world.await(ClusterLayout.open(node.metaStore(), URI, node.loop("main")));
        var registry = new BookieRegistry(node.metaStore(), layout);
        var info = BookieServiceInfo.of(new HostPort(name, 3181), new java.util.TreeMap<>(properties));
        world.await(registry.register(id, info, false, node.loop("main")));
        nodes.put(id, node);
    }

    /** Kills a bookie. Requests to it fail, and its registration disappears when its session expires. */
    public void kill(String name) {
        bookies.fake(name).down = true;
        nodes.get(new BookieId(name)).kill();
    }

    /** Restarts a killed bookie with its data intact. */
    public void restart(String name) {
        nodes.get(new BookieId(name)).restart();
        bookies.fake(name).down = false;
        register(name);
    }

    public LedgerClient client(String name) {
        return client(name, ClientConfig.DEFAULT);
    }

    public LedgerClient client(String name, ClientConfig config) {
        SimNode node = world.node(name);
        return client(config, node, node.loops("db", 2), loop -> loop);
    }

    /**
     * Opens a client.
     *
     * @param answering maps each client loop to the loop on which its responses are delivered
     */
    public LedgerClient client(ClientConfig config, SimNode node, Loops loops, UnaryOperator<Loop> answering) {
        return world.await(LedgerClientFactory.open(
                config,
                URI,
                node.metaStore(),
                loops,
                node.entropy(),
                RecoveryLimits.DEFAULT,
                new Metrics(),
                (registry, loop) -> new ClientLoop.Connections(bookies.of(answering.apply(loop)), () -> {}),
                () -> {}));
    }

    /** Returns the number of metadata reads that {@code client} has made. */
    public static long metadataReads(LedgerClient client) {
        return client.metrics().read().stream()
                .filter(each -> each.name().equals("daybook.metadata.seconds")
                        && each.tags().equals(List.of("kind", "read")))
                .mapToLong(each ->
                        ((Metrics.Reading.Durations) each).distribution().count())
                .sum();
    }

    public static ByteBuf payload(String text) {
        return PooledByteBufAllocator.DEFAULT.buffer().writeBytes(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Appends {@code entries} more entries, named "entry N" after their ids, and waits for them. */
    public void fill(LedgerWriter writer, int entries) {
        List<CompletableFuture<Long>> appends = new ArrayList<>();
        for (int i = 0; i < entries; i++) {
            appends.add(writer.append(payload("entry " + (writer.lastAddPushed() + 1))));
        }
        appends.forEach(world::await);
    }

    /** Returns the payloads as text, and closes the entries. */
    public static List<String> texts(LedgerEntries entries) {
        List<String> texts = new ArrayList<>();
        for (LedgerEntry entry : entries) {
            texts.add(new String(entry.bytes(), StandardCharsets.UTF_8));
        }
        entries.close();
        return texts;
    }
}
