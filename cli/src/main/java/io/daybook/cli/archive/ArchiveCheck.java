package io.daybook.cli.archive;

import io.daybook.base.error.ShellQuoting;
import io.daybook.base.seam.ObjectStore;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.connection.ConnectedCommand;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ConfirmOptions;
import io.daybook.cli.support.ExitCode;
import io.daybook.namespace.archive.ArchiveCatalog;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.archive.Archive;
import io.daybook.stream.archive.ArchiveFormat;
import io.daybook.stream.metadata.ArchiveMutations;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadata;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code daybook archive check}: runs a {@link ObjectAudit} for one stream at a time, and prints each finding
 * immediately.
 */
@Command(
        name = "check",
        description = {
            "Checks that the copies of all segments exist with their full size, and lists the objects that no stream refers to.",
            "Exits with 7 if damage remains or a stream cannot be checked. Unlisted objects are not an error, and are never deleted automatically."
        },
        footer = {
            "",
            "Example: daybook archive check orders --checksums --repair",
            "         daybook archive check --delete-unlisted --dry-run"
        })
final class ArchiveCheck extends ConnectedCommand {
    @Mixin
    private final NamespaceOptions namespace = new NamespaceOptions();

    @Parameters(
            arity = "0..1",
            paramLabel = "NAME",
            description = "the name of a stream, or of a topic with all its partitions (default: the whole archive)")
    private @Nullable String name;

    @Option(
            names = "--id",
            paramLabel = "ID",
            description =
                    "select the stream by its id; --delete-unlisted then also deletes objects that may be the only copy of their records")
    private @Nullable String id;

    @Option(names = "--checksums", description = "also download every copy, and compare its checksums")
    private boolean checksums;

    @Option(
            names = "--repair",
            description = "let the janitor write damaged objects again, if the bookies still have their segments")
    private boolean repair;

    @Option(
            names = "--delete-unlisted",
            description =
                    "delete unlisted objects; those of an unknown stream, or with offsets of which the stream has no intact copy, need --id")
    private boolean deleteUnlisted;

    @Mixin
    private final ConfirmOptions confirm = new ConfirmOptions();

    private long sessionId;
    private long copies;
    private long problems;
    private long repaired;
    private long unlistedBytes;
    private long deletedBytes;

    /** The {@code kind} is damaged, skipped, unlisted or foreign. */
    record Finding(String kind, @Nullable String stream, String key, String detail, String action) {}

    /** The last line of the output. Repaired damage does not count as a problem. */
    record Totals(int streams, long copies, long problems, long repaired, long unlistedBytes, long deletedBytes) {}

    @Override
    protected void check() {
        namespace.check();
        if (id != null && name != null) {
            throw new CommandFailure(ExitCode.USAGE, "NAME and --id both select a stream; keep one");
        }
        if (id != null && !ArchiveSession.isStreamId(id)) {
            throw new CommandFailure(
                    ExitCode.USAGE,
                    "'%s' is not a stream id; use the 16 hexadecimal digits that 'daybook archive check' prints"
                            .formatted(id));
        }
        if (deleteUnlisted) {
            confirm.proceed("delete unlisted objects from the archive");
        } else if (!repair && (confirm.isConfirmed() || confirm.isDryRun())) {
            throw new CommandFailure(
                    ExitCode.USAGE, "--yes and --dry-run apply only to --delete-unlisted and --repair");
        }
    }

    @Override
    protected int run(Connection connection) {
        try (ArchiveSession session = new ArchiveSession(connection, namespace);
                Progress progress = new Progress("checking", "copies", 0, SystemClock.INSTANCE)) {
            sessionId = session.sessionId();
            if (repair || deleteUnlisted) {
                checkMayChange(session);
            } else if (session.isRestoring()) {
                System.err.println(
                        "warning: the metadata may be outdated, and so may these findings; see 'daybook cluster restore-report'");
            }
            Set<StreamId> streams = id != null
                    ? Set.of(StreamId.parse(id))
                    : name != null
                            ? session.find(name).stream()
                                    .map(StreamMetadata::id)
                                    .collect(Collectors.toCollection(LinkedHashSet::new))
                            : allStreams(session);
            for (StreamId stream : streams) {
                try {
                    handle(
                            connection,
                            session,
                            stream,
                            ObjectAudit.run(session, stream, checksums, () -> progress.reach(++copies)));
                } catch (StreamException.Corrupt | StreamException.Unsupported | StreamException.Deleted failure) {
                    skip(stream, null, String.valueOf(failure.getMessage()));
                }
            }
            output.print(
                    new Totals(streams.size(), copies, problems, repaired, unlistedBytes, deletedBytes),
                    "streams: %d, copies: %d, problems: %d, repaired: %d, unlisted bytes: %d, deleted bytes: %d"
                            .formatted(streams.size(), copies, problems, repaired, unlistedBytes, deletedBytes));
        }
        return problems == 0 ? ExitCode.OK : ExitCode.PROBLEMS;
    }

