package io.daybook.cli.input;

import io.daybook.base.error.DaybookException;
import io.daybook.base.error.FileReason;
import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Threads;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.ledger.LedgerException;
import io.daybook.stream.StreamException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One run of {@code stream append} or {@code ledger append}. It stops the input when an append fails or the process
 * receives a signal. It also counts the outcomes, so that an error message can say what was stored and where to resume.
 *
 * <p>Thread safety: one thread reads and appends. Appends may complete on any thread, and any thread may call
 * {@link #fail} and {@link #interrupt}.
 */
public final class ImportJob implements AutoCloseable {
    /** Shorter than the 10 s after which container runtimes kill a process, so that the summary is still printed. */
    private static final Duration SHUTDOWN_TIMEOUT = Duration.ofSeconds(5);

    private final StoppableInput input;
    private final InFlightAppends inFlight;
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();

    private volatile boolean interrupted;

    // Guarded by this.
    /** The number of the input line after the last one that was appended. */
    private long nextLine = 1;

    /** The lines whose appends are in flight, in ascending order. */
    private final Set<Long> pendingLines = new LinkedHashSet<>();

    private boolean abandoned;
    private long stored;
    private long unknownOutcomes;
    private boolean acknowledgedRecordsLost;
    private boolean streamDeleted;
    private long lastStoredLine;
    private long firstFailedLine = Long.MAX_VALUE;
    private @Nullable Throwable firstFailure;

    public ImportJob(InputStream source, InFlightAppends inFlight) {
        this.input = new StoppableInput(source);
        this.inFlight = inFlight;
    }

    /** Returns the input. Its reads throw once this import has failed or was interrupted. */
    public InputStream input() {
        return input;
    }

    /**
     * Interrupts this import on SIGTERM or SIGINT, and delays the exit of the process until the import is closed, for
     * at most a few seconds.
     *
     * @param summary describes what was stored, if the import is not closed in time; called on another thread
     */
    public void interruptOnExit(Supplier<String> summary) {
        Threads.onExit(() -> shutDown(SHUTDOWN_TIMEOUT, summary, System.err::println));
    }

    /** Interrupts this import. If it is not closed within {@code timeout}, prevents further appends and reports. */
    void shutDown(Duration timeout, Supplier<String> summary, Consumer<String> report) {
        interrupt();
        if (closed.completeOnTimeout(false, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join()) {
            return;
        }
        synchronized (this) {
            abandoned = true;
            report.accept("daybook: interrupted, and the cluster did not respond within %d s; %s"
                    .formatted(timeout.toSeconds(), summary.get()));
        }
    }

    /** Stops reading. The complete lines that were already read are still appended. */
    void interrupt() {
        interrupted = true;
        input.stop(new CommandFailure(ExitCode.INTERRUPTED, "interrupted"));
    }

    /** Stops reading because the writer has failed. */
    public void fail(Throwable failure) {
        recordLoss(failure);
        input.stop(new CompletionException(Futures.cause(failure)));
    }

    /**
     * Records whether a failure of the writer means that acknowledged records are lost, or that the stream is deleted.
     */
    public synchronized void recordLoss(@Nullable Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            acknowledgedRecordsLost |= cause instanceof StreamException.DataLost;
            streamDeleted |= cause instanceof StreamException.Deleted;
        }
    }

    /**
     * Waits until the in-flight limit permits another append, then starts the append of input line {@code line}. Throws
     * if an earlier append has failed.
     */
    public void append(long line, int bytes, Supplier<CompletableFuture<?>> start) throws InterruptedException {
        inFlight.awaitCapacity(bytes);
        onStart(line);
        CompletableFuture<?> append;
        try {
            append = start.get();
        } catch (RuntimeException rejected) {
            onRejection(line);
            throw rejected;
        }
        inFlight.add(bytes, append.whenComplete((result, failure) -> onOutcome(line, failure)));
    }

    /** Counts an append before it starts, so that the summary of a shutdown includes everything that was sent. */
    private synchronized void onStart(long line) {
        if (abandoned) {
            throw CommandFailure.quiet(ExitCode.INTERRUPTED, "interrupted");
        }
        pendingLines.add(line);
        nextLine = line + 1;
    }

    private synchronized void onRejection(long line) {
        pendingLines.remove(line);
        nextLine = line;
    }

    private synchronized void onOutcome(long line, @Nullable Throwable failure) {
        pendingLines.remove(line);
        if (failure == null) {
            stored++;
            lastStoredLine = Math.max(lastStoredLine, line);
            return;
        }
        if (!wasRejected(Futures.cause(failure))) {
            unknownOutcomes++;
        }
        if (line < firstFailedLine) {
            firstFailedLine = line;
            firstFailure = failure;
        }
        fail(failure);
    }

    private static boolean wasRejected(Throwable failure) {
        return (failure instanceof StreamException stream && stream.outcome() == StreamException.Outcome.NOT_APPLIED)
                || (failure instanceof LedgerException ledger
                        && ledger.outcome() == LedgerException.Outcome.NOT_APPLIED);
    }

    /** Waits until all appends have completed, and throws the first failure. */
    public void finish() throws InterruptedException {
        inFlight.drain();
    }

    /** Waits until all appends have completed, successfully or not. */
    public void awaitOutcomes() throws InterruptedException {
        inFlight.awaitAll();
    }

    /** Returns the number of acknowledged appends. */
    public synchronized long stored() {
        return stored;
    }

    /** Describes what was stored, for example "stored 50 records in stream orders". */
    public synchronized String describeStored(String unit, String destination) {
        if (acknowledgedRecordsLost) {
            return "%d %s were acknowledged, but %s has lost %s".formatted(stored, unit, destination, unit);
        }
        String text = "stored %d %s in %s".formatted(stored, unit, destination);
        if (!pendingLines.isEmpty()) {
            return "%s, and %d more %s unconfirmed and may or may not be stored"
                    .formatted(text, unconfirmed(), unconfirmed() == 1 ? "is" : "are");
        }
        return unknownOutcomes == 0 ? text : "%s, and %d more may have been stored".formatted(text, unknownOutcomes);
    }

    private long unconfirmed() {
        return unknownOutcomes + pendingLines.size();
    }

    /** Describes at which line of the input to resume. */
    public synchronized String describeResume() {
        if (streamDeleted) {
            return "they were deleted with the stream, so an import into a new stream starts at line 1";
        }
        if (acknowledgedRecordsLost) {
            return "read the stream to find the last record that remains, and resume after its line";
        }
        long line = Math.min(firstFailedLine, nextLine);
        if (lastStoredLine > line) {
            return "line %d was not stored, but later lines up to line %d were".formatted(line, lastStoredLine);
        }
        if (!pendingLines.isEmpty()) {
            line = Math.min(line, pendingLines.iterator().next());
        }
        return unconfirmed() == 0
                ? "resume at line %d".formatted(line)
                : "check which of them were, then resume at line %d or later".formatted(line);
    }

    /**
     * Returns the exception that ends the command. A failed append takes precedence over {@code thrown}, because the
     * append belongs to an earlier line.
     *
     * @param summary text to add to the message
     */
    public synchronized RuntimeException failure(Exception thrown, String summary) {
        Throwable cause = Futures.cause(firstFailure != null ? firstFailure : thrown);
        boolean onlyInterrupted = cause instanceof CommandFailure failure && failure.exitCode() == ExitCode.INTERRUPTED;
        if (interrupted || onlyInterrupted) {
            // Print the message here, because the process exits as soon as this import is closed.
            if (!abandoned) {
                System.err.printf(
                        "daybook: interrupted; %s%s%n", onlyInterrupted ? "" : cause.getMessage() + "; ", summary);
            }
            return CommandFailure.quiet(ExitCode.INTERRUPTED, "interrupted");
        }
        if (cause instanceof CommandFailure failure) {
            return new CommandFailure(failure.exitCode(), failure.getMessage() + "; " + summary, cause);
        }
        if (cause instanceof DaybookException known) {
            return new CommandFailure(FailureCodes.exitCode(known), known.getMessage() + "; " + summary, cause);
        }
        if (cause instanceof IOException io) {
            return new CommandFailure(ExitCode.FAILED, FileReason.of(io) + "; " + summary, cause);
        }
        return new IllegalStateException("the import failed unexpectedly; " + summary, cause);
    }

    /** Lets the process exit. Call it after the writer is closed and the result is printed. */
    @Override
    public void close() {
        input.close();
        closed.complete(true);
    }
}
