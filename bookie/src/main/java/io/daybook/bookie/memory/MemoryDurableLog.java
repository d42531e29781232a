package io.daybook.bookie.memory;

import io.daybook.base.exec.Loop;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory journal with group commit. After a simulated sync delay, each group of records is added to the
 * {@link DurableRecords}, which survive a crash.
 *
 * <p>For simulations only: the class is not thread-safe, and all calls must come from the simulated loops of one node.
 */
public final class MemoryDurableLog implements DurableLog {
    private static final long SYNC_NANOS = TimeUnit.MICROSECONDS.toNanos(100);

    private final DurableRecords durable;
    private final Loop journal;
    private final int queueMax;
    private final long syncNanos;

    private List<Pending> queue = new ArrayList<>();
    private boolean syncing;
    private @Nullable String syncFailure;
    private BookieException.@Nullable Stopped stopped;
    private boolean held;
    private boolean overloaded;
    private int syncs;

    /**
     * Creates a journal that runs on the loop {@code journal}, and rejects appends while {@code queueMax} records are
     * queued.
     */
    public MemoryDurableLog(DurableRecords durable, Loop journal, int queueMax) {
        this(durable, journal, queueMax, SYNC_NANOS);
    }

    /** Creates a journal whose syncs take {@code syncNanos}. */
    public MemoryDurableLog(DurableRecords durable, Loop journal, int queueMax, long syncNanos) {
        this.durable = durable;
        this.journal = journal;
        this.queueMax = queueMax;
        this.syncNanos = syncNanos;
    }

    @Override
    public void append(
            Kind kind, long ledgerId, long entryId, @Nullable ByteBuf payload, Loop caller, Completion completion) {
        byte[] bytes = null;
        if (payload != null) {
            bytes = ByteBufUtil.getBytes(payload);
            payload.release();
        }
        enqueue(new Pending(new Record(kind, ledgerId, entryId, bytes), caller, completion));
    }

    @Override
    public void appendAll(ByteBuf entries, int count, Loop caller, Completion completion) {
        PerEntryOperations.appendAll(this, entries, count, caller, completion);
    }

    @Override
    public void barrier(Loop caller, Completion completion) {
        enqueue(new Pending(null, caller, completion));
    }

    /** Fails the next sync, which stops this journal permanently (R32). */
    public void failNextSync(String reason) {
        syncFailure = reason;
    }

    /** Returns whether a sync has failed, or the next one will. */
    public boolean failed() {
        return stopped != null || syncFailure != null;
    }

    /** Suspends or resumes syncing. */
    public void hold(boolean on) {
        held = on;
        if (!on && !queue.isEmpty() && !syncing) {
            startSync();
        }
    }

    /** Sets whether appends are rejected as if the queue were full. */
    public void overloaded(boolean on) {
        overloaded = on;
    }

    /** Returns the number of syncs so far. */
    public int syncs() {
        return syncs;
    }

    private void enqueue(Pending pending) {
        if (stopped != null) {
            pending.completion.done(stopped);
        } else if (overloaded || queue.size() >= queueMax) {
            pending.completion.done(new BookieException.Overloaded("the journal in memory is full; retry later"));
        } else {
            queue.add(pending);
            if (!syncing && !held) {
                startSync();
            }
        }
    }

    private void startSync() {
        syncing = true;
        journal.execute(() -> {
            List<Pending> group = queue;
            queue = new ArrayList<>();
            journal.schedule(syncNanos, () -> finishSync(group));
        });
    }

    private void finishSync(List<Pending> group) {
        syncing = false;
        syncs++;
        if (syncFailure != null) {
            stopped = new BookieException.Stopped("the journal in memory failed: " + syncFailure, null);
            group.addAll(queue);
            queue = new ArrayList<>();
        } else {
            for (Pending each : group) {
                if (each.record != null) {
                    durable.add(each.record);
                }
            }
        }
        BookieException failure = stopped;
        for (Pending each : group) {
            try {
                each.caller.execute(() -> each.completion.done(failure));
            } catch (RejectedExecutionException gone) {
                // The caller's loop has stopped, so the completion cannot be delivered.
                continue;
            }
        }
        if (!queue.isEmpty() && !held) {
            startSync();
        }
    }

    private record Pending(@Nullable Record record, Loop caller, Completion completion) {}

    /** One durable record. */
    public record Record(Kind kind, long ledgerId, long entryId, byte @Nullable [] payload) {}

    /** The synced records, which survive a crash. */
    public static final class DurableRecords {
        private final List<Record> records = new ArrayList<>();
        // The ids of all entries that were ever synced, by ledger.
        private final Map<Long, Set<Long>> entries = new TreeMap<>();
        private boolean hasLoss;

        /** Returns all synced records, in order. */
        public List<Record> records() {
            return List.copyOf(records);
        }

        /** Returns whether an entry was ever synced, even if it has been lost since. */
        public boolean holds(long ledgerId, long entryId) {
            Set<Long> ids = entries.get(ledgerId);
            return ids != null && ids.contains(entryId);
        }

        /**
         * Simulates data loss by dropping the last {@code n} synced records. The loss is reported until
         * {@link #clearLoss} is called.
         */
        public void lose(int n) {
            records.subList(Math.max(0, records.size() - n), records.size()).clear();
            hasLoss = true;
        }

        /** Returns whether records were lost and the bookie has not handled the loss yet. */
        public boolean hasLoss() {
            return hasLoss;
        }

        /** Clears the loss, after all ledgers that may be affected have been marked suspect. */
        public void clearLoss() {
            hasLoss = false;
        }

        private void add(Record record) {
            records.add(record);
            if (record.kind == Kind.ENTRY) {
                entries.computeIfAbsent(record.ledgerId, id -> new TreeSet<>()).add(record.entryId);
            }
        }
    }
}