    private Set<StreamId> allStreams(ArchiveSession session) {
        Set<StreamId> streams = new TreeSet<>();
        session.await(() -> new ArchiveCatalog(session.archive()).list("", item -> {
            StreamId stream = ArchiveCatalog.streamOf(item.key());
            if (stream != null) {
                streams.add(stream);
            } else if (!item.key().startsWith(ArchiveFormat.GENERATIONS)
                    && !item.key().equals(ArchiveFormat.NAMESPACE)) {
                print(new Finding(
                        "foreign", null, item.key(), item.bytes() + " bytes", "kept, because it belongs to no stream"));
            }
        }));
        session.forEachArchived(
                stream -> streams.add(stream.id()), (stream, reportedByItsAudit) -> streams.add(stream));
        return streams;
    }

    private void handle(Connection connection, ArchiveSession session, StreamId streamId, ObjectAudit audit) {
        StreamMetadata stream = audit.stream();
        if (stream == null) {
            if (id != null && audit.unlisted().isEmpty()) {
                throw new CommandFailure(
                        ExitCode.NOT_FOUND, "neither the namespace nor the archive has a stream with the id " + id);
            }
        } else if (RestoreMutations.isHeld(stream)) {
            skip(streamId, stream.name(), "a metadata restore holds the stream");
            return;
        } else {
            for (ObjectAudit.Damaged damaged : audit.damaged()) {
                problems++;
                SegmentInfo segment = damaged.segment();
                print(new Finding(
                        "damaged",
                        stream.name(),
                        ArchiveFormat.copyPrefix(streamId, Objects.requireNonNull(segment.copy())),
                        segment + ": " + damaged.problem(),
                        repairCopy(connection, session, stream, segment)));
            }
            if (audit.infoProblem() != null) {
                problems++;
                print(new Finding(
                        "damaged",
                        stream.name(),
                        ArchiveFormat.infoKey(streamId),
                        audit.infoProblem(),
                        repair(
                                session,
                                () -> !RestoreMutations.isHeld(
                                        session.change(streamId, ArchiveMutations.infoDamaged())))));
            }
        }
        for (ObjectAudit.Unlisted unlisted : audit.unlisted()) {
            unlistedBytes += unlisted.bytes();
            print(new Finding(
                    "unlisted",
                    stream == null ? null : stream.name(),
                    unlisted.key(),
                    unlisted.bytes() + " bytes" + (unlisted.risk() == null ? "" : "; " + unlisted.risk()),
                    delete(session, streamId, unlisted)));
        }
    }

    /** Returns the action for the finding. */
    private String repairCopy(
            Connection connection, ArchiveSession session, StreamMetadata stream, SegmentInfo segment) {
        if (segment.evicted()
                || Connection.joinUnlessDeleted(connection.ledgers().metadata(segment.ledger())) == null) {
            return "the segment has no ledger, so put the objects back, or accept the loss with 'daybook stream force-close %s --segment %d --accept-loss'"
                    .formatted(ShellQuoting.quote(stream.name()), segment.seq());
        }
        if (!stream.config().archive().enabled()) {
            return "turn archiving on, and use --repair";
        }
        return repair(session, () -> {
            long notBeforeMillis = connection.checkedClock().latestMillis()
                    + connection.writerConfig().readGrace().toMillis();
            return session
                    .change(stream.id(), ArchiveMutations.discardCopy(segment, notBeforeMillis))
                    .segments()
                    .stream()
                    .noneMatch(each -> Objects.equals(each.copy(), segment.copy()));
        });
    }

    private String repair(ArchiveSession session, BooleanSupplier change) {
        if (!repair) {
            return "use --repair";
        }
        if (confirm.isDryRun()) {
            return "would repair";
        }
        checkMayChange(session);
        if (!change.getAsBoolean()) {
            return "not repaired, because the stream has changed or too many copies await deletion; check again";
        }
        problems--;
        repaired++;
        return "the janitor writes it again";
    }

    /** Returns the action for the finding. */
    private String delete(ArchiveSession session, StreamId stream, ObjectAudit.Unlisted unlisted) {
        if (!deleteUnlisted) {
            return "kept";
        }
        if (unlisted.risk() != null && id == null) {
            return "kept; to delete it, use --id " + stream;
        }
        if (confirm.isDryRun()) {
            return "would delete";
        }
        Archive archive = session.archive();
        List<String> keys = unlisted.key().endsWith("/")
                ? session.await(() -> archive.list(unlisted.key())).stream()
                        .map(ObjectStore.Item::key)
                        .toList()
                : List.of(unlisted.key());
        session.checkNotRestoring();
        session.await(() -> archive.deleteAll(keys, () -> session.sessionId() == sessionId));
        checkSameSession(session);
        deletedBytes += unlisted.bytes();
        return "deleted";
    }

    private void checkMayChange(ArchiveSession session) {
        session.checkNotRestoring();
        session.await(session.archive()::checkOwnership);
        checkSameSession(session);
    }

    private void checkSameSession(ArchiveSession session) {
        if (session.sessionId() != sessionId) {
            throw new CommandFailure(
                    ExitCode.UNAVAILABLE,
                    "the session with the metadata store has ended, so the findings may be outdated; run the command again");
        }
    }

    private void skip(StreamId stream, @Nullable String streamName, String reason) {
        problems++;
        print(new Finding("skipped", streamName, ArchiveFormat.streamPrefix(stream), reason, "kept"));
    }

    private void print(Finding finding) {
        output.print(
                finding,
                "%s %s%s: %s; %s"
                        .formatted(
                                finding.kind(),
                                finding.key(),
                                finding.stream() == null ? "" : " of stream " + finding.stream(),
                                finding.detail(),
                                finding.action()));
    }
}
