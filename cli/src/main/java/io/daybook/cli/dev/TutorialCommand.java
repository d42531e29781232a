package io.daybook.cli.dev;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.tutorials.consumer.ResumingConsumer;
import io.daybook.tutorials.copy.ExactlyOnceCopy;
import io.daybook.tutorials.first.FirstStream;
import io.daybook.tutorials.keyvalue.SurviveKill;
import io.daybook.tutorials.leader.FencedLeaders;
import io.daybook.tutorials.retention.TruncateAndRetain;
import io.daybook.tutorials.snapshot.Snapshots;
import io.daybook.tutorials.tail.TailFromElsewhere;
import io.daybook.tutorials.time.TimeTravel;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code daybook tutorial N}: runs a lesson of {@code io.daybook.tutorials}. */
@Command(
        name = "tutorial",
        description =
                "Runs a tutorial on a temporary cluster. Without a number, it lists the tutorials. Their source code is in tutorials/.",
        footer = {"", "Example: daybook tutorial 1"})
public final class TutorialCommand implements Callable<Integer> {

    /** The {@code main} method of a lesson. */
    private interface Program {
        void run(String cluster) throws Exception;
    }

    private record Lesson(String title, Program program) {}

    private static final List<Lesson> LESSONS = List.of(
            new Lesson("a first stream", FirstStream::main),
            new Lesson("tail from another process", TailFromElsewhere::main),
            new Lesson("a write-ahead log that survives kill -9", SurviveKill::main),
            new Lesson("a replicated state machine whose old leaders are fenced", FencedLeaders::main),
            new Lesson("an exactly-once copy", ExactlyOnceCopy::main),
            new Lesson("truncation and retention", TruncateAndRetain::main),
            new Lesson("time travel", TimeTravel::main),
            new Lesson("snapshots of a state machine", Snapshots::main),
            new Lesson("a consumer with a cursor", ResumingConsumer::main));

    @Parameters(index = "0", arity = "0..1", paramLabel = "N", description = "number of the tutorial")
    private @Nullable Integer number;

    @Override
    public Integer call() throws Exception {
        Integer chosen = number;
        if (chosen == null) {
            for (int i = 1; i <= LESSONS.size(); i++) {
                System.out.println(i + "  " + LESSONS.get(i - 1).title());
            }
            return ExitCode.OK;
        }
        if (chosen < 1 || chosen > LESSONS.size()) {
            throw new CommandFailure(
                    ExitCode.USAGE, "there is no lesson %d; choose 1 to %d".formatted(chosen, LESSONS.size()));
        }
        // The ShutdownSignal is closed last, so that the cluster's files are deleted before the process exits. Ctrl-C
        // does not stop the lesson, which takes only seconds.
        try (ShutdownSignal shutdown = new ShutdownSignal();
                EmbeddedBookies cluster = EmbeddedBookies.start(3)) {
            try {
                LESSONS.get(chosen - 1).program().run(cluster.uri().toString());
            } catch (Exception failure) {
                if (shutdown.received()) {
                    // The signal has also stopped the lesson's child process, which caused this failure.
                    throw CommandFailure.quiet(ExitCode.INTERRUPTED, String.valueOf(failure.getMessage()));
                }
                throw failure;
            }
        }
        return ExitCode.OK;
    }
}
