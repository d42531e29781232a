package io.daybook.cli.archive;

import io.daybook.backup.archive.PlannedMove;
import io.daybook.base.error.ShellQuoting;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Futures;
import io.daybook.base.seam.ObjectStoreException;
import io.daybook.base.seam.SecureEntropy;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.backup.BackupCalls;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.JanitorWatch;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.Progress;
import io.daybook.cli.output.Table;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.FailureCodes;
import io.daybook.namespace.Namespace;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.ArchiveState;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadata;
import io.daybook.stream.metadata.proto.ArchiveRecord;
import io.daybook.stream.metadata.proto.Duty;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code daybook archive run}: stores a request in each stream, and waits until the workers have ended them. */
@Command(
        name = "run",
        description = {
            "Archives streams up to their current tails, and waits for the result. It closes their open segments, copies them, and evicts what is due. Without NAME, it also archives the defaults, the access rules and the offsets of Kafka groups.",
            "A proxy or janitor does the work, and continues if this command is interrupted. Exits with 5 if none is running, and with 1 if the archiving of a stream fails."
        },
        footer = {"", "Example: daybook archive run orders"})
final class ArchiveRun extends ConnectedCommand {
    static final String NO_WORKER =
            "no janitor runs, so nothing is archived; start a proxy or 'daybook cluster janitor'";

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    private static final int POLLS_PER_CHECK = 20;
    private static final int STALLED_POLLS = 300;

    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Parameters(
            arity = "0..1",
            paramLabel = "NAME",
            description = "the name of a stream, or of a topic with all its partitions (default: all archived streams)")
    private @Nullable String name;

    @Option(
            names = "--final",
            description =
                    "block all appends, archive everything, and mark the archive as complete, for 'archive restore --no-gap' in another cluster")
    private boolean finalRun;

    @Option(
            names = "--cancel-final",
            description = "remove the marks of --final from the archive, and admit appends again")
    private boolean cancelFinal;

    private int exitCode = ExitCode.OK;

    /** A request to copy the offsets from {@code start} up to {@code tail}. */
    private record Pending(StreamId stream, long start, long tail) {}

