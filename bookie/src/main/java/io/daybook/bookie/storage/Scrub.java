package io.daybook.bookie.storage;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.entrylog.EntryLog;
import io.daybook.bookie.entrylog.EntryRun;
import io.daybook.bookie.entrylog.ListedFile;
import io.daybook.bookie.index.EntryIndex;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Continuously rereads all entry logs in the background, to find disk corruption while other bookies still have intact
 * copies (R84).
 *
 * <p>It reads every block that has a current entry, one file after another. The rate is chosen to cover all files
 * within {@link #PERIOD}, but is at least {@link #BYTES_PER_SECOND_MIN}. Belongs to the flush loop.
 */
final class Scrub {
    private static final Logger log = LoggerFactory.getLogger(Scrub.class);
    private static final Duration PERIOD = Duration.ofDays(7);
    private static final long BYTES_PER_SECOND_MIN = 1 << 20;
    // The delay before the first pass and between passes.
    private static final Duration PASS_INTERVAL = Duration.ofHours(1);

    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(10);

    private final Loop loop;
    private final EntryLog entryLog;
    private final EntryIndex index;
    // Returns the reader for a ledger.
    private final LongFunction<EntryReader> readers;
    private final LongConsumer onDamaged;
    private final LossSearch losses;

    /** Ledgers with a failed read that is being repeated. */
    private final Set<Long> rechecking = new TreeSet<>();

    // The number of the file that is being read, or was read last.
    private long currentFile;
    // The read rate for the current file.
    private double bytesPerSecond = BYTES_PER_SECOND_MIN;
    private boolean closed;

    /**
     * Creates a scrubber.
     *
     * @param onDamaged called on the flush loop for each ledger with unreadable entries, possibly several times
     * @param losses handles files that cannot be read at all
     */
    Scrub(
            Loop loop,
            EntryLog entryLog,
            EntryIndex index,
            LongFunction<EntryReader> readers,
            LongConsumer onDamaged,
            LossSearch losses) {
        this.loop = loop;
        this.entryLog = entryLog;
        this.index = index;
        this.readers = readers;
        this.onDamaged = onDamaged;
        this.losses = losses;
    }

    /** Starts at a pseudo-random file, so that frequent restarts do not leave the later files unchecked. */
    void start() {
        List<ListedFile> files = entryLog.files();
        if (!files.isEmpty()) {
            currentFile =
                    files.get((int) (loop.clock().millis() % files.size())).number() - 1;
        }
        scheduleNextPass();
    }

    private void scheduleNextPass() {
        loop.schedule(PASS_INTERVAL.toNanos(), this::nextFile);
    }

    void close() {
        closed = true;
    }

    /**
     * Repeats a read that has failed, and passes the damage to {@code confirmed} if the read fails again. While a
     * recheck is pending, further calls for the same ledger are ignored. This also keeps a failed recheck from
     * triggering another one.
     */
    void recheck(long ledgerId, long entry, Consumer<String> confirmed) {
        if (closed || !rechecking.add(ledgerId)) {
            return;
        }
        loop.schedule(
                RETRY_BACKOFF.toNanos(),
                () -> verify(ledgerId, entry, 1, false, damage -> {
                    rechecking.remove(ledgerId);
                    if (damage != null) {
                        confirmed.accept(damage);
                    }
                }));
    }

    private void nextFile() {
        if (closed) {
            return;
        }
        List<ListedFile> files = entryLog.files();
        double totalBytes = files.stream().mapToLong(ListedFile::size).sum();
        bytesPerSecond = Math.max(BYTES_PER_SECOND_MIN, totalBytes / PERIOD.toSeconds());
        ListedFile file = files.stream()
                .filter(each -> each.number() > currentFile)
                .findFirst()
                .orElse(null);
        if (file == null) {
            currentFile = 0;
            scheduleNextPass();
            return;
        }
        currentFile = file.number();
        Futures.whenDone(entryLog.contents(file).toCompletableFuture(), loop, (contents, failure) -> {
            if (contents == null || !contents.complete()) {
                loop.schedule(RETRY_BACKOFF.toNanos(), () -> losses.checkFiles(List.of(file.number())));
            }
            if (contents == null) {
                log.warn("cannot scrub entry-log file {}: {}", file.number(), String.valueOf(failure));
                loop.execute(this::nextFile);
            } else {
                read(contents.runsInFileOrder(), 0);
            }
        });
    }

    /** Verifies the remaining blocks of a file, starting with the block of the run at index {@code from}. */
    private void read(List<EntryRun> runs, int from) {
        int to = from;
        while (to < runs.size() && runs.get(to).blockOffset() == runs.get(from).blockOffset()) {
            to++;
        }
        if (closed) {
            return;
        }
        if (from == runs.size()) {
            // Use a new task, because thousands of files with nothing to read would overflow the stack.
            loop.execute(this::nextFile);
            return;
        }
        int following = to;
        List<EntryRun> block = runs.subList(from, to);
        EntryRun first = null;
        long entry = -1;
        try {
            for (EntryRun run : block) {
                long[] current = index.current(run);
                if (current.length > 0) {
                    first = run;
                    entry = current[0];
                    break;
                }
            }
        } catch (BookieException.Damaged failure) {
            log.warn("cannot scrub a block, because the index cannot be read: {}", failure.getMessage());
        }
        if (first == null) {
            loop.execute(() -> read(runs, following));
            return;
        }
        verify(first.ledgerId(), entry, first.blockLength(), true, damage -> {
            if (damage != null) {
                report(block, damage);
            }
            read(runs, following);
        });
    }

    /**
     * Reads the block that contains an entry, and passes a description of its damage, or null, to {@code callback}. If
     * {@code mayRetry} is set, a failed read is repeated, because it may be due to a lack of descriptors or memory.
     */
    private void verify(long ledgerId, long entry, long bytes, boolean mayRetry, Consumer<@Nullable String> callback) {
        readers.apply(ledgerId).fetch(ledgerId, entry, entry, bytes, loop, fetched -> {
            if (fetched.block() != null) {
                fetched.block().release();
            }
            if (closed) {
                return;
            }
            if (fetched.damage() != null && mayRetry) {
                loop.schedule(RETRY_BACKOFF.toNanos(), () -> verify(ledgerId, entry, bytes, false, callback));
            } else {
                loop.schedule((long) (bytes / bytesPerSecond * 1e9), () -> callback.accept(fetched.damage()));
            }
        });
    }

    private void report(List<EntryRun> block, String damage) {
        TreeSet<Long> ledgers = new TreeSet<>();
        block.forEach(run -> ledgers.add(run.ledgerId()));
        log.error("entries of ledgers {} are damaged on disk: {}", ledgers, damage);
        ledgers.forEach(onDamaged::accept);
    }
}
