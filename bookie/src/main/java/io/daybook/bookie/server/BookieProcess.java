package io.daybook.bookie.server;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import io.daybook.base.exec.FailureHandler;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.ThreadLoop;
import io.daybook.base.file.DirectoryLock;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Entropy;
import io.daybook.base.seam.Host;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.Clock;
import io.daybook.base.time.SystemClock;
import io.daybook.base.tls.TlsException;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.disk.FileDisk;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.repair.AutoRecovery;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.ClusterClock;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.SessionGauge;
import io.daybook.ledger.metadata.zookeeper.ZooKeeperMetaStore;
import io.daybook.ledger.transport.Buffers;
import io.daybook.ledger.transport.NettyLoops;
import io.daybook.ledger.transport.NettyTransport;
import io.netty.util.internal.PlatformDependent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link BookieServer} with real threads, sockets, disks and a ZooKeeper session, together with auto-recovery.
 * One JVM can run several of them.
 *
 * <p>Thread safety: all methods may be called from any thread. Futures complete on one of the bookie's threads, or on
 * the thread that shuts it down.
 *
 * @hidden
 */
@Internal
public final class BookieProcess {
    /** The exit status after a bug has terminated one of the bookie's loops. */
    public static final int EXIT_BROKEN = 21;

    private static final Clock CLOCK = SystemClock.INSTANCE;
    // The number of concurrent disk reads. More would help only a disk with a deep queue.
    static final int READERS = 2;

    private final NettyLoops serving;
    private final ThreadLoop control;
    private final List<ThreadLoop> journals = new ArrayList<>();
    private final List<ThreadLoop> files = new ArrayList<>();
    private final ThreadLoop flush;
    private final List<ThreadLoop> readers = new ArrayList<>();
    private final FileDescriptorBudget fileBudget;
    private final Metrics metrics = new Metrics();
    private final NettyTransport transport;
    private final UnaryOperator<BookieSeams> replaceSeams;

    // This field and the next two are confined to the control loop.
    private @Nullable MetaStore metaStore;
    private @Nullable AutoRecovery recovery;
    private @Nullable ClusterClock clusterClock;
    // Null until the bookie has started.
    private volatile @Nullable BookieServer server;
    private volatile boolean stopping;

    private BookieProcess(BookieConfig config, Host host, String name, UnaryOperator<BookieSeams> replaceSeams) {
        this.replaceSeams = replaceSeams;
        // If a loop dies, its ledgers have no owner. The bookie must then exit instead of staying registered (R96).
        FailureHandler failures = (loop, failure) -> {
            FailureHandler.logging().onFailure(loop, failure);
            host.exit(EXIT_BROKEN, "loop %s ended: %s".formatted(loop, failure));
        };
        serving = NettyLoops.start(name + "-loop", config.loops(), CLOCK, failures);
        control = ThreadLoop.start(name + "-control", CLOCK, failures);
        for (int i = 0; i < config.journal().each().size(); i++) {
            String number = i == 0 ? "" : "-" + i;
            journals.add(ThreadLoop.start(name + "-journal" + number, CLOCK, failures));
            files.add(ThreadLoop.start(name + "-files" + number, CLOCK, failures));
        }
        flush = ThreadLoop.start(name + "-flush", CLOCK, failures);
        for (int i = 0; i < READERS; i++) {
            readers.add(ThreadLoop.start(name + "-read-" + i, CLOCK, failures));
        }
        fileBudget = FileDescriptorBudget.of(host, config.loops());
        transport = NettyTransport.open(
                serving,
                config.frameSizeTaken(),
                config.limits().totalBytes(),
                fileBudget.connections(),
                config.security().tls());
    }

    /**
     * Starts a bookie. If it cannot start, the future fails with {@link BookieException.Refused}, and nothing is left
     * running.
     *
     * @param host is asked to exit when the disks fail (R32), or when a bug terminates a loop
     * @param name the prefix of the thread names, such as {@code db} or {@code b1}
     */
    public static CompletableFuture<BookieProcess> start(BookieConfig config, Host host, String name) {
        return start(config, host, name, UnaryOperator.identity());
    }

    /**
     * Starts a bookie like {@link #start(BookieConfig, Host, String)}, but lets the caller replace its dependencies.
     *
     * @param replaceSeams receives the real dependencies and returns those to use, for example with a disk that fails
     */
    public static CompletableFuture<BookieProcess> start(
            BookieConfig config, Host host, String name, UnaryOperator<BookieSeams> replaceSeams) {
        CompletableFuture<BookieProcess> started = new CompletableFuture<>();
        long directMemoryMax = PlatformDependent.maxDirectMemory();
        if (config.memory().bytes() > directMemoryMax) {
            started.completeExceptionally(new BookieException.Refused(
                    "memory is %s, but this JVM allows only %s of direct memory; lower memory or raise -XX:MaxDirectMemorySize"
                            .formatted(config.memory(), DataSize.bytes(directMemoryMax))));
            return started;
        }
        try {
            CertifiedId certified = CertifiedId.read(config);
            BookieConfig named = certified.config();
            BookieProcess process = new BookieProcess(named, host, name, replaceSeams);
            process.control.execute(() -> process.open(certified, host, started));
        } catch (TlsException unusable) {
            started.completeExceptionally(new BookieException.Refused(String.valueOf(unusable.getMessage()), unusable));
        } catch (BookieException.Refused refusal) {
            started.completeExceptionally(refusal);
        }
        return started;
    }