    @Override
    protected void check() {
        namespace.check();
        if (finalRun && cancelFinal) {
            throw new CommandFailure(ExitCode.USAGE, "specify either --final or --cancel-final");
        }
        if ((finalRun || cancelFinal) && name != null) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--final and --cancel-final apply to the whole namespace; omit NAME");
        }
    }

    @Override
    protected int run(Connection connection) throws IOException {
        try (ArchiveSession session = new ArchiveSession(connection, namespace);
                Namespace opened = connection.namespace(namespace.root, namespace.name)) {
            if (finalRun) {
                runFinal(connection, session, opened);
            } else if (cancelFinal) {
                cancelFinal(session, opened);
            } else if (name != null) {
                archive(enabledStreams(session.find(name)), session, opened);
            } else {
                archiveAll(session, opened);
            }
            return exitCode;
        }
    }

    private void archiveAll(ArchiveSession session, Namespace opened) {
        List<StreamId> streams = enabledStreams(session);
        if (streams.isEmpty()) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "archiving is off for all streams; run 'daybook stream config NAME --archive on'");
        }
        archive(streams, session, opened);
        if (exitCode == ExitCode.OK) {
            try {
                session.updateNamespaceObject(opened);
            } catch (ObjectStoreException | StreamException failure) {
                // Only the janitor needs access to the store for the records.
                System.err.println(
                        "warning: cannot archive the defaults, access rules and group offsets now; the janitor does so within 15 minutes: "
                                + failure.getMessage());
            }
        }
    }

    private void runFinal(Connection connection, ArchiveSession session, Namespace opened) throws IOException {
        checkWorkers(session);
        PlannedMove move = session.move(opened);
        BackupCalls.await(move.block(
                connection.ledgers(),
                connection.writerConfig().upkeep(),
                connection.checkedClock(),
                new SecureEntropy()));
        System.err.println("appends are blocked until you run 'daybook archive run --cancel-final'");
        archive(enabledStreams(session), session, opened);
        if (exitCode == ExitCode.OK) {
            BackupCalls.await(move.markFinal());
            System.err.printf(
                    "the archive is final; in the new cluster, run: daybook archive restore %s --no-gap --yes%n",
                    ShellQuoting.quote(session.location()));
        }
    }

    private void cancelFinal(ArchiveSession session, Namespace opened) throws IOException {
        PlannedMove move = session.move(opened);
        if (!BackupCalls.await(move.isBegun())) {
            System.err.println("appends are not blocked; nothing to do");
            return;
        }
        checkWorkers(session);
        BackupCalls.await(move.unmark());
        archive(enabledStreams(session), session, opened);
        if (exitCode == ExitCode.OK) {
            BackupCalls.await(move.unblock());
            System.err.println("streams accept appends again; discard any copy of the archive that has the final mark");
        }
    }

    private void archive(List<StreamId> streams, ArchiveSession session, Namespace opened) {
        checkWorkers(session);
        List<Pending> requests = new ArrayList<>();
        for (StreamId id : streams) {
            attempt(id, () -> requests.add(request(session, opened, id)));
        }
        List<StreamMetadata> archived = new ArrayList<>();
        long total = requests.stream()
                .mapToLong(request -> request.tail() - request.start())
                .sum();
        try (Progress progress = new Progress("archiving", "records", total, SystemClock.INSTANCE)) {
            long done = 0;
            for (Pending request : requests) {
                long before = done;
                attempt(
                        request.stream(),
                        () -> archived.add(follow(session, request, copied -> progress.reach(before + copied))));
                done += request.tail() - request.start();
            }
        }
        List<ArchiveRow> rows = new ArrayList<>(session.rows(archived, opened));
        rows.sort(ArchiveRow.BY_NAME);
        if (!rows.isEmpty()) {
            output.print(new Table<>(ArchiveRow.class, rows));
        }
    }

    private static List<StreamId> enabledStreams(List<StreamMetadata> named) {
        List<StreamId> enabled = named.stream()
                .filter(stream -> stream.config().archive().enabled())
                .map(StreamMetadata::id)
                .toList();
        if (enabled.isEmpty() && named.size() > 1) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "archiving is off for topic %1$s; run 'daybook topic config %1$s --archive on'"
                            .formatted(named.get(0).name()));
        }
        // The request for a single stream says why it is refused.
        return enabled.isEmpty() ? List.of(named.get(0).id()) : enabled;
    }

    private List<StreamId> enabledStreams(ArchiveSession session) {
        List<StreamId> ids = new ArrayList<>();
        // An unreadable stream is reported when its request fails.
        session.forEachArchived(
                stream -> {
                    if (stream.config().archive().enabled() && stream.state() != StreamMetadata.LifeState.DELETING) {
                        ids.add(stream.id());
                    }
                },
                (id, failure) -> ids.add(id));
        return ids;
    }

    private static void checkWorkers(ArchiveSession session) {
        session.checkNotRestoring();
        if (session.workers() == 0) {
            throw new CommandFailure(ExitCode.UNAVAILABLE, NO_WORKER);
        }
    }

    private static Pending request(ArchiveSession session, Namespace opened, StreamId id) {
        long start = ArchiveState.copiedOffset(readEnabled(session, id));
        long tail = opened.find(id).thenCompose(LogStream::tail).join();
        session.change(id, ArchiveMutations.request(tail));
        return new Pending(id, start, tail);
    }

    private static StreamMetadata follow(ArchiveSession session, Pending request, LongConsumer onProgress) {
        long copied = request.start();
        int stalledPolls = 0;
        JanitorWatch janitors = session.watchJanitors();
        while (true) {
            StreamMetadata stream = readEnabled(session, request.stream());
            long reached = Math.min(request.tail(), ArchiveState.copiedOffset(stream));
            stalledPolls = reached > copied ? 0 : stalledPolls + 1;
            copied = Math.max(copied, reached);
            onProgress.accept(copied - request.start());
            ArchiveRecord state = stream.stored().getArchive();
            if (!state.hasRequestedOffset()) {
                if (!state.getFailure().isEmpty()) {
                    throw new CommandFailure(
                            ExitCode.FAILED,
                            "cannot archive stream %s: %s; the janitor retries"
                                    .formatted(stream.name(), state.getFailure()));
                }
                if (reached == request.tail()
                        || (ArchiveState.uncopied(stream).isEmpty()
                                && stream.unended().isEmpty())) {
                    return stream;
                }
                // A brief failure has ended the request between two polls, or a copied segment has been replaced.
                session.change(stream.id(), ArchiveMutations.request(request.tail()));
            }
            if (stalledPolls % POLLS_PER_CHECK == 0) {
                checkWorkers(session);
            }
            if (stream.endOfEnded() < request.tail()) {
                janitors.check("archive stream " + stream.name(), stream.id(), Set.of(Duty.DUTY_RECOVERY));
            }
            if (stalledPolls == STALLED_POLLS) {
                System.err.printf(
                        "still waiting for stream %s; %s%n",
                        stream.name(),
                        stream.endOfEnded() < request.tail()
                                ? "its writer or the janitor has not closed the open segment yet"
                                : "janitor.rewrite.rate limits the copying");
            }
            session.await(() -> Async.delay(session.archive().loop(), POLL_INTERVAL));
        }
    }

    private static StreamMetadata readEnabled(ArchiveSession session, StreamId id) {
        StreamMetadata stream = session.read(id);
        if (stream == null || stream.state() == StreamMetadata.LifeState.DELETING) {
            throw new CommandFailure(
                    ExitCode.NOT_FOUND, "stream %s has been deleted".formatted(stream == null ? id : stream.name()));
        }
        if (RestoreMutations.isHeld(stream)) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "stream %s is held by a metadata restore; see 'daybook cluster restore-report'"
                            .formatted(stream.name()));
        }
        if (!stream.config().archive().enabled()) {
            throw new CommandFailure(
                    ExitCode.REFUSED,
                    "archiving is off for stream %1$s; run 'daybook stream config %2$s --archive on'"
                            .formatted(stream.name(), ShellQuoting.quote(stream.name())));
        }
        return stream;
    }

    /** Reports the failure of one stream, which must not keep the others from being archived. */
    private void attempt(StreamId stream, Runnable step) {
        try {
            step.run();
        } catch (CommandFailure failure) {
            if (failure.exitCode() == ExitCode.UNAVAILABLE) {
                throw failure;
            }
            System.err.println("daybook: " + failure.getMessage());
            exitCode = failure.exitCode();
        } catch (CompletionException | StreamException thrown) {
            if (!(Futures.cause(thrown) instanceof StreamException failure)) {
                throw thrown;
            }
            System.err.printf(
                    "daybook: cannot archive stream %s: %s%n",
                    name == null ? stream : "%s (id %s)".formatted(name, stream), failure.getMessage());
            exitCode = FailureCodes.exitCode(failure);
        }
    }
}
