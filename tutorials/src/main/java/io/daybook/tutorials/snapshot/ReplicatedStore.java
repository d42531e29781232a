package io.daybook.tutorials.snapshot;

import io.daybook.namespace.Daybook;
import io.daybook.replica.Replica;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** One process of a replicated key-value store. It reads commands from standard input, and prints one line for each. */
public final class ReplicatedStore {
    private ReplicatedStore() {}

    public static void main(String... args) throws IOException {
        KeyValues values = new KeyValues();
        try (Daybook daybook = Daybook.connect(args[0]);
                Replica<String> replica = Replica.start(daybook, "store", values)) {
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                try {
                    System.out.println(
                            execute(replica, values, line.split(" ", 3)).join());
                } catch (CompletionException failure) {
                    String outcome = failure.getCause() instanceof StreamException known
                            ? known.outcome().name()
                            : "";
                    System.out.println("failed " + outcome + ": " + failure.getCause());
                }
            }
        }
    }

    private static CompletableFuture<String> execute(Replica<String> replica, KeyValues values, String[] words) {
        return switch (words[0] + "/" + words.length) {
            case "put/3" ->
                replica.submit(LogRecord.of(words[2]).withKey(words[1])).thenApply(old -> "was " + old);
            case "delete/2" -> replica.submit(LogRecord.tombstone(words[1])).thenApply(old -> "was " + old);
            case "get/2" -> replica.read(() -> "is " + values.get(words[1]));
            case "snapshot/1" -> replica.snapshot().thenApply(done -> "saved");
            case "wait/1" -> replica.whenLeader().thenApply(elected -> "leader");
            case "role/1" -> CompletableFuture.completedFuture(replica.isLeader() ? "leader" : "follower");
            default ->
                CompletableFuture.completedFuture("use put KEY VALUE, delete KEY, get KEY, snapshot, wait or role");
        };
    }
}
