package io.daybook.migrate.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.daybook.base.exec.Threads;
import java.io.BufferedReader;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One reader process, and the requests in flight on its standard input and output. The process exits when its input is
 * closed, so it does not outlive this one. Thread-safe.
 */
final class ReaderProcess implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReaderProcess.class);

    /** Longer than the timeouts inside the process. A process that exceeds it is killed. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(5);

    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(2);
    private static final int ERROR_LINES_KEPT = 3;

    private final Process process;
    private final DataOutputStream requests;
    private final Map<Long, CompletableFuture<PipeMessage>> pending = new ConcurrentHashMap<>();
    private final CompletableFuture<String> lastErrorLines = new CompletableFuture<>();
    private final CompletableFuture<SourceException> failure = new CompletableFuture<>();

    private ReaderProcess(Process process) {
        this.process = process;
        this.requests = new DataOutputStream(process.getOutputStream());
    }

    static ReaderProcess start(List<String> command) {
        try {
            ReaderProcess reader = new ReaderProcess(new ProcessBuilder(command).start());
            Threads.threadPerTask("db-migrate-responses").execute(reader::readResponses);
            Threads.threadPerTask("db-migrate-errors").execute(reader::readErrors);
            return reader;
        } catch (IOException e) {
            throw new SourceException(
                    SourceException.Kind.UNREADABLE, "cannot start the reader process: " + e.getMessage());
        }
    }

    boolean hasFailed() {
        return failure.isDone();
    }

    /** Sends a request. The future completes on an internal thread, and fails only with a {@link SourceException}. */
    CompletableFuture<PipeMessage> send(PipeMessage request) {
        CompletableFuture<PipeMessage> response = new CompletableFuture<>();
        pending.put(request.id(), response);
        response.copy()
                .orTimeout(RESPONSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .whenComplete((message, thrown) -> {
                    if (thrown instanceof TimeoutException) {
                        fail("it did not respond within %d minutes".formatted(RESPONSE_TIMEOUT.toMinutes()));
                    }
                });
        try {
            request.writeTo(requests);
        } catch (IOException brokenPipe) {
            fail(describeExit());
        }
        if (hasFailed()) {
            response.completeExceptionally(failure.join());
        }
        return response;
    }

    private void readResponses() {
        try (DataInputStream responses = new DataInputStream(process.getInputStream())) {
            while (true) {
                PipeMessage message = PipeMessage.readFrom(responses);
                CompletableFuture<PipeMessage> response = Objects.requireNonNull(pending.remove(message.id()));
                if (message.type() == PipeMessage.Type.FAILURE) {
                    response.completeExceptionally(message.getFailure());
                } else {
                    response.complete(message);
                }
            }
        } catch (EOFException exited) {
            fail(describeExit());
        } catch (IOException | RuntimeException unreadable) {
            fail(String.valueOf(unreadable.getMessage()));
        }
    }

    private void readErrors() {
        Deque<String> last = new ArrayDeque<>();
        try (BufferedReader errors = process.errorReader(UTF_8)) {
            for (String line = errors.readLine(); line != null; line = errors.readLine()) {
                LOG.debug("{}", line);
                if (!line.isBlank() && !line.startsWith("\t")) {
                    last.add(line);
                }
                if (last.size() > ERROR_LINES_KEPT) {
                    last.remove();
                }
            }
        } catch (IOException closed) {
            LOG.debug("the error output of the reader process was closed", closed);
        }
        lastErrorLines.complete(String.join(" / ", last));
    }

    private String describeExit() {
        return process.onExit()
                .thenCombine(
                        lastErrorLines,
                        (exited, lines) -> "it exited with code " + exited.exitValue()
                                + (lines.isEmpty() ? "" : " after printing: " + lines))
                .completeOnTimeout("it closed its pipes", EXIT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
    }

    private void fail(String reason) {
        failure.complete(new SourceException(SourceException.Kind.UNREADABLE, "the reader process failed: " + reason));
        process.toHandle().destroyForcibly();
        pending.values().forEach(response -> response.completeExceptionally(failure.join()));
    }

    /** Kills the process, which holds no locks and has nothing to write. */
    @Override
    public void close() {
        fail("it was stopped");
    }
}
