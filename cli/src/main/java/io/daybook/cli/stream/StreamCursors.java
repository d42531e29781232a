package io.daybook.cli.stream;

import io.daybook.cli.output.JsonOutput;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.CommandGroup;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.Namespace;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamInfo;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook stream cursor …}: the durable offsets of consumers. */
@Command(
        name = "cursor",
        description = "Manages cursors, which are named, durable consumer offsets.",
        subcommands = {StreamCursors.ListAll.class, StreamCursors.Set.class, StreamCursors.Delete.class})
final class StreamCursors extends CommandGroup {
    private static final Duration NOTICE_DELAY = Duration.ofSeconds(5);

    /** Acquires a cursor. Waits for the lease of a dead holder to expire, but fails if the holder is alive. */
    static StreamCursor acquire(LogStream stream, String name, CursorOptions options) throws InterruptedException {
        CompletableFuture<StreamCursor> acquired = stream.openCursor(name, options);
        if (!completesWithin(acquired, NOTICE_DELAY)) {
            System.err.printf("waiting for cursor %s to be released, or for its lease to expire%n", name);
            if (!completesWithin(acquired, options.lease()) && acquired.cancel(false)) {
                // A proxy client also waits while the stream is unavailable.
                if (stream.findCursor(name)
                        .join()
                        .filter(found -> !found.holder().isEmpty())
                        .isEmpty()) {
                    throw new StreamException.Unavailable(
                            Outcome.NOT_APPLIED,
                            "cursor %s of stream %s has no holder, but could not be acquired in time; retry, and finish any restore of the metadata first"
                                    .formatted(name, stream.name()),
                            null);
                }
                throw new CommandFailure(
                        ExitCode.CONFLICT,
                        "cursor %s of stream %s is held by a running consumer; stop it, or add --take-over"
                                .formatted(name, stream.name()));
            }
        }
        return acquired.join();
    }

    private static boolean completesWithin(CompletableFuture<?> future, Duration timeout) throws InterruptedException {
        try {
            future.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (ExecutionException failed) {
            return true;
        } catch (TimeoutException pending) {
            return false;
        }
    }

    /** Base class of the commands that operate on one cursor. */
    abstract static class SingleCursorCommand extends StreamCommand.SingleStreamCommand {
        @Parameters(index = "1", paramLabel = "CURSOR", description = "the cursor's name")
        private String cursor = "";

        String cursor() {
            return cursor;
        }
    }

    @Command(
            name = "list",
            description = "Lists the cursors of a stream, with their lag behind the tail.",
            footer = {"", "Example: daybook stream cursor list numbers"})
    static final class ListAll extends StreamCommand.SingleStreamCommand {
        record CursorRow(String cursor, long offset, long behind, String holder, String updated) {}

        @Override
        int run(Namespace namespace) {
            LogStream stream = open(namespace);
            PartitionNotice.start(namespace, name()).join();
            long tail = stream.tail().join();
            StreamInfo info = stream.describe().join();
            Table<CursorRow> table = new Table<>(CursorRow.class);
            for (CursorInfo cursor : stream.cursors().join()) {
                table.add(new CursorRow(
                        cursor.name(),
                        cursor.offset(),
                        info.recordsBetween(cursor.offset(), tail),
                        cursor.holder().isEmpty() ? "none" : cursor.holder(),
                        Instant.ofEpochMilli(cursor.updatedMillis()).toString()));
            }
            output.print(table);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "set",
            description = "Moves a cursor to an offset, also backwards, and creates it if necessary.",
            footer = {"", "Example: daybook stream cursor set numbers reports 1000"})
    static final class Set extends SingleCursorCommand {
        @Parameters(index = "2", paramLabel = "OFFSET", description = "the offset of the next record to consume")
        private long offset;

        @Option(names = "--take-over", description = "take over the cursor even if a consumer holds it")
        private boolean takeOver;

        record Moved(String cursor, long offset) {}

        @Override
        protected void check() {
            super.check();
            if (offset < 0) {
                throw new CommandFailure(ExitCode.USAGE, "an offset must be 0 or more, not %d".formatted(offset));
            }
        }

        @Override
        int run(Namespace namespace) throws InterruptedException {
            LogStream stream = open(namespace);
            long tail = stream.tail().join();
            if (offset > tail) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND,
                        "stream %s has no offset %d: its tail is at %d".formatted(name(), offset, tail));
            }
            StreamCursor cursor = acquire(stream, cursor(), CursorOptions.DEFAULT.withTakeOver(takeOver));
            cursor.reset(offset).join();
            cursor.release().join();
            StreamInfo info = stream.describe().join();
            PartitionNotice.print(info);
            long head = info.head();
            if (offset < head) {
                System.err.printf(
                        "warning: offset %d of stream %s is truncated, so reading from this cursor fails; the oldest offset is %d%n",
                        offset, name(), head);
            }
            if (output.json()) {
                JsonOutput.print(new Moved(cursor(), offset));
            } else {
                System.err.println("cursor %s of stream %s is now at offset %d".formatted(cursor(), name(), offset));
            }
            return ExitCode.OK;
        }
    }

    @Command(
            name = "delete",
            description = "Deletes a cursor.",
            footer = {"", "Example: daybook stream cursor delete numbers reports --yes"})
    static final class Delete extends SingleCursorCommand {
        @Mixin
        private final ConfirmOptions confirm = new ConfirmOptions();

        record Deletion(String cursor, boolean deleted) {}

        @Override
        int run(Namespace namespace) {
            CompletableFuture<?> notice = PartitionNotice.start(namespace, name());
            boolean proceed = confirm.proceed("delete cursor %s of stream %s".formatted(cursor(), name()));
            if (proceed && !namespace.deleteCursor(name(), cursor()).join()) {
                throw new CommandFailure(ExitCode.NOT_FOUND, "stream %s has no cursor %s".formatted(name(), cursor()));
            }
            notice.join();
            output.printIfJson(new Deletion(cursor(), proceed));
            return ExitCode.OK;
        }
    }
}
