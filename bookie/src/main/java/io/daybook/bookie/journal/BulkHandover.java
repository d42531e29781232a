package io.daybook.bookie.journal;

import io.daybook.base.exec.Promise;
import java.util.ArrayList;
import java.util.List;

/**
 * Collects a journal's bulk files, and hands them to the flush that requests the next checkpoint.
 *
 * <p>A file is handed over only after a group in a later file is durable. The flush truncates the file, and replay
 * then uses the header of that later group to determine where the file must end.
 *
 * <p>Thread safety: confined to the journal loop, except for {@link #isActive}, {@link #generation} and
 * {@link #nextGeneration}.
 */
final class BulkHandover {
    private record Finished(long number, BulkFile file) {}

    /** A requested checkpoint, which is due when a group is durable in a file after {@code afterFile}. */
    private record Request(long afterFile, Promise<JournalCheckpoint> result) {}

    // The runs of the current file.
    private final List<JournalRun> runs = new ArrayList<>();
    private final List<Finished> finished = new ArrayList<>();
    private final List<Request> requests = new ArrayList<>();

    private volatile boolean active;
    // Changed only by the flush loop.
    private volatile int generation;

    /** Returns whether a bulk file is being written or has not been handed over yet. */
    boolean isActive() {
        return active;
    }

    /** Returns the number of times that the write caches have been rotated. */
    int generation() {
        return generation;
    }

    @SuppressWarnings("NonAtomicVolatileUpdate")
    void nextGeneration() {
        generation++;
    }

    /** Adds the runs of a group that has become durable in the current file. */
    void addRuns(List<JournalRun> groupRuns) {
        if (!groupRuns.isEmpty()) {
            runs.addAll(groupRuns);
        }
    }

    /** Records that the journal has finished the file {@code from}, whose checksum mask is {@code mask}. */
    void onRoll(JournalFile from, int mask, JournalFile to) {
        if (!runs.isEmpty()) {
            finished.add(new Finished(
                    from.number(), new BulkFile(from.path(), from.position().offset(), mask, runs)));
            runs.clear();
        }
        active = to.isBulk() || !finished.isEmpty();
    }

    /** Requests a checkpoint that covers all runs so far. {@link #completeDueRequests} completes {@code result}. */
    void request(JournalFile current, Promise<JournalCheckpoint> result) {
        long lastFinished = finished.isEmpty() ? 0 : finished.getLast().number();
        requests.add(new Request(runs.isEmpty() ? lastFinished : current.number(), result));
    }

    /** Returns whether a checkpoint is waiting. */
    boolean hasRequests() {
        return !requests.isEmpty();
    }

    /** Returns whether a checkpoint is waiting for the journal to finish {@code current}. */
    boolean isWaitingFor(JournalFile current) {
        return hasRequests() && requests.getLast().afterFile() == current.number();
    }

    /** Completes the checkpoints whose files lie below {@code synced}, the end of the last durable group. */
    void completeDueRequests(JournalPosition synced, JournalFile current) {
        while (hasRequests() && requests.get(0).afterFile() < synced.file()) {
            complete(requests.remove(0), synced, current);
        }
    }

    /** Completes all checkpoints, because no further file can be started. The flush copies the remaining entries. */
    void completeAllRequests(JournalPosition synced, JournalFile current) {
        while (hasRequests()) {
            complete(requests.remove(0), synced, current);
        }
    }

    private void complete(Request request, JournalPosition synced, JournalFile current) {
        List<BulkFile> files = finished.stream()
                .filter(each -> each.number() < synced.file())
                .map(each -> withCurrentRuns(each.file()))
                .toList();
        finished.removeIf(each -> each.number() < synced.file());
        active = current.isBulk() || !finished.isEmpty();
        request.result().complete(new JournalCheckpoint(synced, files));
    }

    /**
     * Removes the runs whose entries an earlier flush has taken. The write cache may hold different entries under the
     * same ids, for example if the ledger has been deleted and created again.
     */
    private BulkFile withCurrentRuns(BulkFile file) {
        int wanted = generation;
        List<JournalRun> current =
                file.runs().stream().filter(run -> run.generation() == wanted).toList();
        return new BulkFile(file.path(), file.end(), file.mask(), current);
    }
}