    private void open(CertifiedId certified, Host host, CompletableFuture<BookieProcess> started) {
        BookieConfig config = certified.config();
        Futures.whenDone(
                ZooKeeperMetaStore.open(config.metadata(), config.sessionTimeout(), control),
                control,
                (opened, failure) -> {
                    if (opened == null) {
                        closeResources(() -> started.completeExceptionally(unreachable(config, failure)));
                        return;
                    }
                    metaStore = opened;
                    SessionGauge.register(opened, metrics, control);
                    Futures.whenDone(
                            serve(config, replaceSeams.apply(seams(config, host, opened))),
                            control,
                            (served, serveFailure) -> {
                                if (served == null) {
                                    Throwable reported = serveFailure != null
                                                    && Futures.cause(serveFailure)
                                                            instanceof BookieException.Refused refusal
                                            ? certified.explain(refusal)
                                            : serveFailure;
                                    closeResources(() -> started.completeExceptionally(reported));
                                } else {
                                    server = served;
                                    recovery = startAutoRecovery(config, served, opened);
                                    clusterClock = ClusterClock.startVoter(
                                            served.metadata(), config.metadata().root(), served.id(), control, metrics);
                                    started.complete(this);
                                }
                            });
                });
    }

    private Promise<BookieServer> serve(BookieConfig config, BookieSeams seams) {
        PlaintextCheck plaintextCheck = new PlaintextCheck(config, seams.disk(), control);
        return plaintextCheck
                .check()
                .thenCompose(allowed ->
                        BookieServer.start(config, seams, AccessControl.of(config.security(), readers.get(0))))
                .thenCompose(served -> plaintextCheck.writeMarker().thenApply(marked -> served));
    }

    /** Starts auto-recovery, which re-replicates lost copies. It shares the last serving loop with client requests. */
    private AutoRecovery startAutoRecovery(BookieConfig config, BookieServer served, MetaStore opened) {
        List<Loop> loops = serving.loops().all();
        return AutoRecovery.start(
                config.repair(),
                served.id(),
                config.metadata(),
                opened,
                transport,
                loops.getLast(),
                new SecureEntropy(),
                metrics);
    }

    private static BookieException.Refused unreachable(BookieConfig config, @Nullable Throwable failure) {
        return new BookieException.Refused(
                "the metadata store at %s cannot be reached: %s; start it, or correct the metadata URI"
                        .formatted(config.metadata(), failure == null ? "no response" : failure.getMessage()),
                failure);
    }

    private BookieSeams seams(BookieConfig config, Host host, MetaStore opened) {
        Loops reading = new Loops(List.copyOf(readers));
        BookieLoops loops = new BookieLoops(
                serving.loops(),
                control,
                new Loops(List.copyOf(journals)),
                new Loops(List.copyOf(files)),
                flush,
                reading);
        Entropy entropy = new SecureEntropy();
        return new BookieSeams(
                loops,
                transport,
                new FileDisk(reading.all()),
                opened,
                entropy,
                host,
                layout -> DirectoryLock.acquire(layout.all(), "bookie", BookieException.Refused::new)::close,
                directory -> EntryIndex.rocks(directory, config.storage().indexCache(), fileBudget.index()),
                Buffers.POOL,
                metrics);
    }

    /** Returns the cluster's metadata store, which stays open until the bookie has stopped. */
    public SameClusterStore metadata() {
        return running().metadata();
    }

    /** Returns the bookie's metrics. */
    public Metrics metrics() {
        return metrics;
    }

    /** Returns the address at which clients reach the bookie. */
    public HostPort address() {
        return running().address();
    }

    /** Returns the bookie's id. */
    public BookieId id() {
        return running().id();
    }

    /** Returns the reasons why the bookie is read-only, or an empty list if it is writable. */
    public List<String> whyReadOnly() {
        return running().whyReadOnly();
    }

    /** Returns whether the bookie has started and is not shutting down. */
    public boolean serves() {
        return server != null && !stopping;
    }

    /**
     * Switches read-only mode on or off. The bookie stays read-only if there is another reason, such as a full disk.
     */
    public CompletableFuture<Void> readOnly(boolean on) {
        return running().readOnly(on);
    }

    /** Shuts the bookie down gracefully. Completes when its threads have ended and its files are closed. */
    public CompletableFuture<Void> stop() {
        return shutDown(true);
    }

    /**
     * Stops the bookie as if it had been killed: connections are reset, and nothing is flushed. Completes when its
     * threads have ended and its files are closed.
     */
    public CompletableFuture<Void> crash() {
        return shutDown(false);
    }

    private BookieServer running() {
        BookieServer started = server;
        if (started == null) {
            throw new IllegalStateException("the bookie has not started");
        }
        return started;
    }

    private CompletableFuture<Void> shutDown(boolean graceful) {
        stopping = true;
        CompletableFuture<Void> ended = new CompletableFuture<>();
        control.execute(() -> {
            if (recovery != null) {
                recovery.close();
            }
            if (clusterClock != null) {
                clusterClock.close();
            }
            Futures.whenDone(
                    graceful ? running().stop() : running().crash(),
                    control,
                    (stopped, failure) -> closeResources(() -> ended.complete(null)));
        });
        return ended;
    }

    /**
     * Closes all resources and then runs {@code then}. Uses a new thread, because a loop cannot wait for its own end.
     */
    private void closeResources(Runnable then) {
        ThreadLoop closer = ThreadLoop.start(control.name() + "-end", CLOCK);
        closer.execute(() -> {
            transport.close();
            if (metaStore != null) {
                metaStore.close();
            }
            serving.close();
            readers.forEach(ThreadLoop::close);
            flush.close();
            files.forEach(ThreadLoop::close);
            journals.forEach(ThreadLoop::close);
            control.close();
            then.run();
            closer.close();
        });
    }
}
