package io.daybook.cli.stream;

import io.daybook.base.config.Durations;
import io.daybook.base.time.SystemClock;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.JanitorWatch;
import io.daybook.cli.output.Progress;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.ledger.metadata.SameClusterStore;
import io.daybook.namespace.Namespace;
import io.daybook.stream.CompactionStatus;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.metadata.StreamFeature;
import io.daybook.stream.metadata.proto.Duty;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** {@code daybook stream compact}: requests key compaction, and waits for it. */
@Command(
        name = "compact",
        description = {
            "Compacts a stream up to its current tail, and waits for the result. Compaction must be on, and its minimum lag still applies.",
            "A proxy or janitor does the work, and continues if this command is interrupted. Exits with 5 if none is running, and with 1 if a pass fails, or the archiving or recovery that it needs."
        },
        footer = {"", "Example: daybook stream compact prices"})
final class StreamCompact extends StreamCommand.SingleStreamCommand {
    private static final long POLL_INTERVAL_MILLIS = 250;

    /** After this many polls without progress, the command says what it may be waiting for. */
    private static final int STALLED_POLLS = 120;

    /** Five minutes, which is several times as long as a janitor takes to recover the segment of a dead writer. */
    static final int OPEN_SEGMENT_POLLS_MAX = 1_200;

    private @Nullable Connection direct;

    @Override
    void prepare(Connection connection) {
        direct = connection;
    }

    @Override
    int run(Namespace namespace) {
        LogStream stream = open(namespace);
        Connection connection = direct;
        if (connection == null) {
            // A proxy that responds also runs a janitor, so there is no need to check for one.
            return compact(stream, info -> {});
        }
        try (SameClusterStore store = connection.openBoundStore()) {
            JanitorWatch janitors = new JanitorWatch(
                    store, layout(connection), StreamFeature.COMPACTION, SystemClock.INSTANCE, connection.loop());
            return compact(
                    stream,
                    info -> janitors.check(
                            "compact stream " + info.name(),
                            info.id(),
                            Set.of(Duty.DUTY_RECOVERY, Duty.DUTY_COMPACTION)));
        }
    }

    private int compact(LogStream stream, Consumer<StreamInfo> whileWaiting) {
        long tail = stream.tail().join();
        StreamInfo info = followRequest(
                () -> {
                    StreamInfo latest = stream.describe().join();
                    if (checkedStatus(latest).requested()) {
                        whileWaiting.accept(latest);
                    }
                    return latest;
                },
                stream.requestCompaction().join(),
                tail);
        long clean = checkedStatus(info).cleanOffset();
        if (info.recordsBetween(clean, tail) > 0) {
            System.err.printf("offsets %d to %d remain uncompacted%s%n", clean, tail - 1, explainLimit(info.config()));
        }
        printStream(info);
        return ExitCode.OK;
    }

    /** Shows the progress of each compaction pass until the request ends. Returns the latest stream info. */
    static StreamInfo followRequest(Supplier<StreamInfo> describe, StreamInfo start, long tail) {
        StreamInfo info = start;
        for (int pass = 1; checkedStatus(info).requested(); pass++) {
            info = followPass(describe, info, pass, tail);
        }
        return info;
    }

    /** Shows progress until the request ends, or a pass stops before {@code tail}. Returns the latest stream info. */
    private static StreamInfo followPass(Supplier<StreamInfo> describe, StreamInfo start, int pass, long tail) {
        long cleanBefore = checkedStatus(start).cleanOffset();
        int percent = 0;
        int stalledPolls = 0;
        try (Progress progress = new Progress("compaction pass " + pass, "percent", 100, SystemClock.INSTANCE)) {
            while (true) {
                new CompletableFuture<@Nullable Void>()
                        .completeOnTimeout(null, POLL_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
                        .join();
                StreamInfo info = describe.get();
                CompactionStatus status = checkedStatus(info);
                if (!status.requested() || (status.cleanOffset() > cleanBefore && status.cleanOffset() < tail)) {
                    progress.reach(100);
                    return info;
                }
                stalledPolls = status.passPercent() == percent ? stalledPolls + 1 : 0;
                if (stalledPolls == STALLED_POLLS) {
                    System.err.println(
                            "still waiting; the janitor may be busy with another stream, and 'daybook cluster status' shows whether one is running");
                }
                checkSegmentCloses(info, tail, stalledPolls);
                percent = status.passPercent();
                progress.reach(status.cleanOffset() < tail ? percent : 100);
            }
        }
    }

    /** Fails the command if the pass has waited too long for the open segment. */
    static void checkSegmentCloses(StreamInfo info, long tail, int stalledPolls) {
        for (StreamInfo.Segment segment : info.segments()) {
            if (stalledPolls >= OPEN_SEGMENT_POLLS_MAX
                    && segment.state().equals("OPEN")
                    && segment.startOffset() < tail) {
                throw new CommandFailure(
                        ExitCode.FAILED,
                        "cannot compact stream %s: neither its writer nor a janitor has closed segment %d; the request stays, and 'daybook cluster status' has the cause and the remedy"
                                .formatted(info.name(), segment.sequence()));
            }
        }
    }

    /** Returns the status, or fails the command if compaction has failed or is off. */
    private static CompactionStatus checkedStatus(StreamInfo info) {
        CompactionStatus status = info.compaction();
        if (status == null || !info.config().compaction().enabled()) {
            throw new CommandFailure(
                    ExitCode.CONFLICT,
                    "the compaction of stream %s was turned off before it had finished".formatted(info.name()));
        }
        if (status.failure() != null) {
            throw new CommandFailure(
                    ExitCode.FAILED,
                    "cannot compact stream %s: %s; the janitor retries, and 'daybook cluster status' has the remedy"
                            .formatted(info.name(), status.failure()));
        }
        return status;
    }

    private static String explainLimit(StreamConfig config) {
        List<String> reasons = new ArrayList<>();
        if (!config.compaction().lagMin().isZero()) {
            reasons.add("is younger than the minimum lag of "
                    + Durations.format(config.compaction().lagMin()));
        }
        if (config.retention().unread()) {
            reasons.add("has records that a cursor has not consumed (--retention-unread)");
        }
        return reasons.isEmpty() ? "" : ", because their first segment " + String.join(", or ", reasons);
    }
}
