package io.daybook.ledger.client;

import io.daybook.base.error.Check;
import io.daybook.base.exec.Closing;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.MetaStore;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerException.Outcome;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.LedgerOptions;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.ledger.Password;
import io.daybook.ledger.RepairHint;
import io.daybook.ledger.Replication;
import io.daybook.ledger.StreamEpochs;
import io.daybook.ledger.metadata.BookieRegistry;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.daybook.ledger.metadata.NewLedger;
import io.daybook.ledger.metadata.Versioned;
import io.daybook.ledger.placement.Choice;
import io.daybook.ledger.placement.FullDiskAdvice;
import io.daybook.ledger.read.QuorumReader;
import io.daybook.ledger.recover.RecoveryRun;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.ClientPromise;
import io.daybook.ledger.session.Ensemble;
import io.daybook.ledger.session.EntryLimit;
import io.daybook.ledger.session.EpochSurvey;
import io.daybook.ledger.session.FirstEnsemble;
import io.daybook.ledger.session.MetadataFailures;
import io.daybook.ledger.session.ReachabilityCheck;
import io.daybook.ledger.write.QuorumWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The implementation of {@link LedgerClient}. It dispatches each call to the loop that owns the ledger; the mutable
 * state is in the {@link ClientLoop} of each loop.
 */
