package io.daybook.benchmarks.scale;

import io.daybook.benchmarks.load.VerificationException;
import io.daybook.benchmarks.scale.ClientConnection.Call;
import io.daybook.benchmarks.scale.ClientConnection.Reply;
import io.netty.handler.codec.http.HttpMethod;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * A stream whose records are a function of its name and their offset, so that each can be verified without being
 * remembered. Requests address the stream by name. At most one append may be in flight.
 *
 * <p>Thread safety: all state belongs to the loop of the clients. The futures complete on it, and fail with a
 * {@link VerificationException} if a response contradicts the acknowledged appends.
 */
final class VerifiedStream {
    static final int SMALL_RECORD_BYTES = 100;
    static final int LARGE_RECORD_BYTES = 64 << 10;

    private static final String TEXT = "text/plain";
    private static final String JSON = "application/json";
    private static final String LETTERS = new Random(1)
            .ints(2L * LARGE_RECORD_BYTES, 'a', 'z' + 1)
            .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
            .toString();
    private static final int QUOTED_CHARS_MAX = 60;
    private static final Pattern FIRST_OFFSET = Pattern.compile("\"firstOffset\":(\\d+)");
    private static final Pattern SEGMENTS = Pattern.compile("\"segments\":(\\d+)");

    private final String name;
    private final int recordBytes;
    private long acknowledged;

    VerifiedStream(String name, int recordBytes) {
        this.name = name;
        this.recordBytes = recordBytes;
    }

    /** Returns {@code count} streams whose names are {@code prefix}, a hyphen and a number. */
    static List<VerifiedStream> numbered(String prefix, int count, int recordBytes) {
        return IntStream.range(0, count)
                .mapToObj(number -> new VerifiedStream(prefix + "-" + number, recordBytes))
                .toList();
    }

    /** Returns the number of acknowledged records. */
    long acknowledged() {
        return acknowledged;
    }

    /** Returns the path of the stream's records. */
    String recordsPath() {
        return path() + "/records";
    }

    private String path() {
        return "/v1/streams/" + name;
    }

    String record(long offset) {
        String header = name + ":" + offset + ":";
        int from = Math.floorMod(header.hashCode() * 1009, LARGE_RECORD_BYTES);
        return header + LETTERS.substring(from, from + recordBytes - header.length());
    }

    void verify(long offset, String actual) {
        if (!actual.equals(record(offset))) {
            throw new VerificationException("record %d of stream %s differs from the appended one; it starts with '%s'"
                    .formatted(offset, name, actual.substring(0, Math.min(actual.length(), QUOTED_CHARS_MAX))));
        }
    }

    /** Creates the stream with the given settings in JSON. */
    CompletableFuture<?> create(ClientConnection client, String settings) {
        return client.send(new Call(HttpMethod.PUT, path(), JSON, settings, null));
    }

    /** Creates the stream with the default settings, and appends its first record. */
    CompletableFuture<?> createAndAppend(ClientConnection client) {
        return create(client, "{}").thenCompose(created -> append(client));
    }

    CompletableFuture<?> seal(ClientConnection client) {
        return client.send(new Call(HttpMethod.POST, path() + ":seal", JSON, "", null));
    }

    /** Appends the next record, and verifies the offset that it gets. */
    CompletableFuture<?> append(ClientConnection client) {
        long offset = acknowledged;
        return client.send(new Call(HttpMethod.POST, recordsPath(), TEXT, record(offset), null))
                .thenAccept(reply -> {
                    if (number(reply, FIRST_OFFSET) != offset) {
                        throw new VerificationException("record %d of stream %s was acknowledged with %s"
                                .formatted(offset, name, reply.body()));
                    }
                    acknowledged++;
                });
    }

    /** Appends {@code records} records, one after the other. */
    CompletableFuture<?> append(ClientConnection client, int records) {
        CompletableFuture<?> last = append(client);
        for (int i = 1; i < records; i++) {
            last = last.thenCompose(appended -> append(client));
        }
        return last;
    }

    /** Reads and verifies the last record. The result is false if that was an earlier one than the last acknowledged. */
    CompletableFuture<Boolean> readLast(ClientConnection client) {
        List<String> lines = new ArrayList<>();
        return client.send(new Call(HttpMethod.GET, recordsPath() + "?last=1", TEXT, "", lines::add))
                .thenApply(reply -> {
                    long next = offsetHeader(reply, "Daybook-Next-Offset");
                    for (int i = 0; i < lines.size(); i++) {
                        verify(next - lines.size() + i, lines.get(i));
                    }
                    return !lines.isEmpty() && next == acknowledged;
                });
    }

    /** Reads and verifies the page that starts at {@code from}, and returns the offset after its last record. */
    CompletableFuture<Long> readPage(ClientConnection client, long from) {
        AtomicLong next = new AtomicLong(from);
        String path = recordsPath() + "?limit=10000&from=" + from + "&minOffset=" + acknowledged;
        return client.send(new Call(HttpMethod.GET, path, TEXT, "", line -> verify(next.getAndIncrement(), line)))
                .thenApply(reply -> {
                    long tail = offsetHeader(reply, "Daybook-Tail-Offset");
                    if (tail != acknowledged || next.get() > tail || (next.get() == from && from < tail)) {
                        throw new VerificationException(
                                "stream %s has %d acknowledged records, but a read from %d returned %d records and the tail %d"
                                        .formatted(name, acknowledged, from, next.get() - from, tail));
                    }
                    return next.get();
                });
    }

    /** Reads and verifies all records. No append may be in flight. */
    CompletableFuture<?> readBack(ClientConnection client) {
        return readFrom(client, 0);
    }

    private CompletableFuture<Long> readFrom(ClientConnection client, long from) {
        return readPage(client, from)
                .thenCompose(
                        next -> next < acknowledged ? readFrom(client, next) : CompletableFuture.completedFuture(next));
    }

    /** Returns the number of segments that the stream's description reports. */
    CompletableFuture<Long> segments(ClientConnection client) {
        return client.send(new Call(HttpMethod.GET, path(), JSON, "", null))
                .thenApply(reply -> number(reply, SEGMENTS));
    }

    private static long offsetHeader(Reply reply, String header) {
        return Long.parseLong(Objects.requireNonNull(reply.headers().get(header), "a page has no " + header));
    }

    private static long number(Reply reply, Pattern field) {
        Matcher found = field.matcher(reply.body());
        if (!found.find()) {
            throw new IllegalStateException("a response does not match %s: %s".formatted(field, reply.body()));
        }
        return Long.parseLong(found.group(1));
    }
}
