package io.daybook.bookie.server;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.journal.BulkFile;
import io.daybook.bookie.journal.Journal;
import io.daybook.bookie.journal.JournalCheckpoint;
import io.daybook.bookie.journal.JournalConfig;
import io.daybook.bookie.journal.JournalPosition;
import io.daybook.bookie.journal.JournalReplay;
import io.daybook.bookie.journal.Replayed;
import io.daybook.bookie.storage.CheckpointedLog;
import io.daybook.bookie.storage.StoreReplay;
import io.daybook.bookie.storage.TieredEntryStore;
import io.netty.buffer.ByteBuf;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The journals of a bookie, one per journal directory. Each journal serves the ledgers of some of the serving loops,
 * and has its own checkpoint mark. A flush advances the marks of all journals (R37).
 *
 * <p>The assignment of ledgers to journals can change with each start. That is safe, because all journals are replayed,
 * flushed and released before the bookie registers.
 *
 * <p>If one of several journals fails, its ledgers accept no more entries. The store is flushed immediately, to save
 * the entries that the failed journal has acknowledged. Later keys and fences of those ledgers are made durable by
 * flushing the store, so that clients can still recover the ledgers. When the last journal fails, the bookie exits
 * (R32).
 *
 * <p>Thread safety: as specified by {@link DurableLog}. {@link #open} and {@link #close} may be called from any loop.
 */
final class Journals implements DurableLog {
    private static final Logger LOG = LoggerFactory.getLogger(Journals.class);

    private final List<JournalConfig> configs;
    private final BookieSeams seams;
    private final TieredEntryStore store;
    private final Consumer<BookieException.Stopped> onFailure;
    // The loop of the first journal, which opens and closes all journals.
    private final Loop firstJournalLoop;
    // Filled during startup, before the first append.
    private final List<Journal> journals = new CopyOnWriteArrayList<>();
    // The serving loops; empty until all journals are open.
    private volatile List<Loop> servingLoops = List.of();

    /**
     * @param onFailure called when no journal can acknowledge writes any more
     */
    Journals(
            JournalConfig config,
            BookieSeams seams,
            TieredEntryStore store,
            Consumer<BookieException.Stopped> onFailure) {
        this.configs = config.each();
        this.seams = seams;
        this.store = store;
        this.onFailure = onFailure;
        this.firstJournalLoop = seams.loops().journal();
    }

    // ---- startup

    /**
     * Replays all journals into the store, reopens them for writing, and flushes the replayed records. Completes on
     * {@code caller}.
     */
    Promise<Void> open(Loop caller) {
        Promise<Void> done = caller.promise();
        firstJournalLoop.execute(() -> {
            StoreReplay storeReplay = store.replay(firstJournalLoop);
            List<Replayed> replayed = new ArrayList<>();
            CompletionStage<Void> steps = replay(storeReplay, replayed)
                    .thenCompose(read -> recordLoss(replayed))
                    .thenCompose(noted -> openFrom(0, replayed))
                    .thenCompose(opened -> storeReplay.finish(this::checkpoint));
            done.follow(steps);
        });
        return done;
    }

    private CompletionStage<Void> replay(StoreReplay storeReplay, List<Replayed> replayed) {
        if (replayed.size() == configs.size()) {
            return firstJournalLoop.completed(null);
        }
        return JournalReplay.run(
                        configs.get(replayed.size()),
                        seams.disk(),
                        firstJournalLoop,
                        (group, kind, ledgerId, entryId, payload) ->
                                storeReplay.record(kind, ledgerId, entryId, payload))
                .thenCompose(found -> {
                    replayed.add(found);
                    return replay(storeReplay, replayed);
                });
    }

    /**
     * Marks the store as suspect if a journal has lost records. This must be durable before the journal is reopened, or
     * a crash would erase the evidence of the loss (R79).
     */
    private CompletionStage<Void> recordLoss(List<Replayed> replayed) {
        boolean loss = false;
        for (Replayed each : replayed) {
            if (each instanceof Replayed.Corrupt corrupt) {
                LOG.error(
                        "the journal has lost records: {} at {}; the damaged files are kept",
                        corrupt.why(),
                        corrupt.where());
                loss = true;
            }
        }
        return loss ? store.markSuspect(firstJournalLoop) : firstJournalLoop.completed(null);
    }

    private CompletionStage<Void> openFrom(int index, List<Replayed> replayed) {
        if (index == configs.size()) {
            servingLoops = seams.loops().serving().all();
            return firstJournalLoop.completed(null);
        }
        Promise<Journal> opened = firstJournalLoop.promise();
        opened.follow(Journal.open(
                configs.get(index),
                store.adoptionTarget(),
                seams.disk(),
                seams.entropy(),
                seams.loops().journals().all().get(index),
                seams.loops().journalFiles().all().get(index),
                replayed.get(index),
                failure -> onJournalFailed(configs.get(index).directory(), failure),
                seams.metrics()));
        return opened.thenCompose(journal -> {
            journals.add(journal);
            return openFrom(index + 1, replayed);
        });
    }

    private CompletionStage<CheckpointedLog.Checkpoint> checkpoint(Loop caller) {
        List<JournalCheckpoint> parts = new ArrayList<>();
        Promise<Void> taken = caller.completed(null);
        for (Journal journal : journals) {
            Promise<JournalCheckpoint> part = journal.checkpoint(caller);
            taken = taken.thenCompose(before -> part).thenAccept(parts::add);
        }
        return taken.thenApply(all -> new CombinedCheckpoint(parts));
    }

    /** The checkpoints of all journals. */
    private final class CombinedCheckpoint implements CheckpointedLog.Checkpoint {
        // In the order of the journals.
        private final List<JournalCheckpoint> parts;

        CombinedCheckpoint(List<JournalCheckpoint> parts) {
            this.parts = parts;
        }

        @Override
        public List<BulkFile> bulkFiles() {
            return parts.stream().flatMap(part -> part.bulkFiles().stream()).toList();
        }

        @Override
        public void onCachesRotated() {
            journals.forEach(Journal::onCachesRotated);
        }

        @Override
        public CompletionStage<Void> release(Loop caller) {
            CompletableFuture<?>[] released = new CompletableFuture<?>[parts.size()];
            for (int i = 0; i < released.length; i++) {
                released[i] =
                        Journals.this.release(journals.get(i), parts.get(i).position(), caller);
            }
            return CompletableFuture.allOf(released);
        }
    }

    /**
     * Advances a journal's mark. A failed journal keeps its old mark. That is harmless: the next start only replays
     * more records than necessary.
     */
    private CompletableFuture<Void> release(Journal journal, JournalPosition written, Loop caller) {
        if (journals.size() > 1 && !journal.takesEntries(caller)) {
            return caller.completed(null);
        }
        return journal.release(written, caller).exceptionally(failure -> {
            if (journals.size() == 1) {
                throw new CompletionException(Futures.cause(failure));
            }
            // The journal stops because of this failure, and reports it to onJournalFailed.
            return null;
        });
    }

    // ---- failure and shutdown

    private void onJournalFailed(Path directory, BookieException.Stopped failure) {
        boolean hasWorkingJournal =
                !servingLoops.isEmpty() && journals.stream().anyMatch(each -> each.takesEntries(firstJournalLoop));
        if (!hasWorkingJournal) {
            onFailure.accept(failure);
            return;
        }
        LOG.error(
                "journal directory {} has failed: {}. Its ledgers accept no more entries on this bookie, which continues with its other journals. Stop the bookie, replace the disk, run 'daybook bookie rejoin BOOKIE --config bookie.yaml', and start it. To start it without checking the other copies, use --set bookie.accept-data-loss=true",
                directory,
                String.valueOf(failure.getCause()));
        // The acknowledged entries are still in the write cache. The store itself reports a failed flush.
        store.flush(firstJournalLoop);
    }

    /** Makes the queued records durable and closes all journals. Completes on {@code caller}. */
    Promise<Void> close(Loop caller) {
        Promise<Void> closed = caller.promise();
        firstJournalLoop.execute(() -> closed.follow(CompletableFuture.allOf(journals.stream()
                .map(journal -> journal.close(firstJournalLoop))
                .toArray(CompletableFuture<?>[]::new))));
        return closed;
    }

    /** Tells the journals whether a disk is nearly full. */
    void setLowOnSpace(boolean on) {
        journals.forEach(journal -> journal.setLowOnSpace(on));
    }

    /** Returns the directories of the journals that have not failed. */
    List<Path> directories() {
        List<Path> working = new ArrayList<>();
        for (int i = 0; i < journals.size(); i++) {
            if (journals.get(i).takesEntries(firstJournalLoop)) {
                working.add(configs.get(i).directory());
            }
        }
        return working;
    }

    // ---- DurableLog

    /** Returns the log that ledgers write to. A single journal is returned directly, which avoids the dispatch. */
    DurableLog log() {
        return journals.size() == 1 ? journals.get(0) : this;
    }

    private Journal journalOf(Loop owner) {
        List<Loop> loops = servingLoops;
        for (int i = 0; i < loops.size(); i++) {
            if (loops.get(i) == owner) {
                return journals.get(i % journals.size());
            }
        }
        throw new IllegalArgumentException("loop %s owns no ledgers".formatted(owner.name()));
    }

    @Override
    public boolean takesEntries(Loop owner) {
        return journalOf(owner).takesEntries(owner);
    }

    @Override
    public void append(
            Kind kind, long ledgerId, long entryId, @Nullable ByteBuf payload, Loop caller, Completion completion) {
        Journal journal = journalOf(caller);
        if (journal.takesEntries(caller) || kind == Kind.ENTRY || kind == Kind.LAC) {
            journal.append(kind, ledgerId, entryId, payload, caller, completion);
            return;
        }
        if (payload != null) {
            payload.release();
        }
        // The journal has failed. The caller has already put this key, fence or suspect flag into the store, so a flush
        // makes it durable.
        Futures.whenDone(
                store.flush(caller),
                caller,
                (flushed, failure) -> completion.done(failure == null ? null : reason(failure)));
    }

    private static BookieException reason(Throwable failure) {
        return failure instanceof BookieException known
                ? known
                : new BookieException.Stopped("a flush failed: " + failure.getMessage(), failure);
    }

    @Override
    public void appendAll(ByteBuf entries, int count, Loop caller, Completion completion) {
        journalOf(caller).appendAll(entries, count, caller, completion);
    }

    @Override
    public void barrier(Loop caller, Completion completion) {
        journalOf(caller).barrier(caller, completion);
    }
}