final class QuorumLedgerClient implements LedgerClient {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumLedgerClient.class);
    // The bounds of how long close() waits for slow bookies to acknowledge confirmed entries.
    private static final Duration PENDING_ADDS_TIMEOUT_MIN = Duration.ofSeconds(2);
    private static final Duration PENDING_ADDS_TIMEOUT_MAX = Duration.ofSeconds(30);
    // How long close() waits for missing replicas to be recorded as repair hints.
    private static final Duration REPAIR_HINTS_TIMEOUT = Duration.ofSeconds(1);

    private final EntryLimit entryLimit;
    private final LedgerMetadataStore metadata;
    private final BookieRegistry registry;
    private final Loops loops;
    private final Map<Loop, ClientLoop> clientLoops;
    private final Metrics metrics;
    // Confined to the first loop.
    private final EpochSurvey.History epochSurveys = new EpochSurvey.History();
    private final List<MetaStore.Watch> watches = new ArrayList<>();
    private final Closing closing;
    private volatile boolean closed;

    /** @param closeAfter steps that run in order after the client's own resources are closed */
    QuorumLedgerClient(
            EntryLimit entryLimit,
            LedgerMetadataStore metadata,
            BookieRegistry registry,
            Loops loops,
            Map<Loop, ClientLoop> clientLoops,
            Metrics metrics,
            List<Runnable> closeAfter) {
        this.entryLimit = entryLimit;
        this.metadata = metadata;
        this.registry = registry;
        this.loops = loops;
        this.clientLoops = clientLoops;
        this.metrics = metrics;
        clientLoops.forEach((loop, clientLoop) -> watches.add(registry.watch(clientLoop::onMembership, loop)));
        clientLoops.forEach((loop, clientLoop) -> watches.add(metadata.watchSession(clientLoop::onSession, loop)));
        List<Runnable> closeSteps = new ArrayList<>();
        Duration addTimeout = clientLoops.values().iterator().next().config().addTimeout();
        closeSteps.add(() -> endHandles(pendingAddsTimeout(addTimeout)));
        closeSteps.add(this::closeConnections);
        // Closing the connections fails the remaining adds. Wait again, so that their repair hints are stored.
        closeSteps.add(() -> endHandles(REPAIR_HINTS_TIMEOUT));
        closeSteps.addAll(closeAfter);
        this.closing = new Closing(
                "a ledger client", closeSteps, clientLoops.keySet().iterator().next());
    }

    @Override
    public CompletableFuture<LedgerWriter> create(LedgerOptions options) {
        return create(options, false, metadata::create);
    }

    @Override
    public CompletableFuture<LedgerWriter> createWithAckQuorum(LedgerOptions options) {
        return create(options, true, metadata::create);
    }

    @Override
    public CompletableFuture<LedgerWriter> create(LedgerId ledger, LedgerOptions options) {
        metadata.checkStorable(Objects.requireNonNull(ledger, "the ledger id must not be null"));
        return create(
                options,
                false,
                (initial, loop) -> metadata.create(ledger, initial, loop).thenApply(created -> {
                    if (created == null) {
                        throw new LedgerException.IdInUse(
                                "no ledger was created: ledger %s exists or has been deleted; choose another id"
                                        .formatted(ledger));
                    }
                    return created;
                }));
    }

    private CompletableFuture<LedgerWriter> create(
            LedgerOptions options, boolean mayDegrade, BiFunction<LedgerMetadata, Loop, Promise<NewLedger>> store) {
        Objects.requireNonNull(options, "options must not be null; use LedgerOptions.ORDERED or LedgerOptions.DEFAULT");
        Check.argument(
                options.replication().ensemble() <= Ensemble.SLOTS_MAX,
                "an ensemble of %s is too large: at most %s bookies",
                options.replication().ensemble(),
                Ensemble.SLOTS_MAX);
        Loop first = options.loop() != null ? options.loop() : loops.all().get(0);
        return runOn(first, (ClientLoop clientLoop, Promise<LedgerWriter> result) -> {
            Exception replacement = registry.replacement();
            if (replacement != null) {
                // ZooKeeper now holds a different cluster. The list of bookies is then empty, but NotEnoughBookies
                // would mislead, because starting more bookies does not help.
                throw new LedgerException.MetadataFailed(
                        Outcome.NOT_APPLIED, "no ledger was created: " + replacement.getMessage(), replacement);
            }
            Promise<NewLedger> stored = chooseEnsemble(clientLoop, options.replication(), mayDegrade)
                    .thenApply(chosen -> mayDegrade ? chosen.withoutFailedBookies(clientLoop) : chosen)
                    .thenCompose(ensemble -> store.apply(
                            LedgerMetadata.open(
                                    ensemble.replication(),
                                    options.digestType(),
                                    options.password(),
                                    ensemble.bookies(),
                                    first.clock().millis(),
                                    0,
                                    options.custom()),
                            first));
            Futures.whenDone(stored, first, (created, failure) -> {
                if (created == null) {
                    result.completeExceptionally(asLedgerException("no ledger was created", failure));
                    return;
                }
                LOG.info(
                        "ledger={} created on {}",
                        created.id(),
                        created.record().value().lastFragment().bookies());
                Loop owner = options.loop() != null
                        ? options.loop()
                        : loops.of(created.id().value());
                CompletableFuture<LedgerWriter> opened = runOn(
                        owner,
                        (ownerClientLoop, promise) ->
                                promise.complete(QuorumWriter.open(created, options, ownerClientLoop)));
                Futures.whenDone(opened, first, (writer, openFailure) -> deliver(writer, openFailure, result));
            });
        });
    }

    private Promise<FirstEnsemble> chooseEnsemble(ClientLoop clientLoop, Replication replication, boolean mayDegrade) {
        Choice choice = clientLoop.newEnsemble(replication);
        if (choice.complete()) {
            return clientLoop.loop().completed(new FirstEnsemble(replication, choice.bookies()));
        }
        LedgerException tooFew = new LedgerException.NotEnoughBookies(
                Outcome.NOT_APPLIED,
                "no ledger was created: replication %s needs %d bookies, %s; start more bookies or use a smaller ensemble%s"
                        .formatted(
                                replication,
                                replication.ensemble(),
                                choice.explained(),
                                FullDiskAdvice.suffixFor(choice.explained())),
                null);
        if (!mayDegrade) {
            return clientLoop.loop().failed(tooFew);
        }
        return FirstEnsemble.degraded(replication, clientLoop, registry).thenApply(ensemble -> {
            if (ensemble == null) {
                throw tooFew;
            }
            return ensemble;
        });
    }

    @Override
    public CompletableFuture<LedgerReader> open(LedgerId ledger, OpenOptions options) {
        return runOn(
                loop(ledger, options),
                (clientLoop, result) -> withMetadata(ledger, options, clientLoop, result, (found, password) -> {
                    QuorumReader reader = QuorumReader.open(ledger, found, password, "", clientLoop);
                    Futures.whenDone(reader.readLastAddConfirmed(), clientLoop.loop(), (confirmed, failure) -> {
                        if (failure != null) {
                            // The reader still works with a lower LAC, and a real problem will surface on the
                            // first read.
                            LOG.debug(
                                    "ledger={} opened without a current last add confirmed: {}",
                                    ledger,
                                    failure.getMessage());
                        }
                        deliver(reader, result);
                    });
                }));
    }

    @Override
    public CompletableFuture<LedgerReader> openKnown(LedgerId ledger, LedgerMetadata known, OpenOptions options) {
        // The real version of the known metadata is not available. With 0, the reader applies every later change.
        return runOn(
                loop(ledger, options),
                (clientLoop, result) -> deliver(
                        QuorumReader.open(
                                ledger,
                                new Versioned<>(known, 0),
                                LedgerAccess.password(known, options),
                                "",
                                clientLoop),
                        result));
    }

    @Override
    public CompletableFuture<LedgerReader> openAndRecover(LedgerId ledger, OpenOptions options) {
        return recover(ledger, any -> {}, options, metadata::readLinearizable);
    }

    @Override
    public CompletableFuture<LedgerReader> checkAndRecover(
            LedgerId ledger, Consumer<LedgerMetadata> check, OpenOptions options) {
        Objects.requireNonNull(check, "the check must not be null");
        return recover(ledger, check, options, metadata::readLikelyOpen);
    }

    private CompletableFuture<LedgerReader> recover(
            LedgerId ledger,
            Consumer<LedgerMetadata> check,
            OpenOptions options,
            BiFunction<LedgerId, Loop, Promise<@Nullable Versioned<LedgerMetadata>>> read) {
        long connection = metadata.connectionId();
        return runOn(
                loop(ledger, options),
                (clientLoop, result) -> ifExists(ledger, read.apply(ledger, clientLoop.loop()), result, found -> {
                    try {
                        check.accept(found.value());
                    } catch (LedgerException rejection) {
                        result.completeExceptionally(rejection);
                        return;
                    }
                    withPassword(
                            ledger,
                            found.value(),
                            options,
                            result,
                            password -> RecoveryRun.start(ledger, found, connection, password, clientLoop)
                                    .onComplete(
                                            done -> deliver(
                                                    QuorumReader.open(
                                                            ledger,
                                                            done.metadata(),
                                                            password,
                                                            done.decisions(),
                                                            clientLoop),
                                                    result),
                                            result::completeExceptionally));
                }));
    }

    @Override
    public CompletableFuture<Void> delete(LedgerId ledger, OpenOptions options) {
        return runOn(
                loop(ledger, options),
                (clientLoop, result) -> new LedgerDeletion(ledger, options, false, clientLoop, result).start());
    }

    @Override
    public CompletableFuture<Void> deleteUnrecoverable(LedgerId ledger, OpenOptions options) {
        return runOn(
                loop(ledger, options),
                (clientLoop, result) -> new LedgerDeletion(ledger, options, true, clientLoop, result).start());
    }

    @Override
    public CompletableFuture<LedgerMetadata> metadata(LedgerId ledger) {
        return runOn(loops.of(ledger.value()), (clientLoop, result) -> {
            readExisting(ledger, clientLoop, result, found -> result.complete(found.value()));
        });
    }

    @Override
    public CompletableFuture<List<RepairHint>> repairHints(LedgerId ledger) {
        return runOn(loops.of(ledger.value()), (clientLoop, result) -> {
            forward(metadata.hints().read(ledger, clientLoop.loop()), "the repair hints could not be read", result);
        });
    }

    @Override
    public CompletableFuture<List<String>> decisions(LedgerId ledger) {
        return runOn(loops.of(ledger.value()), (clientLoop, result) -> {
            forward(
                    clientLoop.traces().load(ledger),
                    "the decision trace of ledger %s could not be read".formatted(ledger),
                    result);
        });
    }

    @Override
    public CompletableFuture<List<LedgerId>> list() {
        return runOn(loops.all().get(0), (clientLoop, result) -> {
            forward(
                    metadata.list(clientLoop.loop())
                            .thenApply(ids ->
                                    Arrays.stream(ids).mapToObj(LedgerId::new).toList()),
                    "the ledgers could not be listed",
                    result);
        });
    }

    @Override
    public CompletableFuture<List<LedgerId>> listFrom(LedgerId first) {
        Objects.requireNonNull(first, "the first id must not be null");
        return runOn(
                loops.all().get(0),
                (clientLoop, result) -> forward(
                        metadata.listFrom(first, clientLoop.loop())
                                .thenApply(ids -> Arrays.stream(ids)
                                        .mapToObj(LedgerId::new)
                                        .toList()),
                        "the ledgers could not be listed",
                        result));
    }

    @Override
    public CompletableFuture<OptionalInt> clusterSize() {
        return runOn(
                loops.all().get(0),
                (clientLoop, result) -> forward(
                        registry.all(clientLoop.loop())
                                .thenApply(all -> all.isEmpty() ? OptionalInt.empty() : OptionalInt.of(all.size())),
                        "the bookies could not be listed",
                        result));
    }

    /** Completes {@code result} as {@code source} completes. Prefixes a failure's message with {@code context}. */
    private static <T> void forward(Promise<T> source, String context, Promise<T> result) {
        source.onComplete(
                result::complete, failure -> result.completeExceptionally(asLedgerException(context, failure)));
    }

    @Override
    public CompletableFuture<Boolean> reachesBookies() {
        return runOn(
                loops.of(0),
                (clientLoop, result) ->
                        new ReachabilityCheck(clientLoop, result).start(ReachabilityCheck.USUAL_ENSEMBLE));
    }

    @Override
    public CompletableFuture<StreamEpochs.Survey> surveyEpochs(List<Long> streams, Duration missed) {
        Objects.requireNonNull(missed, "the missed period must not be null");
        List<Long> ids = List.copyOf(Objects.requireNonNull(streams, "the streams must not be null"));
        return runOn(
                loops.of(0),
                (clientLoop, result) -> new EpochSurvey(clientLoop, ids, missed, epochSurveys, result).start());
    }

    @Override
    public CompletableFuture<Boolean> canCreate(Replication replication) {
        Objects.requireNonNull(replication, "the replication must not be null");
        return runOn(loops.of(0), (clientLoop, result) -> {
            if (replication.ensemble() > Ensemble.SLOTS_MAX) {
                result.complete(false);
                return;
            }
            chooseEnsemble(clientLoop, replication, true)
                    .onComplete(
                            ensemble -> new ReachabilityCheck(clientLoop, result)
                                    .start(ensemble.responsesNeeded(
                                            clientLoop.candidates().writable().size())),
                            failure -> {
                                LOG.debug("no ensemble can be chosen: {}", failure.getMessage());
                                result.complete(false);
                            });
        });
    }

    @Override
    public Metrics metrics() {
        return metrics;
    }

    @Override
    public Loops loops() {
        return loops;
    }

    @Override
    public int payloadBytesMax() {
        return entryLimit.payloadBytesMax();
    }

    @Override
    public void close() {
        closed = true;
        closing.close();
    }

    /**
     * Returns how long a closing client waits for slow bookies. The wait grows with the add timeout, which operators
     * raise where bookies or the network are slow.
     */
    static Duration pendingAddsTimeout(Duration addTimeout) {
        Duration share = addTimeout.multipliedBy(2).dividedBy(5);
        if (share.compareTo(PENDING_ADDS_TIMEOUT_MIN) < 0) {
            return PENDING_ADDS_TIMEOUT_MIN;
        }
        return share.compareTo(PENDING_ADDS_TIMEOUT_MAX) > 0 ? PENDING_ADDS_TIMEOUT_MAX : share;
    }

    /**
     * Ends all writers, readers and recoveries, and waits for them up to a timeout, because a bookie may hang. The wait
     * lets a slow bookie receive the latest entries, which would otherwise have to be re-replicated.
     */
    private void endHandles(Duration timeout) {
        List<CompletableFuture<Void>> all = new ArrayList<>();
        clientLoops.forEach((loop, clientLoop) -> unlessLoopEnded(() -> {
            CompletableFuture<Void> ended = new CompletableFuture<>();
            loop.run(() -> clientLoop.closeHandles().whenComplete((done, loopEnded) -> ended.complete(null)));
            all.add(ended);
        }));
        loops.of(0).await(CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new)), timeout);
    }

    private void closeConnections() {
        watches.forEach(watch -> unlessLoopEnded(watch::close));
        unlessLoopEnded(registry::close);
        clientLoops.forEach((loop, clientLoop) -> unlessLoopEnded(() -> loop.run(clientLoop::close)));
    }

    private static void unlessLoopEnded(Runnable step) {
        try {
            step.run();
        } catch (RejectedExecutionException loopEnded) {
            LOG.debug("an event loop stopped before its client was closed: {}", loopEnded.getMessage());
        }
    }

    /** Reads the metadata, checks the password and calls {@code next}. Fails {@code result} if either step fails. */
    private <T> void withMetadata(
            LedgerId ledger,
            OpenOptions options,
            ClientLoop clientLoop,
            Promise<T> result,
            BiConsumer<Versioned<LedgerMetadata>, Password> next) {
        readExisting(
                ledger,
                clientLoop,
                result,
                found ->
                        withPassword(ledger, found.value(), options, result, password -> next.accept(found, password)));
    }

    private static void withPassword(
            LedgerId ledger, LedgerMetadata found, OpenOptions options, Promise<?> result, Consumer<Password> next) {
        if (LedgerAccess.permits(found, options)) {
            next.accept(LedgerAccess.password(found, options));
        } else {
            result.completeExceptionally(LedgerAccess.unauthorized(ledger));
        }
    }

    /** Passes the ledger's current metadata to {@code next}, or fails {@code result} if it is missing or unreadable. */
    private void readExisting(
            LedgerId ledger, ClientLoop clientLoop, Promise<?> result, Consumer<Versioned<LedgerMetadata>> next) {
        ifExists(ledger, metadata.readLinearizable(ledger, clientLoop.loop()), result, next);
    }

    private static void ifExists(
            LedgerId ledger,
            Promise<@Nullable Versioned<LedgerMetadata>> read,
            Promise<?> result,
            Consumer<Versioned<LedgerMetadata>> next) {
        read.onComplete(
                found -> {
                    if (found == null) {
                        result.completeExceptionally(missing(ledger));
                    } else {
                        next.accept(found);
                    }
                },
                failure -> result.completeExceptionally(MetadataFailures.of(ledger, failure)));
    }

    private Loop loop(LedgerId ledger, OpenOptions options) {
        Objects.requireNonNull(ledger, "the ledger id must not be null");
        Objects.requireNonNull(options, "options must not be null; use OpenOptions.DEFAULT");
        return options.loop() != null ? options.loop() : loops.of(ledger.value());
    }

    /** Runs {@code call} on {@code loop} with a new promise for its result, and returns that promise. */
    private <T> CompletableFuture<T> runOn(Loop loop, BiConsumer<ClientLoop, Promise<T>> call) {
        if (closed) {
            return CompletableFuture.failedFuture(new LedgerException.HandleClosed(
                    Outcome.NOT_APPLIED, "the ledger client is closed; connect again"));
        }
        ClientLoop clientLoop = clientLoops.get(loop);
        Check.argument(clientLoop != null, "the loop %s does not belong to this client", loop.name());
        Promise<T> result = ClientPromise.of(loop);
        try {
            loop.run(() -> result.begin(() -> call.accept(clientLoop, result)));
        } catch (RejectedExecutionException loopEnded) {
            return CompletableFuture.failedFuture(new LedgerException.HandleClosed(
                    Outcome.NOT_APPLIED, "the client was closed, and its loop %s has stopped".formatted(loop.name())));
        }
        return result;
    }

    /** Hands a reader to the caller, or closes it if the caller has cancelled. Runs on the loop of {@code to}. */
    private static void deliver(LedgerReader reader, Promise<LedgerReader> to) {
        if (!to.complete(reader)) {
            reader.close();
        }
    }

    /** Hands a writer to the caller, or abandons it if the caller has cancelled. May be called from any loop. */
    private static void deliver(@Nullable LedgerWriter writer, @Nullable Throwable failure, Promise<LedgerWriter> to) {
        if (writer == null) {
            to.completeExceptionally(Objects.requireNonNull(failure, "neither a writer nor a failure"));
            return;
        }
        to.loop().run(() -> {
            if (!to.complete(writer)) {
                writer.abandon();
            }
        });
    }

    private static LedgerException asLedgerException(String what, @Nullable Throwable failure) {
        return failure instanceof LedgerException typed
                ? typed
                : new LedgerException.MetadataFailed(
                        Outcome.UNKNOWN,
                        "%s: %s; try again".formatted(what, failure == null ? "no response" : failure.getMessage()),
                        failure);
    }

    private static LedgerException missing(LedgerId ledger) {
        return new LedgerException.NoSuchLedger(
                "there is no ledger %s; list the ledgers to see which exist".formatted(ledger));
    }
}
