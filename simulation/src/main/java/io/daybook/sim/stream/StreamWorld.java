package io.daybook.sim.stream;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Probe;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.namespace.Namespace;
import io.daybook.namespace.client.NamespaceConfig;
import io.daybook.namespace.client.Namespaces;
import io.daybook.namespace.metadata.NamespaceLayout;
import io.daybook.namespace.metadata.StreamNodes;
import io.daybook.namespace.retention.Janitor;
import io.daybook.namespace.retention.JanitorConfig;
import io.daybook.namespace.retention.RewriteLimits;
import io.daybook.sim.ObservedMetaStore;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamReader;
import io.daybook.stream.metadata.StreamMetadata;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** A simulated world with an in-memory ledger service, in which processes can open a namespace. */
final class StreamWorld {
    final SimWorld sim;
    final SimLedgers ledgers;
    NamespaceConfig config = NamespaceConfig.DEFAULT;
    RewriteLimits rewriteLimits = RewriteLimits.DEFAULT;
    // The number of linearizable metadata reads by all processes.
    int metadataReads;

    // The highest number of concurrent linearizable reads.
    int concurrentReadsMax;
    private int concurrentReads;
    // Reads fail for the paths that end with this suffix.
    String unreadable = "nothing";

    // The number of loops of each process that is started from now on.
    int loopCount = 2;

    StreamWorld(SimWorld sim) {
        this.sim = sim;
        this.ledgers = new SimLedgers(sim);
    }

    StreamWorld(long seed) {
        this(new SimWorld(seed));
    }

    /** Opens the namespace in the process {@code name}, and restarts its node first if it is down. */
    Namespace process(String name) {
        return process(name, () -> {});
    }

    /**
     * Opens the namespace in the process {@code name}, and restarts its node first if it is down. {@code afterWrite}
     * runs each time the process has sent a metadata write or a ledger write.
     */
    Namespace process(String name, Runnable afterWrite) {
        if (!sim.node(name).alive()) {
            sim.node(name).restart();
        }
        return sim.await(open(name, afterWrite));
    }

    /** Opens the namespace asynchronously on a node that is running. */
    CompletableFuture<Namespace> open(String name) {
        return open(name, () -> {});
    }

    CompletableFuture<Namespace> open(String name, Runnable afterWrite) {
        SimNode node = sim.node(name);
        Loops loops = loops(name);
        return Namespaces.open(
                config.withAddress(name),
                new ObservedMetaStore(node.metaStore()) {
                    @Override
                    public Promise<@Nullable Node> getLinearizable(String path, Loop loop) {
                        metadataReads++;
                        if (path.endsWith(unreadable)) {
                            return get(path, loop);
                        }
                        concurrentReadsMax = Math.max(concurrentReadsMax, ++concurrentReads);
                        Promise<@Nullable Node> read = super.getLinearizable(path, loop);
                        read.onComplete(found -> concurrentReads--, failure -> concurrentReads--);
                        return read;
                    }

                    @Override
                    public Promise<@Nullable Node> get(String path, Loop loop) {
                        return path.endsWith(unreadable)
                                ? loop.failed(new MetaException(MetaException.Kind.UNAVAILABLE, "unread"))
                                : super.get(path, loop);
                    }

                    @Override
                    protected void afterWrite() {
                        afterWrite.run();
                    }
                },
                ledgers.client(loops, afterWrite),
                loops,
                node.entropy(),
                node.clock(),
                Probe.NONE,
                sim.allocator());
    }

    /** Starts a janitor in its own process. */
    Janitor janitor() {
        return janitor(UnaryOperator.identity());
    }

    /** Starts a janitor whose metadata operations go through {@code intercept}. */
    Janitor janitor(UnaryOperator<MetaStore> intercept) {
        return janitor(JanitorConfig.of(config.writer()), intercept);
    }

    /** Starts a janitor with the given timing, whose metadata operations go through {@code intercept}. */
    Janitor janitor(JanitorConfig timing, UnaryOperator<MetaStore> intercept) {
        return janitorOn("janitor", timing, intercept);
    }

    /** Starts a janitor in the process {@code name}. */
    Janitor janitorOn(String name) {
        return janitorOn(name, JanitorConfig.of(config.writer()), UnaryOperator.identity());
    }

    private Janitor janitorOn(String name, JanitorConfig timing, UnaryOperator<MetaStore> intercept) {
        SimNode node = sim.node(name);
        Loops loops = node.loops("janitor", 1);
        MetaStore store = intercept.apply(node.metaStore());
        StreamNodes streams = new StreamNodes(store, layout(), config.recordSegmentsMax());
        Janitor janitor = new Janitor(
                store,
                layout(),
                streams,
                ledgers.client(loops),
                timing,
                config.archive(),
                name,
                node.entropy(),
                loops.of(0));
        janitor.start(rewriteLimits);
        return janitor;
    }

    <T> T await(CompletionStage<T> stage) {
        return sim.await(stage);
    }

    /** Reads all records from the head to the tail. */
    List<ReadRecord> readAll(Namespace namespace, String stream) {
        StreamReader reader = await(namespace.openReader(stream, StartPosition.head()));
        long tail = await(await(namespace.open(stream)).tail());
        List<ReadRecord> all = new ArrayList<>();
        while (reader.offset() < tail) {
            Records batch = await(reader.next(1_000, 1 << 20, Duration.ofMinutes(5)));
            if (batch.isEmpty()) {
                throw new AssertionError("SI35 is broken: nothing at offset %d of %d".formatted(reader.offset(), tail));
            }
            batch.forEach(all::add);
        }
        reader.close();
        return all;
    }

    /** Changes the metadata of {@code stream} directly, as an operator's tool would. */
    void rewrite(StreamId stream, UnaryOperator<StreamMetadata> change) {
        SimNode node = sim.node("operator");
        Loop loop = node.loop("tool");
        StreamNodes nodes = new StreamNodes(node.metaStore(), layout(), config.recordSegmentsMax());
        Versioned<StreamMetadata> current = await(nodes.readLinearizable(stream, loop));
        await(nodes.replace(change.apply(current.value()), current.version(), loop));
    }

    /** Returns the loops of the namespace in the process {@code name}. */
    Loops loops(String name) {
        return sim.node(name).loops("stream", loopCount);
    }

    NamespaceLayout layout() {
        return NamespaceLayout.of(config.streamRoot(), config.namespace());
    }
}
