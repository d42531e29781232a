package io.daybook.bookie.journal;

import io.daybook.base.error.Check;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.metrics.Metrics;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFullException;
import io.daybook.base.seam.Entropy;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.journal.JournalDirectory.NoSpaceException;
import io.netty.buffer.ByteBuf;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A bookie's write-ahead log. It makes records durable in arrival order, with one write and one sync per group (group
 * commit), and then acknowledges the group.
 *
 * <p>A group consists of whatever was queued while the previous group was being synced. The journal never waits for a
 * group to fill. A second loop prepares the next file while the current one is written. After a restart, that
 * preparation starts only when one of these happens: a released file can be recycled, a quarter of the first file is
 * used, or an entry does not fit.
 *
 * <p><b>Bulk load.</b> While {@link BulkLoadDetector} reports bulk load, the journal writes to bulk files, which the
 * next flush adopts as entry logs (see {@link #checkpoint}). Only the kind of file differs: groups, their order, their
 * acknowledgement and their replay are the same.
 *
 * <p><b>Threads.</b> The public methods may be called from any loop. All other state is confined to the journal loop.
 *
 * <p><b>Buffers.</b> {@link #append} takes ownership of {@code payload} and always releases it.
 *
 * <p><b>Failure.</b> A failed write or sync is permanent, because the state of the disk is then unknown (R32). All
 * pending and later appends fail with {@link BookieException.Stopped}, and the listener stops the bookie unless the
 * bookie has other journals. A full disk is not permanent: entries are rejected with {@link BookieException.Overloaded}
 * until space is free, while fences and keys use reserved space (R31).
 */
public final class Journal implements DurableLog {
    // The idle time after which an idle marker (an empty group; see scheduleMarker) is written. The marker must be
    // written within 100 ms of the last group (R36).
    private static final long MARKER_DELAY_NANOS = 50_000_000;

    private final JournalConfig config;
    private final Loop loop;
    private final JournalDirectory directory;
    private final Listener listener;
    private final Runnable onDiskFull;
    private final AppendQueue queue;
    private final GroupBuffer buffer;
    private final JournalMetrics metrics;
    private final BulkHandover handover = new BulkHandover();
    private final JournalFileSizer sizer = new JournalFileSizer();
    // Null if the store cannot adopt files.
    private final @Nullable BulkLoadDetector detector;

    // Set once, by the journal loop.
    private volatile BookieException.@Nullable Stopped failure;
    private volatile JournalPosition written;

    // The current file. This field and all below are used only on the journal loop.
    private JournalFile file;
    // The checksum mask of the current file.
    private int mask;
    // The end of the last durable group.
    private JournalPosition synced;
    private @Nullable JournalFile next;
    private boolean preparing;
    // Whether replacing the next file with a bulk file has been attempted.
    private boolean bulkFileRequested;
    // When the current file was started.
    private long fileStartNanos;
    // How long the previous file was in use, or 0 if there was none.
    private long previousFileNanos;
    // Whether the disk is too full for the next file.
    private boolean diskFull;
    // The pending retry of the next file's preparation on a full disk.
    private Loop.@Nullable Timer retry;
    // Whether a group is being written or synced.
    private boolean commitInFlight;
    // Whether the last group still needs a later group or marker that records its sync.
    private boolean markerDue;
    private boolean markerScheduled;
    // When the last group became durable.
    private long lastSyncNanos;
    private @Nullable Promise<Void> closing;

    private Journal(
            JournalConfig config,
            Loop loop,
            JournalDirectory directory,
            JournalPosition tail,
            JournalFile first,
            @Nullable AdoptionTarget target,
            Listener listener,
            Metrics metrics) {
        this.config = config;
        this.loop = loop;
        this.directory = directory;
        this.listener = listener;
        this.queue = new AppendQueue(config.queueSizeMax().bytes());
        this.buffer = new GroupBuffer(config.groupSizeMax().intBytes());
        this.metrics = new JournalMetrics(metrics, config.directory().toString(), queue);
        this.onDiskFull = target == null ? () -> {} : target.onDiskFull();
        this.detector = target != null
                ? new BulkLoadDetector(
                        config.fileSizeMax().bytes(), loop.clock().nanos())
                : null;
        this.synced = tail;
        this.file = first;
        this.mask = JournalFormat.mask(first.number(), directory.salt());
        this.written = first.position();
    }

    /** Notified once, on the journal loop, when the journal has failed permanently (R32). */
    public interface Listener {
        void onStopped(BookieException.Stopped failure);
    }

    /** Opens a journal that never uses bulk files. The parameters are those of the other {@code open} method. */
    public static Promise<Journal> open(
            JournalConfig config,
            Disk disk,
            Entropy entropy,
            Loop loop,
            Loop files,
            Replayed replayed,
            Listener listener,
            Metrics metrics) {
        return open(config, null, disk, entropy, loop, files, replayed, listener, metrics);
    }

    /**
     * Opens a journal after replay. New records go to a file that has no groups yet (R33). After an unclean shutdown,
     * the caller must flush the replayed records and release {@link #writtenPosition} before the bookie registers.
     *
     * @param target the store that can adopt bulk files, or null to use none
     * @param loop the journal loop, which may block
     * @param files a second loop that may block, which prepares files and writes the mark
     * @param replayed the result of replaying this journal
     * @param metrics the registry for the journal's metrics
     * @return a promise that completes on {@code loop}, or fails with {@link BookieException.Refused}
     */
    public static Promise<Journal> open(
            JournalConfig config,
            @Nullable AdoptionTarget target,
            Disk disk,
            Entropy entropy,
            Loop loop,
            Loop files,
            Replayed replayed,
            Listener listener,
            Metrics metrics) {
        Promise<Journal> promise = loop.promise();
        files.execute(() -> JournalDirectory.open(config, target, disk, entropy, files, replayed)
                .thenAccept(directory -> loop.execute(() -> directory
                        .prepare(JournalFileSizer.FILE_BYTES_MIN, 0, false, loop)
                        .thenAccept(first -> promise.complete(
                                new Journal(config, loop, directory, replayed.tail(), first, target, listener, metrics)
                                        .start(replayed.salt() == 0)))
                        .exceptionally(failure -> failOpen(promise, config, failure))))
                .exceptionally(failure -> failOpen(promise, config, failure)));
        return promise;
    }

    private static @Nullable Void failOpen(Promise<Journal> promise, JournalConfig config, Throwable failure) {
        Throwable cause = Futures.cause(failure);
        promise.completeExceptionally(new BookieException.Refused(
                "the journal in %s cannot be opened: %s; check that disk, then start again"
                        .formatted(config.directory(), cause instanceof IOException io ? FileReason.of(io) : cause),
                cause));
        return null;
    }

    private Journal start(boolean isNew) {
        fileStartNanos = loop.clock().nanos();
        if (isNew) {
            // In a new journal, no file will be available for recycling for a long time, so prepare the next file now.
            prepareNext();
        }
        return this;
    }

    // ---- methods that any loop may call

    @Override
    public void append(
            Kind kind, long ledgerId, long entryId, @Nullable ByteBuf payload, Loop caller, Completion completion) {
        submit(new PendingAppend(kind, ledgerId, entryId, payload, caller, completion));
    }

    @Override
    public void appendAll(ByteBuf entries, int count, Loop caller, Completion completion) {
        submit(PendingAppend.group(entries, count, caller, completion));
    }

    @Override
    public boolean takesEntries(Loop owner) {
        return failure == null;
    }

    @Override
    public void barrier(Loop caller, Completion completion) {
        submit(new PendingAppend(null, 0, 0, null, caller, completion));
    }

    private void submit(PendingAppend append) {
        BookieException.Stopped stopped = failure;
        if (stopped != null) {
            append.releasePayload();
            append.completion.done(stopped);
            return;
        }
        append.generation = handover.generation();
        if (append.bodyLength() > JournalFormat.BODY_MAX || !queue.offer(append)) {
            String size = append.payloadLength() + " bytes";
            append.releasePayload();
            append.completion.done(new BookieException.Overloaded(
                    "journal %s rejected %s of ledger %s entry %s: %s bytes are already queued, and the limit is %s; retry later"
                            .formatted(
                                    config.directory(),
                                    size,
                                    append.ledgerId,
                                    append.entryId,
                                    queue.bytes(),
                                    config.queueSizeMax())));
            return;
        }
        if (queue.mustWake()) {
            loop.execute(this::processQueue);
        }
    }

    /**
     * Returns the end of the durable records, for use with {@link #release}. All records below this position were
     * appended before this call. Queued and in-flight records will be above it.
     */
    public JournalPosition writtenPosition() {
        return written;
    }

    /**
     * Takes a checkpoint for a flush. If the current file is a bulk file, the journal first finishes it, so that the
     * flush can adopt it. The promise completes on {@code caller}, and never fails.
     */
    public Promise<JournalCheckpoint> checkpoint(Loop caller) {
        // Read the position first, so that it cannot lie beyond a bulk file that the next line misses.
        JournalPosition position = written;
        if (!handover.isActive() || failure != null) {
            return caller.completed(new JournalCheckpoint(position, List.of()));
        }
        Promise<JournalCheckpoint> checkpoint = caller.promise();
        loop.execute(() -> {
            handover.request(file, checkpoint);
            processQueue();
        });
        return checkpoint;
    }

    /**
     * Declares that the write caches have been rotated, so that the entries of later appends belong to the next flush.
     * Must always be called on the same loop.
     */
    public void onCachesRotated() {
        handover.nextGeneration();
    }

    /**
     * Declares that all records below {@code position} are durable elsewhere. Replay can then start there, and earlier
     * files can be recycled (R37). A position below one that was already released has no effect.
     *
     * @param position a result of {@link #writtenPosition}
     * @return a promise that completes on {@code caller} when the new mark is durable
     */
    public Promise<Void> release(JournalPosition position, Loop caller) {
        JournalPosition known = written;
        Check.argument(
                position.compareTo(known) <= 0,
                "the journal is written up to %s and cannot be released up to %s",
                known,
                position);
        Promise<Void> promise = directory.release(position, known.file(), caller);
        promise.whenComplete((released, failed) -> {
            if (failed != null) {
                loop.execute(() -> stop("the mark could not be moved to " + position, failed));
            } else {
                loop.execute(() -> {
                    sizer.onRelease(position);
                    // The release may have freed disk space or a file to recycle.
                    prepareNext();
                });
            }
        });
        return promise;
    }

    /** Sets whether any disk of the bookie is nearly full. If so, the journal keeps no spare files. */
    public void setLowOnSpace(boolean on) {
        directory.setLowOnSpace(on);
    }

    /**
     * Makes the queued records durable and closes the journal, which then rejects appends. Completes on {@code caller}.
     */
    public Promise<Void> close(Loop caller) {
        Promise<Void> promise = caller.promise();
        loop.execute(() -> {
            Promise<Void> closed = closing;
            if (closed == null) {
                closed = loop.promise();
                closing = closed;
                processQueue();
            }
            closed.whenComplete((done, failed) -> promise.complete(null));
        });
        return promise;
    }

    // ---- the journal loop

    /** Starts to commit the next group, unless a commit is in flight. */
    private void processQueue() {
        while (!commitInFlight) {
            if (failure != null) {
                handover.completeAllRequests(written, file);
                refuseQueued();
                if (closing != null && !closing.isDone()) {
                    finishClosing(closing);
                }
                return;
            }
            switchFileIfDue();
            var group = new JournalGroup();
            boolean needsNextFile = fillGroup(group);
            if (buffer.records() > 0) {
                commit(group);
                // The end of the commit schedules this method again, after the loop's other tasks.
                return;
            } else if (!group.isEmpty()) {
                // The group has only barriers, and all earlier records are durable.
                group.complete(null);
            } else if (handover.hasRequests()
                    && !handover.isWaitingFor(file)
                    && file.remaining() >= JournalFormat.BLOCK) {
                // The checkpoint needs a group in the new file.
                writeMarker();
                return;
            } else if (needsNextFile) {
                prepareNext();
                // This method is scheduled again when the next file is ready.
                return;
            } else if (closing != null) {
                finishClosing(closing);
                return;
            } else if (queue.sleep()) {
                return;
            }
        }
    }

    /** Changes the kind of file when the load has changed, and finishes a bulk file when a checkpoint waits for it. */
    private void switchFileIfDue() {
        JournalFile ready = next;
        if (ready != null && closing == null) {
            if (ready.isBulk() ? !isBulkLoad() : isBulkLoad() && !bulkFileRequested) {
                bulkFileRequested = true;
                next = null;
                awaitNextFile(directory.replace(ready, loop));
            } else if (ready.isBulk() != file.isBulk()
                    || handover.isWaitingFor(file)
                    || (handover.hasRequests() && file.remaining() < JournalFormat.BLOCK)) {
                roll(ready);
            }
        }
        if (diskFull || closing != null) {
            handover.completeAllRequests(written, file);
        } else {
            handover.completeDueRequests(written, file);
        }
    }

    private boolean isBulkLoad() {
        return detector != null && detector.isBulkLoad();
    }

    /**
     * Moves queued appends into the buffer, up to the size limit of a group or the end of the file.
     *
     * @return true if an append has to wait for the next file
     */
    private boolean fillGroup(JournalGroup group) {
        var refused = new JournalGroup();
        long charge = 0;
        boolean needsNextFile = false;
        for (PendingAppend head = queue.peek(); head != null; head = queue.peek()) {
            if (head.kind != null) {
                int length = buffer.lengthWith(head.records, head.payloadLength());
                boolean first = buffer.records() == 0;
                boolean fits = length <= spaceFor(head) || (first && file.takesAnySize());
                if (!fits && first && next != null) {
                    roll(next);
                    continue;
                }
                if (!fits) {
                    if (!first) {
                        break;
                    }
                    if (!diskFull && (file.isBulk() || !file.isEmpty())) {
                        needsNextFile = true;
                        break;
                    }
                    queue.remove();
                    charge += head.charge();
                    refused.add(head);
                    continue;
                }
                if (!first && length > config.groupSizeMax().bytes()) {
                    break;
                }
            }
            queue.remove();
            charge += head.charge();
            if (head.kind != null) {
                if (buffer.records() == 0) {
                    buffer.runs().startGroup(file);
                }
                buffer.add(head, file.records() + buffer.records(), mask);
            }
            group.add(head);
        }
        queue.releaseBytes(charge);
        if (!refused.isEmpty()) {
            if (!diskFull) {
                // The append does not fit into an empty file. The first file is small if the bookie started on a nearly
                // full disk, so the next file may be large enough for a retry.
                prepareNext();
            }
            refused.complete(new BookieException.Overloaded(
                    "journal %s is out of space: file %s is full and no further file is available; free up space on that disk"
                            .formatted(config.directory(), file.number())));
        }
        return needsNextFile;
    }

    private long spaceFor(PendingAppend append) {
        return next != null || append.mayUseReserve() ? file.remaining() : file.remaining() - file.reserve();
    }

    /** Writes and syncs the buffered group. Callers are acknowledged only after the sync. */
    private void commit(JournalGroup group) {
        commitInFlight = true;
        int records = buffer.records();
        JournalPosition at = file.position();
        ByteBuf bytes = buffer.seal(at, file.records(), synced, mask);
        int size = bytes.readableBytes();
        long startNanos = loop.clock().nanos();
        Futures.whenDone(file.write(bytes, records), loop, (done, writeFailed) -> {
            if (writeFailed instanceof DiskFullException && file.isBulk()) {
                retryInNextFile(group, at);
            } else if (writeFailed != null) {
                failGroup(group, "a write at " + at + " failed", writeFailed);
            } else {
                long written = loop.clock().nanos();
                metrics.write.record(written - startNanos);
                Futures.whenDone(file.sync(), loop, (durable, syncFailed) -> {
                    if (syncFailed != null) {
                        failGroup(group, "a sync of file " + at.file() + " failed", syncFailed);
                    } else {
                        lastSyncNanos = loop.clock().nanos();
                        recordMetrics(lastSyncNanos - written, size, records, at);
                        if (records > 0) {
                            trackBulkData(size);
                        }
                        finish(group, records == 0);
                    }
                });
            }
        });
    }

    private void trackBulkData(int groupBytes) {
        handover.addRuns(buffer.runs().runs());
        if (detector != null) {
            detector.onGroup(groupBytes, buffer.runs().bulkBytes(), queue.peek() != null, lastSyncNanos);
        }
    }

    /**
     * Handles a full disk during a write to a bulk file. The file ends before the group, and the group's appends are
     * written to the standby file. Replay treats the failed write like a torn one.
     */
    private void retryInNextFile(JournalGroup group, JournalPosition at) {
        commitInFlight = false;
        onDiskFull.run();
        file.endAt(at.offset());
        queue.putBack(group.dissolve());
        Objects.requireNonNull(detector).reset(loop.clock().nanos());
        scheduleMarker(MARKER_DELAY_NANOS);
        loop.execute(this::processQueue);
    }

    private void recordMetrics(long syncNanos, int size, int records, JournalPosition at) {
        metrics.sync.record(syncNanos);
        metrics.bytes.add(size);
        metrics.records.add(records);
        metrics.slow.took(syncNanos, lastSyncNanos, () -> "a sync of %d bytes at %s".formatted(size, at));
    }

    /** Acknowledges a group that has just become durable. */
    private void finish(JournalGroup group, boolean marker) {
        commitInFlight = false;
        if (failure != null) {
            // Another failure stopped the journal while this group was in flight.
            group.complete(failure);
        } else {
            synced = file.position();
            written = synced;
            markerDue = !marker;
            group.complete(null);
            scheduleMarker(MARKER_DELAY_NANOS);
            if (file.isQuarterFull()) {
                if (preparing) {
                    directory.speedUp();
                } else if (!diskFull) {
                    prepareNext();
                }
            }
        }
        loop.execute(this::processQueue);
    }

    private void failGroup(JournalGroup group, String what, Throwable cause) {
        commitInFlight = false;
        stop(what, cause);
        BookieException.Stopped stopped = failure;
        Check.state(stopped != null, "the journal was not stopped after a failed commit");
        group.complete(stopped);
        // If another failure stopped the journal first, the queue could not be processed during this commit.
        loop.execute(this::processQueue);
    }

    /** Stops the journal permanently, so that all pending and later appends fail (R32). */
    private void stop(String what, Throwable cause) {
        if (failure != null) {
            return;
        }
        Throwable reason = Futures.cause(cause);
        var stopped = new BookieException.Stopped(
                "journal %s stopped: %s (%s); nothing is acknowledged any more, check the disk and restart the bookie"
                        .formatted(config.directory(), what, reason),
                reason);
        failure = stopped;
        listener.onStopped(stopped);
        loop.execute(this::processQueue);
    }

    private void refuseQueued() {
        do {
            var group = new JournalGroup();
            long charge = 0;
            for (PendingAppend head = queue.peek(); head != null; head = queue.peek()) {
                queue.remove();
                charge += head.charge();
                group.add(head);
            }
            queue.releaseBytes(charge);
            group.complete(failure);
        } while (!queue.sleep());
    }

    // ---- idle markers

    /**
     * Schedules an idle marker: an empty group whose header records that the previous group was synced. Without the
     * marker, replay could not distinguish a corrupt last group from a torn write (R36).
     */
    private void scheduleMarker(long delay) {
        if (markerDue && !markerScheduled) {
            markerScheduled = true;
            loop.schedule(delay, () -> {
                markerScheduled = false;
                long idle = loop.clock().nanos() - lastSyncNanos;
                if (idle < MARKER_DELAY_NANOS) {
                    scheduleMarker(MARKER_DELAY_NANOS - idle);
                } else if (!commitInFlight && failure == null) {
                    writeMarker();
                }
            });
        }
    }

    private void writeMarker() {
        if (file.remaining() < JournalFormat.BLOCK) {
            if (next == null) {
                scheduleMarker(MARKER_DELAY_NANOS);
                return;
            }
            roll(next);
        }
        commit(new JournalGroup());
    }

    // ---- the next file

    private void prepareNext() {
        if (preparing || next != null || failure != null) {
            return;
        }
        long nanos = diskFull || file.isQuarterFull() ? 0 : previousFileNanos / 4;
        awaitNextFile(directory.prepare(sizer.nextFileBytes(), nanos, isBulkLoad(), loop));
    }

    private void awaitNextFile(Promise<JournalFile> preparation) {
        preparing = true;
        Futures.whenDone(preparation, loop, (ready, failed) -> {
            preparing = false;
            if (ready != null && failure == null) {
                next = ready;
                diskFull = false;
            } else if (ready != null) {
                // The journal was stopped in the meantime.
                ready.close();
            } else if (failed instanceof NoSpaceException noSpace) {
                diskFull = true;
                onDiskFull.run();
                if (retry != null) {
                    // The retry timer is still pending if a call of release() triggered this attempt.
                    retry.cancel();
                }
                retry = loop.schedule(noSpace.retryNanos, this::prepareNext);
            } else if (failed != null && !(failed instanceof CancellationException)) {
                stop("the next file could not be prepared", failed);
            }
            loop.execute(this::processQueue);
        });
    }

    private void roll(JournalFile to) {
        file.close().exceptionally(failed -> {
            stop("the file before file " + to.number() + " could not be closed", failed);
            return null;
        });
        long now = loop.clock().nanos();
        previousFileNanos = now - fileStartNanos;
        fileStartNanos = now;
        if (!file.isBulk()) {
            sizer.onFileFinished(file.position());
        }
        handover.onRoll(file, mask, to);
        metrics.bulk.set(to.isBulk() ? 1 : 0);
        bulkFileRequested = false;
        file = to;
        mask = JournalFormat.mask(to.number(), directory.salt());
        next = null;
        prepareNext();
    }

    private void finishClosing(Promise<Void> closed) {
        if (markerDue && failure == null && (file.remaining() >= JournalFormat.BLOCK || next != null)) {
            writeMarker();
            return;
        }
        if (preparing) {
            // This method runs again when the preparation has ended.
            directory.stopPreparing();
            return;
        }
        if (failure == null) {
            failure = new BookieException.Stopped("journal %s was closed".formatted(config.directory()));
        }
        refuseQueued();
        JournalFile unused = next;
        next = null;
        CompletableFuture<Void> closedNext = unused == null ? CompletableFuture.completedFuture(null) : unused.close();
        file.close().thenCompose(done -> closedNext).whenComplete((done, failed) -> closed.complete(null));
    }
}
