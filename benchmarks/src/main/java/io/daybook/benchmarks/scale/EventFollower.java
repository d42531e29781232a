package io.daybook.benchmarks.scale;

import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.scale.ClientConnection.Call;
import io.netty.handler.codec.http.HttpMethod;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Follows a stream with server-sent events, and verifies each record. It does not reconnect, because a
 * client that the proxy drops does not count as connected.
 *
 * <p>Thread safety: all state belongs to the loop of the clients, on which the futures also complete.
 */
final class EventFollower {
    private static final Pattern RECORD = Pattern.compile("\"offset\":(\\d+).*?\"text\":\"");

    private final VerifiedStream stream;
    private String event = "";
    private long next;
    private @Nullable String dropReason;
    private CompletableFuture<Boolean> caughtUp = new CompletableFuture<>();
    private @Nullable VerificationException mismatch;

    EventFollower(VerifiedStream stream) {
        this(stream, 0);
    }

    EventFollower(VerifiedStream stream, long from) {
        this.stream = stream;
        this.next = from;
    }

    /** Reads a sealed stream to its end. Fails if the response ends earlier. */
    CompletableFuture<?> replay(ClientConnection client, LongConsumer onRecords) {
        return client.send(request(line -> {
                    long before = next;
                    onLine(line);
                    onRecords.accept(next - before);
                }))
                .thenRun(() -> {
                    if (next != stream.acknowledged()) {
                        throw new VerificationException("a replay of %s ended at offset %d instead of %d: %s"
                                .formatted(stream.recordsPath(), next, stream.acknowledged(), dropReason));
                    }
                });
    }

    private Call request(Consumer<String> lines) {
        return new Call(HttpMethod.GET, stream.recordsPath() + "?from=" + next, "text/event-stream", "", lines);
    }

    /** Connects, and completes like {@link #catchUp}. */
    CompletableFuture<Boolean> start(ClientConnection client) {
        CompletableFuture<?> unused = client.send(request(this::onLine)).whenComplete((reply, failure) -> {
            if (failure instanceof VerificationException wrong) {
                mismatch = wrong;
            }
            drop(failure == null ? "the response ended" : String.valueOf(failure.getMessage()));
        });
        return catchUp();
    }

    /** Completes with true when all acknowledged records have arrived, or with false when the follower is dropped. */
    CompletableFuture<Boolean> catchUp() {
        caughtUp = new CompletableFuture<>();
        checkCaughtUp();
        return caughtUp;
    }

    /** Returns why the follower was dropped, or null if it is still connected. */
    @Nullable
    String dropReason() {
        return dropReason;
    }

    void onLine(String line) {
        if (line.isEmpty()) {
            event = "";
        } else if (line.startsWith("event:")) {
            event = line.substring("event:".length()).strip();
        } else if (line.startsWith("data:")) {
            switch (event) {
                case "" -> onRecord(line);
                case "failure" -> drop(line);
                case "gap" -> throw new VerificationException(stream.recordsPath() + " has a gap: " + line);
                default -> {}
            }
        }
    }

    private void onRecord(String line) {
        Matcher record = RECORD.matcher(line);
        if (!record.find() || Long.parseLong(record.group(1)) != next) {
            throw new VerificationException(
                    "a follower of %s expected record %d, but got %s".formatted(stream.recordsPath(), next, line));
        }
        stream.verify(next++, line.substring(record.end(), line.indexOf('"', record.end())));
        checkCaughtUp();
    }

    private void drop(String reason) {
        if (dropReason == null) {
            dropReason = reason;
        }
        checkCaughtUp();
    }

    private void checkCaughtUp() {
        if (mismatch != null) {
            caughtUp.completeExceptionally(mismatch);
        } else if (dropReason != null || next >= stream.acknowledged()) {
            caughtUp.complete(dropReason == null);
        }
    }
}
