package io.daybook.tutorials;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.tutorials.copy.ExactlyOnceCopy;
import io.daybook.tutorials.first.FirstStream;
import io.daybook.tutorials.keyvalue.SurviveKill;
import io.daybook.tutorials.leader.FencedLeaders;
import io.daybook.tutorials.retention.LetGo;
import io.daybook.tutorials.snapshot.Snapshots;
import io.daybook.tutorials.tail.TailFromElsewhere;
import io.daybook.tutorials.time.TimeTravel;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each lesson runs, and shows what its page says. */
@SuppressWarnings("NullAway.Init") // JUnit sets it
class TutorialsTest {
    private static EmbeddedBookies cluster;

    private interface Lesson {
        void main(String cluster) throws Exception;
    }

    @BeforeAll
    static void start() {
        cluster = EmbeddedBookies.start(3);
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    private static List<String> run(Lesson lesson) throws Exception {
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        PrintStream before = System.out;
        System.setOut(new PrintStream(said, true, StandardCharsets.UTF_8));
        try {
            lesson.main(cluster.uri().toString());
        } finally {
            System.setOut(before);
        }
        return said.toString(StandardCharsets.UTF_8).lines().toList();
    }

    @Test
    void aFirstStream() throws Exception {
        assertThat(run(FirstStream::main)).endsWith("0: hello", "1: and", "2: goodbye");
    }

    @Test
    @Tag("long")
    void tailFromAnotherProcess() throws Exception {
        assertThat(run(TailFromElsewhere::main))
                .endsWith(IntStream.rangeClosed(1, 5)
                        .mapToObj(i -> "read item " + i)
                        .toArray(String[]::new));
    }

    @Test
    @Tag("long")
    void aStoreSurvivesKill() throws Exception {
        assertThat(run(SurviveKill::main))
                .singleElement()
                .asString()
                .matches("(\\d+) puts were promised, \\1 of them are there");
    }

    @Test
    void oldLeadersAreFenced() throws Exception {
        assertThat(run(FencedLeaders::main))
                .containsExactly(
                        "the old leader was refused: OWNERSHIP_LOST",
                        "its term was refused: FENCE_REJECTED",
                        "one replica counts 15, another 15");
    }

    @Test
    void aCopyHasEachRecordOnce() throws Exception {
        assertThat(run(ExactlyOnceCopy::main))
                .containsExactly("100 orders were copied in 4 runs, each once and in order");
    }

    @Test
    void oldRecordsGo() throws Exception {
        assertThat(run(LetGo::main)).hasSize(3).element(1).asString().startsWith("truncated: offsets 60 to 100");
    }

    @Test
    void theFirstRecordOfAMoment() throws Exception {
        assertThat(run(TimeTravel::main)).singleElement().asString().contains("at offset ");
    }

    @Test
    @Tag("long")
    void aMachineStartsFromItsSnapshot() throws Exception {
        assertThat(run(Snapshots::main))
                .containsExactly(
                        "started from a snapshot up to offset 901 and 99 changes: all 1,000 changes are there");
    }
}
