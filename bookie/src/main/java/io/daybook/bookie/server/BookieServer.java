package io.daybook.bookie.server;

import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.HostPort;
import io.daybook.base.seam.MetaException;
import io.daybook.base.seam.Transport;
import io.daybook.base.seam.TransportException;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.disk.DiskWatch;
import io.daybook.bookie.disk.DurableFiles;
import io.daybook.bookie.disk.Layout;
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
 *   <li>Mark the ledgers that may have lost entries as suspect ({@link DataLossHandling}).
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
    private static final Duration FAREWELL = Duration.ofMillis(500);
    /**
     * How long a shutdown waits for each of its last writes, such as the heartbeat and the identity renewal, if the
     * metadata store is available. It is longer because disks can be slow.
     */
    private static final Duration LAST_RENEWAL = Duration.ofSeconds(5);
    /**
     * The features that the registration advertises to clients. The first three are guarantees: a fence is durable
     * before any response to it, even a negative one (R24); data loss raises the incarnation (R79); and deleted ledgers
     * leave tombstones (R65).
     */
    private static final String FEATURES =
            "durable-fence,incarnation,tombstone,group-add,striped-batch-read,entry-list-range,suspect-report,scrub";

    private final BookieConfig config;
    private final BookieSeams seams;
    private final Loop control;
    private final @Nullable AccessControl access;
    private final DurableFiles directories;
    private final OpenFiles openFiles;
    private final ConnectionGate connections = new ConnectionGate();
    private final WriteGate gate = new WriteGate();
    private final ReadOnlyReasons reasons = new ReadOnlyReasons(gate);

    // This field and the following non-volatile ones are confined to the control loop.
    private Transport.@Nullable Listener listener;
    private @Nullable SameClusterStore metadata;
    private @Nullable DiskWatch diskWatch;
    private @Nullable Upkeep upkeep;
    private @Nullable RestoreWatch restoreWatch;
    private @Nullable IdentityRenewal renewal;
    // Whether the metadata store responded in time when the bookie unregistered.
    private boolean tookLeave;
    private boolean exiting;
    private BookieSeams.@Nullable Lock lock;
    private @Nullable EntryIndex index;
    private @Nullable TieredEntryStore store;
    private @Nullable Journals journals;
    private @Nullable RequestDispatcher dispatcher;
    private @Nullable Registration registration;
    private @Nullable Promise<Void> ending;

    private volatile @Nullable HostPort address;
    private volatile @Nullable BookieId id;

    private BookieServer(BookieConfig config, BookieSeams seams, @Nullable AccessControl access) {
        this.config = config;
        this.access = access;
        this.seams = seams;
        this.control = seams.loops().control();
        this.openFiles =
                OpenFiles.of(seams.host(), seams.loops().serving().all().size());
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
        server.control.run(() -> Futures.whenDone(server.steps(), server.control, (registered, failure) -> {
            if (failure == null) {
                LOG.info("bookie {} serves at {}", server.id(), server.address());
                started.complete(server);
                return;
            }
            BookieException.Refused refused = server.refused(failure);
            Futures.whenDone(
                    server.end(false).thenCompose(ended -> server.directories.unmake()),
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
        return readOnly(Reason.ASKED, on);
    }

    /** Returns the cluster's metadata store. May be called from any thread once the bookie has started. */
    SameClusterStore metadata() {
        return Objects.requireNonNull(metadata, "the bookie has not started");
    }

    /** Returns the reasons why the bookie is read-only, or an empty list if it is writable. Thread-safe. */
    public List<String> whyReadOnly() {
        return reasons.sentences();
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
        control.run(() -> Futures.whenDone(end(true), control, (done, failure) -> ended.complete(null)));
        return ended;
    }

    /**
     * Stops the bookie as if its process had been killed: resets the connections, and neither flushes nor unregisters.
     * Completes when the bookie no longer uses its files and loops.
     */
    public Promise<Void> crash() {
        Promise<Void> ended = control.promise();
        control.run(() -> Futures.whenDone(end(false), control, (done, failure) -> ended.complete(null)));
        return ended;
    }

    // ---- startup, on the control loop

    private Promise<Void> steps() {
        return listen().thenCompose(
                        bound -> SameClusterStore.open(seams.metaStore(), config.metadata(), control, seams.metrics()))
                .thenCompose(same -> {
                    metadata = same;
                    return identify(same);
                })
                .thenCompose(identity -> {
                    SameClusterStore same = Objects.requireNonNull(metadata);
                    DataLossHandling reaction = new DataLossHandling(
                            identity, places(same), seams.loops().serving());
                    BookieRegistry registry = new BookieRegistry(same, same.cluster());
                    Promise<Void> prepared = Registration.prepare(id(), serviceInfo(identity), registry, same, control);
                    return reaction.begin()
                            .thenCompose(begun -> openStorage(reaction, identity.directories()))
                            .thenCompose(replayed -> reaction.run(
                                    Objects.requireNonNull(store),
                                    Objects.requireNonNull(journals).log()))
                            .thenCompose(sure -> prepared.thenCompose(alone -> serve(same, registry, sure)));
                });
    }

    private Promise<Void> listen() {
        return seams.transport().listen(config.bind(), connections, control).thenAccept(bound -> {
            listener = bound;
            address = new HostPort(config.advertised(), bound.address().port());
        });
    }

    private Promise<Identity> identify(SameClusterStore same) {
        DirectoryCheck check = new DirectoryCheck(config.layout(), seams.disk(), directories, control);
        return check.run().thenCompose(usable -> {
            lock = seams.lock().take(usable);
            return Identity.establish(config.id(), usable, config.lossAccepted(), places(same))
                    .handle((identity, failure) -> {
                        if (failure == null) {
                            check.accepted();
                            return identity;
                        }
                        Throwable cause = Futures.cause(failure);
                        throw new CompletionException(
                                cause instanceof BookieException.Refused refusal ? check.explained(refusal) : cause);
                    })
                    .thenCompose(identity -> {
                        id = identity.bookie();
                        return new BookieAddresses(same, same.cluster())
                                .publish(identity.bookie(), address(), control)
                                .thenApply(noted -> identity);
                    });
        });
    }

    private Identity.Places places(SameClusterStore same) {
        return new Identity.Places(same.cluster(), same, seams.disk(), seams.entropy(), control, address());
    }

    private Promise<Void> openStorage(DataLossHandling reaction, Layout directories) {
        Promise<EntryIndex> opened = control.promise();
        Loop flush = seams.loops().flush();
        flush.execute(() -> {
            try {
                EntryIndex made = seams.index().apply(directories.index());
                control.execute(() -> {
                    index = made;
                    opened.complete(made);
                });
            } catch (RuntimeException unusable) {
                opened.completeExceptionally(unusable);
            }
        });
        return opened.thenCompose(made -> openStore(directories, made, reaction));
    }

    private Promise<Void> openStore(Layout directories, EntryIndex opening, DataLossHandling reaction) {
        StorageConfig storage = config.storage().with(directories.allData());
        BookieLoops loops = seams.loops();
        StoreLoops storeLoops = new StoreLoops(loops.serving(), loops.flush(), loops.readers());
        return TieredEntryStore.open(
                        storage.withOpenFiles(openFiles.entryLogs()),
                        seams.disk(),
                        storeLoops,
                        opening,
                        seams.allocator(),
                        this::storageFailed,
                        control,
                        seams.metrics())
                .thenCompose(opened -> {
                    store = opened;
                    JournalConfig where = config.journalForAll().with(directories.allJournals());
                    Journals made = new Journals(where, seams, opened, this::storageFailed);
                    journals = made;
                    return reaction.note(opened).thenCompose(noted -> made.open(control));
                });
    }

    private Promise<Void> serve(SameClusterStore same, BookieRegistry registry, Identity identity) {
        ClusterLayout layout = same.cluster();
        TieredEntryStore opened = Objects.requireNonNull(store);
        DurableLog log = Objects.requireNonNull(journals).log();
        reasons.set(Reason.ASKED, config.readOnly());
        LedgerMetadataStore records = new LedgerMetadataStore(same, layout, seams.entropy());
        if (access != null) {
            access.namespaces().ask(LedgerNamespaces.in(records));
        }
        LedgerLookup lookup = config.firstTouchCheck() ? LedgerLookup.in(records, id()) : LedgerLookup.OFF;
        RestoreWatch restores =
                new RestoreWatch(identity, places(same), opened, seams.loops().serving(), records, seams.metrics());
        restoreWatch = restores;
        RequestDispatcher requests = new RequestDispatcher(
                seams.loops().serving(),
                new LedgerServices(opened, log, lookup, gate, restores.guard()),
                config.limits().withConnections(openFiles.connections()),
                caller -> seams.disk().space(opened.directories().get(0), caller),
                seams.allocator(),
                seams.metrics(),
                access);
        dispatcher = requests;
        Upkeep tasks = new Upkeep(
                config.gc(),
                id(),
                identity.incarnation(),
                same,
                opened,
                records,
                requests,
                seams,
                on -> readOnly(Reason.ORDERED, on));
        tasks.obey(restores);
        upkeep = tasks;
        countFailedDirectories();
        // Determine the read-only state before registering, because clients may choose the bookie for new ledgers
        // immediately.
        return restores.start(requests)
                .thenCompose(verified -> tasks.followOrders())
                .thenCompose(told -> config.readOnly() ? control.<Void>completed(null) : watchSpace())
                .thenCompose(looked -> {
                    connections.open(requests);
                    return Registration.start(
                            id(),
                            serviceInfo(identity),
                            reasons.any(),
                            registry,
                            same,
                            same.sessionTimeout(config.sessionTimeout()),
                            restores::verified,
                            control);
                })
                .thenCompose(entered -> {
                    registration = entered;
                    Futures.whenDone(entered.replaced(), control, (by, never) -> {
                        if (by != null) {
                            exit(EXIT_REPLACED, by);
                        }
                    });
                    IdentityRenewal begun = new IdentityRenewal(identity, places(same));
                    renewal = begun;
                    if (ending != null) {
                        return control.completed(null);
                    }
                    tasks.start();
                    return entered.readOnly() == reasons.any()
                            ? begun.start()
                            : entered.readOnly(reasons.any()).thenCompose(moved -> begun.start());
                });
    }

    /** Starts to monitor free space. The bookie is read-only while its disks are nearly full. */
    private Promise<Void> watchSpace() {
        DiskWatch.Listener ofSpace = new DiskWatch.Listener() {
            @Override
            public void onChange(boolean readOnly, String reason) {
                onSpace(readOnly, reason);
            }

            @Override
            public boolean canSpare(Path directory) {
                TieredEntryStore entries = Objects.requireNonNull(store);
                entries.tryDisks();
                return !directory.equals(entries.directories().get(0))
                        && !List.of(directory)
                                .equals(Objects.requireNonNull(journals).directories());
            }
        };
        var room = new RoomLimits(config.storage().writeCache(), Objects.requireNonNull(store)::directories);
        return DiskWatch.start(seams.disk(), this::writtenDirectories, room, RoomLimits.EVERY, control, ofSpace)
                .thenAccept(started -> {
                    if (ending == null) {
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
        if (upkeep != null) {
            upkeep.roomIsShort(nearlyFull);
        }
        Objects.requireNonNull(journals).roomIsShort(nearlyFull);
        // A disk that has failed also reports no free space, so probe the disks.
        Objects.requireNonNull(store).tryDisks();
        Futures.whenDone(readOnly(Reason.SPACE, nearlyFull), control, (moved, failure) -> {
            if (failure != null) {
                LOG.warn("bookie {}: cannot update its registration: {}", id(), failure.getMessage());
            }
        });
    }

    private BookieServiceInfo serviceInfo(Identity identity) {
        TreeMap<String, String> properties = new TreeMap<>();
        properties.put(BookieServiceInfo.FEATURES, FEATURES);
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
                () -> Futures.whenDone(leaveList(), control, (left, problem) -> exit(EXIT_STORAGE_FAILED, failure)));
    }

    private void exit(int status, BookieException why) {
        if (!exiting) {
            exiting = true;
            seams.host().exit(status, String.valueOf(why.getMessage()));
        }
    }

    /**
     * Removes the bookie's registration, but waits only briefly for the metadata store. Otherwise the registration
     * disappears when the session expires.
     */
    private Promise<Void> leaveList() {
        Promise<Void> left = control.promise();
        if (registration == null) {
            left.complete(null);
            return left;
        }
        Loop.Timer patience = control.schedule(FAREWELL.toNanos(), () -> {
            if (left.complete(null)) {
                LOG.warn("bookie {} stays registered until its session expires, because the metadata store does not respond", id);
            }
        });
        Futures.whenDone(registration.stop(), control, (off, failure) -> {
            patience.cancel();
            tookLeave = !left.isDone();
            left.complete(null);
        });
        return left;
    }

    private Promise<Void> end(boolean inOrder) {
        if (ending != null) {
            return ending;
        }
        Promise<Void> ended = control.promise();
        ending = ended;
        Promise<Void> steps = control.completed(null);
        if (inOrder) {
            steps = then(steps, this::leaveList);
            steps = then(steps, this::writeLastHeartbeat);
        }
        steps = then(
                steps,
                () -> restoreWatch == null
                        ? control.completed(null)
                        : Async.withTimeout(control, LAST_RENEWAL, "saving the heartbeat", restoreWatch.close()));
        steps = then(steps, () -> {
            if (diskWatch != null) {
                diskWatch.close();
            }
            if (upkeep != null) {
                upkeep.close();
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
        steps = then(
                steps,
                () -> store == null
                        ? control.completed(null)
                        : inOrder ? store.close(control) : store.abandon(control));
        steps = then(steps, () -> journals == null ? control.completed(null) : journals.close(control));
        steps = then(steps, () -> endRenewal(inOrder && tookLeave));
        steps = then(steps, this::closeIndexAndLock);
        steps = then(steps, () -> {
            if (metadata != null) {
                metadata.close();
            }
            return control.completed(null);
        });
        Futures.whenDone(steps, control, (all, failure) -> ended.complete(null));
        return ended;
    }

    private Promise<Void> writeLastHeartbeat() {
        return restoreWatch == null || !tookLeave
                ? control.completed(null)
                : Async.withTimeout(control, LAST_RENEWAL, "writing the last heartbeat", restoreWatch.finish());
    }

    /**
     * Waits for an identity renewal in flight, and runs a last one if {@code renewOnceMore} is set. The wait is
     * limited, because the metadata store can become unavailable at any time.
     */
    private Promise<Void> endRenewal(boolean oneMore) {
        if (renewal == null) {
            return control.completed(null);
        }
        Promise<Void> waited = control.promise();
        Duration patience = oneMore ? LAST_RENEWAL : FAREWELL;
        Loop.Timer timer = control.schedule(patience.toNanos(), () -> waited.complete(null));
        Futures.whenDone(oneMore ? renewal.finish() : renewal.close(), control, (ended, never) -> {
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
    private Promise<Void> then(Promise<Void> before, Supplier<Promise<Void>> step) {
        return before.handle((done, failure) -> {
                    if (failure != null) {
                        LOG.warn("a component of bookie {} did not shut down cleanly", id, failure);
                    }
                    return step.get();
                })
                .thenCompose(stage -> stage);
    }
}
