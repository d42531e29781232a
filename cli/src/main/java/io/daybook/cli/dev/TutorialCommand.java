package io.daybook.cli.dev;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.cli.connection.Connection;
import io.daybook.cli.connection.NamespaceOptions;
import io.daybook.cli.support.CommandFailure;
import io.daybook.cli.support.ExitCode;
import io.daybook.cli.support.ShutdownSignal;
import io.daybook.ledger.client.ClientConfig;
import io.daybook.namespace.retention.Janitor;
import io.daybook.tutorials.consumer.ResumingConsumer;
import io.daybook.tutorials.copy.ExactlyOnceCopy;
import io.daybook.tutorials.first.FirstStream;
import io.daybook.tutorials.keyvalue.SurviveKill;
import io.daybook.tutorials.leader.FencedLeaders;
import io.daybook.tutorials.retention.TruncateAndRetain;
import io.daybook.tutorials.snapshot.Snapshots;
import io.daybook.tutorials.table.CompactedTable;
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

    private record Lesson(int number, String title, Program program) {}

    private static final List<Lesson> LESSONS = List.of(
            new Lesson(1, "a first stream", FirstStream::main),
            new Lesson(2, "tail from another process", TailFromElsewhere::main),
            new Lesson(3, "a write-ahead log that survives kill -9", SurviveKill::main),
            new Lesson(4, "one leader at a time, with your own election", FencedLeaders::main),
            new Lesson(5, "an exactly-once copy", ExactlyOnceCopy::main),
            new Lesson(6, "truncation and retention", TruncateAndRetain::main),
            new Lesson(7, "time travel", TimeTravel::main),
            new Lesson(8, "a replicated key-value store with snapshots", Snapshots::main),
            new Lesson(9, "a consumer with a cursor", ResumingConsumer::main),
            new Lesson(11, "a table in a compacted stream", withJanitor(CompactedTable::main)));

    @Parameters(index = "0", arity = "0..1", paramLabel = "N", description = "number of the tutorial")
    private @Nullable Integer number;

    private static Program withJanitor(Program program) {
        return cluster -> {
            try (Connection connection = Connection.open(cluster, ClientConfig.DEFAULT);
                    Janitor janitor =
                            connection.janitor(NamespaceOptions.DEFAULT_ROOT, NamespaceOptions.DEFAULT_NAME)) {
                janitor.start();
                program.run(cluster);
            }
        };
    }

    @Override
    public Integer call() throws Exception {
        Integer chosen = number;
        if (chosen == null) {
            for (Lesson lesson : LESSONS) {
                System.out.printf("%-2d %s%n", lesson.number(), lesson.title());
            }
            return ExitCode.OK;
        }
        Lesson lesson = LESSONS.stream()
                .filter(each -> each.number() == chosen)
                .findFirst()
                .orElseThrow(() -> new CommandFailure(
                        ExitCode.USAGE,
                        "there is no lesson %d to run; 'daybook tutorial' lists them".formatted(chosen)));
        // The ShutdownSignal is closed last, so that the cluster's files are deleted before the process exits. Ctrl-C
        // does not stop the lesson, which takes only seconds.
        try (ShutdownSignal shutdown = new ShutdownSignal();
                EmbeddedBookies cluster = EmbeddedBookies.start(3)) {
            try {
                lesson.program().run(cluster.uri().toString());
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
