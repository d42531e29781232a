package io.daybook.migrate.reader;

import io.daybook.migrate.source.SourceException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/** Waits for calls to DistributedLog, and translates their failures. It works even if the jars are missing. */
final class LibraryCalls {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private LibraryCalls() {}

    static <T> T await(CompletableFuture<T> call) throws InterruptedException, ExecutionException, TimeoutException {
        return call.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }

    static SourceException translate(Throwable failure) {
        SourceException.Kind kind = SourceException.Kind.UNREADABLE;
        List<String> messages = new ArrayList<>();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof SourceException known) {
                return known;
            }
            if (cause instanceof LinkageError) {
                return new SourceException(
                        SourceException.Kind.INVALID,
                        "cannot load %s; --class-path must have the jars of distributedlog-core 4.7 or later and its dependencies, as in 'DIRECTORY/*'"
                                .formatted(
                                        cause instanceof NoClassDefFoundError
                                                ? "the class " + cause.getMessage()
                                                : cause));
            }
            if (String.valueOf(cause.getMessage()).startsWith("No bkdl config bound")) {
                return new SourceException(
                        SourceException.Kind.NOT_FOUND, "no namespace is bound there; check the path of the URI");
            }
            String type = cause.getClass().getSimpleName();
            switch (type) {
                case "ExecutionException", "CompletionException" -> {}
                case "TimeoutException" ->
                    messages.add("no response in time; check DistributedLog's ZooKeeper and bookies");
                case "ConnectionLossException" ->
                    messages.add("no connection; check the address, and that ZooKeeper is running");
                default ->
                    messages.add(
                            Objects.requireNonNullElse(cause.getMessage(), type).strip());
            }
            if (type.equals("InvalidStreamNameException")) {
                kind = SourceException.Kind.INVALID;
            }
        }
        return new SourceException(kind, messages.stream().distinct().collect(Collectors.joining(": ")));
    }
}
