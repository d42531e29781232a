package io.daybook.process;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.LogReader;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamWriter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The program of a {@link FailoverApplication}. It appends numbered records to several streams, through the proxies
 * and directly, and follows each stream with a reader. It exits with status 1 as soon as an append fails, or a record is
 * missing, duplicated or out of order.
 *
 * <p>The arguments are the metadata URI, the URI of the proxies, the certificate of the authority, and the certificates
 * for direct connections and for proxies. It reads one command per line:
 *
 * <ul>
 *   <li>A number: waits for that many more rounds of appends on each stream, and prints the longest round since the
 *       previous command, in milliseconds.
 *   <li>{@code verify}: stops appending, reads all streams again, prints the number of records, and exits.
 * </ul>
 */
final class FailoverLoad {
    private static final int PROXIED_STREAMS = 9;
    private static final int DIRECT_STREAMS = 2;
    private static final int RECORDS_PER_ROUND = 5;
    private static final Executor NEXT_ROUND = CompletableFuture.delayedExecutor(200, TimeUnit.MILLISECONDS);

    private final Daybook client;
    private final String stream;
    private final StreamWriter writer;

    // These fields are guarded by this.
    private long acknowledged;
    private long followed;
    private long longestRoundNanos;
    private CountDownLatch awaitedRounds = new CountDownLatch(0);
    private boolean stopping;
    private boolean stopped;

    private FailoverLoad(Daybook client, String stream) {
        this.client = client;
        this.stream = stream;
        client.createIfMissing(stream);
        this.writer = client.async().openWriter(stream).join();
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> exit(thread.getName(), failure));
        String authority = arguments[2];
        String certificate = arguments[3];
        Daybook direct = Daybook.connect(
                arguments[0],
                Map.of(
                        "metadata.tls.mode", "required",
                        "metadata.tls.certificate", certificate,
                        "metadata.tls.authorities", authority,
                        "client.tls.mode", "required",
                        "client.tls.certificate", certificate,
                        "client.tls.authorities", authority));
        Daybook proxied = Daybook.connect(
                arguments[1],
                Map.of("client.proxy.tls.certificate", arguments[4], "client.proxy.tls.authorities", authority));
        List<FailoverLoad> loads = new ArrayList<>();
        for (int i = 0; i < PROXIED_STREAMS; i++) {
            loads.add(new FailoverLoad(proxied, "orders/proxied-" + i));
        }
        for (int i = 0; i < DIRECT_STREAMS; i++) {
            loads.add(new FailoverLoad(direct, "orders/direct-" + i));
        }
        for (FailoverLoad load : loads) {
            new Thread(load::follow, "the reader of " + load.stream).start();
            load.appendRound();
        }

        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = commands.readLine(); line != null && !line.equals("verify"); line = commands.readLine()) {
            System.out.println(awaitRounds(loads, Integer.parseInt(line)).toMillis());
        }
        long records = 0;
        for (FailoverLoad load : loads) {
            records += load.stopAndVerify();
        }
        System.out.println(records);
        System.exit(0);
    }

    private static Duration awaitRounds(List<FailoverLoad> loads, int rounds) throws InterruptedException {
        for (CountDownLatch latch :
                loads.stream().map(load -> load.expect(rounds)).toList()) {
            latch.await();
        }
        return Duration.ofNanos(
                loads.stream().mapToLong(FailoverLoad::takeLongestRound).max().orElseThrow());
    }

    private synchronized CountDownLatch expect(int rounds) {
        awaitedRounds = new CountDownLatch(rounds);
        return awaitedRounds;
    }

    private synchronized long takeLongestRound() {
        long longest = longestRoundNanos;
        longestRoundNanos = 0;
        if (longest > TimeUnit.SECONDS.toNanos(1)) {
            System.err.printf("an append to %s took %d ms%n", stream, TimeUnit.NANOSECONDS.toMillis(longest));
        }
        return longest;
    }

    private synchronized void appendRound() {
        if (stopping) {
            stopped = true;
            notifyAll();
            return;
        }
        long startNanos = System.nanoTime();
        long first = acknowledged;
        CompletableFuture<?>[] appends = IntStream.range(0, RECORDS_PER_ROUND)
                .mapToObj(i -> append(first + i))
                .toArray(CompletableFuture[]::new);
        CompletableFuture.allOf(appends)
                .thenRun(() -> endRound(System.nanoTime() - startNanos))
                .thenRunAsync(this::appendRound, NEXT_ROUND)
                .exceptionally(failure -> {
                    exit("the writer of " + stream, failure);
                    return null;
                });
    }

    private CompletableFuture<Void> append(long number) {
        return writer.append(LogRecord.of(Long.toString(number)))
                .thenAccept(result -> checkEqual("the offset of an append", result.firstOffset(), number));
    }

    private synchronized void endRound(long nanos) {
        acknowledged += RECORDS_PER_ROUND;
        longestRoundNanos = Math.max(longestRoundNanos, nanos);
        awaitedRounds.countDown();
    }

    private void follow() {
        try (LogReader reader = client.openReader(stream)) {
            for (ReadRecord record : reader) {
                synchronized (this) {
                    check(record, followed++);
                    notifyAll();
                }
            }
        }
    }

    private long stopAndVerify() throws InterruptedException {
        long expected;
        synchronized (this) {
            stopping = true;
            while (!stopped || followed < acknowledged) {
                wait();
            }
            expected = acknowledged;
        }
        long found = 0;
        try (LogReader reader = client.openReader(stream)) {
            for (ReadRecord record : reader.toTail()) {
                check(record, found++);
            }
        }
        checkEqual("the number of records", found, expected);
        return found;
    }

    private void check(ReadRecord record, long expected) {
        checkEqual("the offset of a record", record.offset(), expected);
        checkEqual("the value of a record", Long.parseLong(record.text()), expected);
    }

    private void checkEqual(String what, long actual, long expected) {
        if (actual != expected) {
            throw new AssertionError("%s in %s is %d instead of %d".formatted(what, stream, actual, expected));
        }
    }

    private static void exit(String who, Throwable failure) {
        System.err.println(who + " failed");
        failure.printStackTrace(System.err);
        Runtime.getRuntime().halt(1);
    }
}
