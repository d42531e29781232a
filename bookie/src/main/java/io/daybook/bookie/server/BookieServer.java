package io.daybook.bookie.server;

import io.daybook.base.config.Release;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.MetaStore;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportException;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.disk.DiskWatch;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
import io.daybook.bookie.disk.SpaceMetrics;
import io.daybook.bookie.gc.RestoreWatch;
import io.daybook.bookie.index.EntryIndex;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.ledger.LedgerLookup;
import io.daybook.bookie.ledger.LedgerServices;
import io.daybook.bookie.ledger.WriteGate;
import io.daybook.bookie.membership.Identity;
import io.daybook.bookie.membership.Registration;
import io.daybook.bookie.server.ReadOnlyReasons.Reason;
import io.daybook.bookie.storage.StorageConfig;
import io.daybook.bookie.storage.StoreLoops;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.BookieServiceInfo;
import io.daybook.ledger.metadata.ClusterLayout;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.ledger.metadata.identity.BookieAddresses;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles the components of one bookie, starts them in order, and stops them in reverse order.
 *
 * <p>Startup has these steps. If one fails, the earlier ones are undone.
 *
 * <ol>
 *   <li>Bind the port, and read the cluster's layout.
 *   <li>Verify that the directories belong to this bookie (R78).
 *   <li>Open the entry store, replay the journal into it, and flush (R33).
 *   <li>Mark the ledgers that may have lost entries as suspect ({@link DataLossHandler}).
 *   <li>Accept requests, and register in the metadata store (R39).
 * </ol>
 *
 * <p>If the journal or the store can no longer write, the bookie stops acknowledging, unregisters, and calls
 * {@link io.daybook.base.seam.Host#exit} with {@link #EXIT_STORAGE_FAILED} (R32). If another process registers under
 * this bookie's id, it exits with {@link #EXIT_REPLACED}.
 *
 * <p>Thread safety: {@link #start}, {@link #stop}, {@link #crash} and {@link #readOnly} may be called from any thread.
 * All steps run on the control loop.
 */
public final class BookieServer {
    /** The exit status after a failed write or sync. An operator must check the disk. */
    public static final int EXIT_STORAGE_FAILED = 20;
    /**
     * The exit status after another process has registered under this bookie's id. If both kept running, each would
     * lack the entries that the other accepted.
     */
    public static final int EXIT_REPLACED = 22;

    private static final Logger LOG = LoggerFactory.getLogger(BookieServer.class);

    /** How long a shutdown waits for a metadata store that may be unavailable. */
    private static final Duration UNREGISTER_TIMEOUT = Duration.ofMillis(500);
    /**
     * How long a shutdown waits for each of its last writes, such as the heartbeat and the identity renewal, if the
     * metadata store is available. It is longer because disks can be slow.
     */
    private static final Duration FINAL_WRITE_TIMEOUT = Duration.ofSeconds(5);
    /**
     * The features that the registration advertises to clients. The first three are guarantees: a fence is durable
     * before any response to it, even a negative one (R24); data loss raises the incarnation (R79); and deleted ledgers
     * leave tombstones (R65).
     */
    private static final String FEATURES =
            "durable-fence,incarnation,tombstone,group-add,striped-batch-read,entry-list-range,suspect-report,scrub,heartbeat-request";

    private final BookieConfig config;
    private final BookieSeams seams;
    private final Loop control;
    private final @Nullable AccessControl access;
    private final DurableFiles directories;
    private final FileDescriptorBudget fileBudget;
    private final ConnectionGate connections = new ConnectionGate();
    private final WriteGate gate = new WriteGate();
    private final ReadOnlyReasons reasons = new ReadOnlyReasons(gate);

    // This field and the following non-volatile ones are confined to the control loop.
    private Transport.@Nullable Listener listener;
    private @Nullable SameClusterStore metadata;
    private @Nullable DiskWatch diskWatch;
    private @Nullable BookieBackgroundTasks backgroundTasks;
    private @Nullable RestoreWatch restoreWatch;
    private MetaStore.@Nullable Watch sessionWatch;
    private @Nullable RegistryWatch registryWatch;
    private @Nullable IdentityRenewal renewal;
    // Whether the metadata store responded in time when the bookie unregistered.
    private boolean unregistered;
    private boolean exiting;
    private BookieSeams.@Nullable Lock lock;
    private @Nullable EntryIndex index;
    private @Nullable TieredEntryStore store;
    private @Nullable Journals journals;
    private @Nullable RequestDispatcher dispatcher;
    private @Nullable Registration registration;
    private @Nullable Promise<Void> shutdown;

    private volatile @Nullable HostPort address;
    private volatile @Nullable BookieId id;

    private BookieServer(BookieConfig config, BookieSeams seams, @Nullable AccessControl access) {
        this.config = config;
        this.access = access;
        this.seams = seams;
        this.control = seams.loops().control();
        this.fileBudget = FileDescriptorBudget.of(
                seams.host(), seams.loops().serving().all().size());
        this.directories = new DurableFiles(seams.disk(), control);
    }

    /**
     * Starts a bookie without access control. Completes on the control loop once the bookie is registered, or fails
     * with {@link BookieException.Refused}.
     */
    public static Promise<BookieServer> start(BookieConfig config, BookieSeams seams) {
        return start(config, seams, null);
    }

    /**
     * Starts a bookie.
     *
     * @param access the security state; null for plaintext without authentication
     */
    static Promise<BookieServer> start(BookieConfig config, BookieSeams seams, @Nullable AccessControl access) {
        BookieServer server = new BookieServer(config, seams, access);
        Promise<BookieServer> started = server.control.promise();
        server.control.run(() -> Futures.whenDone(server.runStartup(), server.control, (registered, failure) -> {
            if (failure == null) {
                LOG.info("bookie {} serves at {}", server.id(), server.address());
                started.complete(server);
                return;
            }
            BookieException.Refused refused = server.refused(failure);
            Futures.whenDone(
                    server.shutDown(false).thenCompose(ended -> server.directories.deleteCreatedDirectories()),
                    server.control,
                    (ended, ignored) -> started.completeExceptionally(refused));
        }));
        return started;
    }

    /** Returns the address that the bookie advertises to clients. */
    public HostPort address() {
        return Objects.requireNonNull(address);
    }

    /** Returns the bookie's id. */
    public BookieId id() {
        return Objects.requireNonNull(id);
    }

    /**
     * Switches read-only mode on or off. The bookie stays read-only if there is another reason. Completes on the
     * control loop when the registration has been updated.
     */
    public Promise<Void> readOnly(boolean on) {
        return readOnly(Reason.CONFIGURED, on);
    }

    /** Returns the cluster's metadata store. May be called from any thread once the bookie has started. */
    SameClusterStore metadata() {
        return Objects.requireNonNull(metadata, "the bookie has not started");
    }

    /** Returns the reasons why the bookie is read-only, or an empty list if it is writable. Thread-safe. */
    public List<String> whyReadOnly() {
        return reasons.messages();
    }

    private Promise<Void> readOnly(Reason reason, boolean on) {
        Promise<Void> done = control.promise();
        control.run(() -> {
            reasons.set(reason, on);
            done.follow(registration == null ? control.<Void>completed(null) : registration.readOnly(reasons.any()));
        });
        return done;
    }

    /**
     * Shuts the bookie down gracefully: unregisters, closes all connections, and flushes. Completes on the control
     * loop. Idempotent.
     */
    public Promise<Void> stop() {
        Promise<Void> ended = control.promise();
        control.run(() -> Futures.whenDone(shutDown(true), control, (done, failure) -> ended.complete(null)));
        return ended;
    }

    /**
     * Stops the bookie as if its process had been killed: resets the connections, and neither flushes nor unregisters.
     * Completes when the bookie no longer uses its files and loops.
     */
    public Promise<Void> crash() {
        Promise<Void> ended = control.promise();
        control.run(() -> Futures.whenDone(shutDown(false), control, (done, failure) -> ended.complete(null)));
        return ended;
    }

    // ---- startup, on the control loop

    private Promise<Void> runStartup() {
        return listen().thenCompose(
                        bound -> SameClusterStore.open(seams.metaStore(), config.metadata(), control, seams.metrics()))
                .thenCompose(clusterStore -> {
                    metadata = clusterStore;
                    return identify(clusterStore);
                })
                .thenCompose(identity -> {
                    SameClusterStore clusterStore = Objects.requireNonNull(metadata);
                    DataLossHandler dataLoss = new DataLossHandler(
                            identity,
                            identityContext(clusterStore),
                            seams.loops().serving());
                    BookieRegistry registry = new BookieRegistry(clusterStore, clusterStore.cluster());
                    Promise<Void> prepared =
                            Registration.prepare(id(), serviceInfo(identity), registry, clusterStore, control);
                    return dataLoss.begin()
                            .thenCompose(begun -> openStorage(dataLoss, identity.directories()))
                            .thenCompose(replayed -> dataLoss.run(
                                    Objects.requireNonNull(store),
                                    Objects.requireNonNull(journals).log()))
                            .thenCompose(verifiedIdentity ->
                                    prepared.thenCompose(ready -> serve(clusterStore, registry, verifiedIdentity)));
                });
    }

    private Promise<Void> listen() {
        return seams.transport().listen(config.bind(), connections, control).thenAccept(bound -> {
            listener = bound;
            address = new HostPort(config.advertised(), bound.address().port());
        });
    }

    private Promise<Identity> identify(SameClusterStore clusterStore) {
        DirectoryCheck check = new DirectoryCheck(config.layout(), seams.disk(), directories, control);
        return check.run().thenCompose(usable -> {
            lock = seams.lock().take(usable);
            return Identity.establish(config.id(), usable, config.lossAccepted(), identityContext(clusterStore))
                    .handle((identity, failure) -> {
                        if (failure == null) {
                            check.logUnusable();
                            return identity;
                        }
                        Throwable cause = Futures.cause(failure);
                        throw new CompletionException(
                                cause instanceof BookieException.Refused refusal ? check.explain(refusal) : cause);
                    })
                    .thenCompose(identity -> {
                        id = identity.bookie();
                        return new BookieAddresses(clusterStore, clusterStore.cluster())
                                .publish(identity.bookie(), address(), control)
                                .thenApply(noted -> identity);
                    });
        });
    }

    private Identity.Context identityContext(SameClusterStore clusterStore) {
        return new Identity.Context(
                clusterStore.cluster(), clusterStore, seams.disk(), seams.entropy(), control, address());
    }

    private Promise<Void> openStorage(DataLossHandler dataLoss, Layout directories) {
        Promise<EntryIndex> opened = control.promise();
        Loop flush = seams.loops().flush();
        flush.execute(() -> {
            try {
                EntryIndex created = seams.index().apply(directories.index());
                control.execute(() -> {
                    index = created;
                    opened.complete(created);
                });
            } catch (RuntimeException unusable) {
                opened.completeExceptionally(unusable);
            }
        });
        return opened.thenCompose(created -> openStore(directories, created, dataLoss));
    }

    private Promise<Void> openStore(Layout directories, EntryIndex entryIndex, DataLossHandler dataLoss) {
        StorageConfig storage = config.storage().with(directories.allData());
        BookieLoops loops = seams.loops();
        StoreLoops storeLoops = new StoreLoops(loops.serving(), loops.flush(), loops.readers());
        return TieredEntryStore.open(
                        storage.withOpenFiles(fileBudget.entryLogs()),
                        seams.disk(),
                        storeLoops,
                        entryIndex,
                        seams.allocator(),
                        this::storageFailed,
                        control,
                        seams.metrics())
                .thenCompose(opened -> {
                    store = opened;
                    JournalConfig journalConfig =
                            config.journalWithSufficientQueue().with(directories.allJournals());
                    Journals created = new Journals(journalConfig, seams, opened, this::storageFailed);
                    journals = created;
                    return dataLoss.markStoreSuspect(opened).thenCompose(noted -> created.open(control));
                });
    }

    private Promise<Void> serve(SameClusterStore clusterStore, BookieRegistry registry, Identity identity) {
        ClusterLayout layout = clusterStore.cluster();
        TieredEntryStore opened = Objects.requireNonNull(store);
        DurableLog log = Objects.requireNonNull(journals).log();
        reasons.set(Reason.CONFIGURED, config.readOnly());
        reasons.register(seams.metrics());
        LedgerMetadataStore ledgerMetadata = new LedgerMetadataStore(clusterStore, layout, seams.entropy());
        if (access != null) {
            access.namespaces().setSource(LedgerNamespaces.in(ledgerMetadata));
        }
        LedgerLookup lookup =
                config.firstTouchCheck() ? LedgerLookup.in(ledgerMetadata, id(), control.clock()) : LedgerLookup.OFF;
        RestoreWatch restores = new RestoreWatch(
                identity,
                identityContext(clusterStore),
                opened,
                seams.loops().serving(),
                ledgerMetadata,
                seams.metrics());
        restoreWatch = restores;
        sessionWatch = clusterStore.watchSession(restores.guard()::onSession, control);
        if (lookup.readsMetadata()) {
            registryWatch = new RegistryWatch(clusterStore, config.sessionTimeout(), lookup, control);
        }
        RequestDispatcher requests = new RequestDispatcher(
                seams.loops().serving(),
                new LedgerServices(opened, log, lookup, gate, restores.guard()),
                config.limits().withConnections(fileBudget.connections()),
                caller -> seams.disk().space(opened.directories().get(0), caller),
                seams.allocator(),
                seams.metrics(),
                access);
        dispatcher = requests;
        BookieBackgroundTasks tasks = new BookieBackgroundTasks(
                config.gc(),
                id(),
                identity.incarnation(),
                clusterStore,
                opened,
                ledgerMetadata,
                requests,
                seams,
                on -> readOnly(Reason.OPERATOR, on));
        tasks.guardDeletionsWith(restores);
        backgroundTasks = tasks;
        countFailedDirectories();
        // Determine the read-only state before registering, because clients may choose the bookie for new ledgers
        // immediately.
        return restores.start(requests)
                .thenCompose(verified -> tasks.applyOperatorCommands())
                .thenCompose(commandsApplied -> config.readOnly() ? control.<Void>completed(null) : watchSpace())
                .thenCompose(spaceChecked -> {
                    connections.open(requests);
                    return Registration.start(
                            id(),
                            serviceInfo(identity),
                            reasons.any(),
                            registry,
                            clusterStore,
                            clusterStore.sessionTimeout(config.sessionTimeout()),
                            restores::verified,
                            control);
                })
                .thenCompose(registered -> {
                    registration = registered;
                    Futures.whenDone(registered.replaced(), control, (replacement, ignoredFailure) -> {
                        if (replacement != null) {
                            exit(EXIT_REPLACED, replacement);
                        }
                    });
                    IdentityRenewal identityRenewal = new IdentityRenewal(identity, identityContext(clusterStore));
                    renewal = identityRenewal;
                    if (shutdown != null) {
                        return control.completed(null);
                    }
                    tasks.start();
                    return registered.readOnly() == reasons.any()
                            ? identityRenewal.start()
                            : registered.readOnly(reasons.any()).thenCompose(moved -> identityRenewal.start());
                });
    }

    /** Starts to monitor free space. The bookie is read-only while its disks are nearly full. */
    private Promise<Void> watchSpace() {
        SpaceMetrics spaceMetrics = new SpaceMetrics(seams.metrics());
        DiskWatch.Listener spaceListener = new DiskWatch.Listener() {
            @Override
            public void onChecked(Path directory, Disk.Space space, DiskWatch.Limits limits) {
                spaceMetrics.record(directory, space, limits);
                Objects.requireNonNull(store)
                        .onSpaceChecked(
                                directory,
                                space.usable() - limits.writableFrom().bytes());
            }

            @Override
            public void onChange(boolean readOnly, String reason) {
                onSpace(readOnly, reason);
            }

            @Override
            public boolean isDispensable(Path directory) {
                TieredEntryStore entries = Objects.requireNonNull(store);
                entries.probeDisks();
                return !directory.equals(entries.directories().get(0))
                        && !List.of(directory)
                                .equals(Objects.requireNonNull(journals).directories());
            }
        };
        var freeSpaceLimits =
                new FreeSpaceLimits(config.storage().writeCache(), Objects.requireNonNull(store)::directories);
        return DiskWatch.start(
                        seams.disk(),
                        this::writtenDirectories,
                        freeSpaceLimits,
                        FreeSpaceLimits.CHECK_INTERVAL,
                        control,
                        spaceListener)
                .thenAccept(started -> {
                    if (shutdown == null) {
                        diskWatch = started;
                    } else {
                        started.close();
                    }
                });
    }

    private void countFailedDirectories() {
        for (Path each : config.layout().all()) {
            seams.metrics()
                    .gauge(
                            "daybook.directory.failed",
                            () -> writtenDirectories().contains(each) ? 0 : 1,
                            "directory",
                            each.toString());
        }
    }

    private List<Path> writtenDirectories() {
        LinkedHashSet<Path> all =
                new LinkedHashSet<>(Objects.requireNonNull(journals).directories());
        all.addAll(Objects.requireNonNull(store).directories());
        return List.copyOf(all);
    }

    private void onSpace(boolean nearlyFull, String reason) {
        LOG.warn("bookie {}: {}", id(), reason);
        if (backgroundTasks != null) {
            backgroundTasks.setLowDiskSpace(nearlyFull);
        }
        Objects.requireNonNull(journals).setLowOnSpace(nearlyFull);
        // A disk that has failed also reports no free space, so probe the disks.
        Objects.requireNonNull(store).probeDisks();
        Futures.whenDone(readOnly(Reason.DISK_FULL, nearlyFull), control, (moved, failure) -> {
            if (failure != null) {
                LOG.warn("bookie {}: cannot update its registration: {}", id(), failure.getMessage());
            }
        });
    }

    private BookieServiceInfo serviceInfo(Identity identity) {
        TreeMap<String, String> properties = new TreeMap<>();
        properties.put(BookieServiceInfo.FEATURES, FEATURES);
        properties.put(BookieServiceInfo.VERSION, Release.BUILD);
        properties.put(BookieServiceInfo.INCARNATION, Long.toString(identity.incarnation()));
        properties.put(
                BookieServiceInfo.BOOT, Long.toUnsignedString(seams.host().bootId(), 16));
        properties.put(
                BookieServiceInfo.FRAME_SIZE_MAX,
                Long.toString(config.frameSizeTaken().bytes()));
        if (config.security().tls().on()) {
            properties.put(BookieServiceInfo.TLS, config.security().tls().mode().toString());
        }
        if (!config.labels().isEmpty()) {
            properties.put(BookieServiceInfo.LABELS, config.labels().toString());
        }
        BookieServiceInfo info = BookieServiceInfo.of(address(), properties);
        HostPort admin = config.adminAddress();
        return admin == null ? info : info.withAdmin(admin);
    }

    private BookieException.Refused refused(Throwable failure) {
        if (failure instanceof BookieException.Refused refused) {
            return refused;
        }
        if (failure instanceof TransportException
                || failure instanceof MetaException
                || failure instanceof BookieException) {
            return new BookieException.Refused(String.valueOf(failure.getMessage()), failure);
        }
        if (failure instanceof IOException io) {
            return new BookieException.Refused(
                    "the bookie's directories %s cannot be used: %s; check that they can be created and belong to this user"
                            .formatted(config.layout().all(), FileReason.of(io)),
                    failure);
        }
        return new BookieException.Refused("the bookie cannot start: " + failure, failure);
    }

    // ---- shutdown, on the control loop

    /** Unregisters the bookie and exits after a fatal storage failure (R32). */
    private void storageFailed(BookieException.Stopped failure) {
        LOG.error("{}", failure.getMessage());
        control.execute(
                () -> Futures.whenDone(unregister(), control, (left, problem) -> exit(EXIT_STORAGE_FAILED, failure)));
    }

    private void exit(int status, BookieException cause) {
        if (!exiting) {
            exiting = true;
            seams.host().exit(status, String.valueOf(cause.getMessage()));
        }
    }

    /**
     * Removes the bookie's registration, but waits only briefly for the metadata store. Otherwise the registration
     * disappears when the session expires.
     */
    private Promise<Void> unregister() {
        Promise<Void> left = control.promise();
        if (registration == null) {
            left.complete(null);
            return left;
        }
        Loop.Timer timeout = control.schedule(UNREGISTER_TIMEOUT.toNanos(), () -> {
            if (left.complete(null)) {
                LOG.warn(
                        "bookie {} stays registered until its session expires, because the metadata store does not respond",
                        id);
            }
        });
        Futures.whenDone(registration.stop(), control, (off, failure) -> {
            timeout.cancel();
            unregistered = !left.isDone();
            left.complete(null);
        });
        return left;
    }

    private Promise<Void> shutDown(boolean graceful) {
        if (shutdown != null) {
            return shutdown;
        }
        Promise<Void> ended = control.promise();
        shutdown = ended;
        Promise<Void> steps = control.completed(null);
        if (graceful) {
            steps = thenAlways(steps, this::unregister);
            steps = thenAlways(steps, this::writeLastHeartbeat);
        }
        steps = thenAlways(
                steps,
                () -> restoreWatch == null
                        ? control.completed(null)
                        : Async.withTimeout(
                                control, FINAL_WRITE_TIMEOUT, "saving the heartbeat", restoreWatch.close()));
        steps = thenAlways(steps, () -> {
            if (diskWatch != null) {
                diskWatch.close();
            }
            if (sessionWatch != null) {
                sessionWatch.close();
            }
            if (registryWatch != null) {
                registryWatch.close();
            }
            if (backgroundTasks != null) {
                backgroundTasks.close();
            }
            if (renewal != null) {
                renewal.close();
            }
            if (listener != null) {
                listener.close();
            }
            connections.close();
            if (dispatcher != null) {
                dispatcher.stop();
            }
            return control.completed(null);
        });
        steps = thenAlways(
                steps,
                () -> store == null
                        ? control.completed(null)
                        : graceful ? store.close(control) : store.abandon(control));
        steps = thenAlways(steps, () -> journals == null ? control.completed(null) : journals.close(control));
        steps = thenAlways(steps, () -> stopRenewal(graceful && unregistered));
        steps = thenAlways(steps, this::closeIndexAndLock);
        steps = thenAlways(steps, () -> {
            if (metadata != null) {
                metadata.close();
            }
            return control.completed(null);
        });
        Futures.whenDone(steps, control, (all, failure) -> ended.complete(null));
        return ended;
    }

    private Promise<Void> writeLastHeartbeat() {
        return restoreWatch == null || !unregistered
                ? control.completed(null)
                : Async.withTimeout(control, FINAL_WRITE_TIMEOUT, "writing the last heartbeat", restoreWatch.finish());
    }

    /**
     * Waits for an identity renewal in flight, and runs a last one if {@code renewOnceMore} is set. The wait is
     * limited, because the metadata store can become unavailable at any time.
     */
    private Promise<Void> stopRenewal(boolean renewOnceMore) {
        if (renewal == null) {
            return control.completed(null);
        }
        Promise<Void> waited = control.promise();
        Duration timeout = renewOnceMore ? FINAL_WRITE_TIMEOUT : UNREGISTER_TIMEOUT;
        Loop.Timer timer = control.schedule(timeout.toNanos(), () -> waited.complete(null));
        Futures.whenDone(renewOnceMore ? renewal.finish() : renewal.close(), control, (ended, ignoredFailure) -> {
            timer.cancel();
            waited.complete(null);
        });
        return waited;
    }

    private Promise<Void> closeIndexAndLock() {
        Promise<Void> closed = control.promise();
        seams.loops().flush().execute(() -> {
            if (index != null) {
                index.close();
            }
            control.execute(() -> {
                BookieSeams.Lock held = lock;
                if (held != null && renewal != null) {
                    // A renewal that outlasts the shutdown may still write to the directories, so keep the lock until
                    // it completes or the control loop ends.
                    Futures.whenDone(renewal.close(), control, (ended, loopEnded) -> held.close());
                } else if (held != null) {
                    held.close();
                }
                closed.complete(null);
            });
        });
        return closed;
    }

    /** Chains a shutdown step that runs even if the previous step has failed. The failure is logged. */
    private Promise<Void> thenAlways(Promise<Void> before, Supplier<Promise<Void>> step) {
        return before.handle((done, failure) -> {
                    if (failure != null) {
                        LOG.warn("a component of bookie {} did not shut down cleanly", id, failure);
                    }
                    return step.get();
                })
                .thenCompose(stage -> stage);
    }
}
