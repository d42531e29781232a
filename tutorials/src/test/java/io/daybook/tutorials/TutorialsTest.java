package io.daybook.tutorials;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.bookie.embedded.EmbeddedBookies;
import io.daybook.namespace.Daybook;
import io.daybook.stream.StartPosition;
import io.daybook.tutorials.consumer.ResumingConsumer;
import io.daybook.tutorials.copy.ExactlyOnceCopy;
import io.daybook.tutorials.first.FirstStream;
import io.daybook.tutorials.guide.AsyncGreeting;
import io.daybook.tutorials.guide.Hello;
import io.daybook.tutorials.guide.Leader;
import io.daybook.tutorials.guide.PaymentConsumer;
import io.daybook.tutorials.guide.PaymentProducer;
import io.daybook.tutorials.guide.Recipes;
import io.daybook.tutorials.keyvalue.SurviveKill;
import io.daybook.tutorials.leader.FencedLeaders;
import io.daybook.tutorials.retention.TruncateAndRetain;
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

/** Runs each tutorial and each program of the Java guide, and checks its output. */
@SuppressWarnings("NullAway.Init") // assigned before the tests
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
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream before = System.out;
        System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
        try {
            lesson.main(cluster.uri().toString());
        } finally {
            System.setOut(before);
        }
        return output.toString(StandardCharsets.UTF_8).lines().toList();
    }

    @Test
    void aFirstStreamIsReadBack() throws Exception {
        assertThat(run(FirstStream::main)).endsWith("0: hello", "1: and", "2: goodbye");
    }

    @Test
    @Tag("process")
    void anotherProcessFollowsTheStream() throws Exception {
        assertThat(run(TailFromElsewhere::main))
                .endsWith(IntStream.rangeClosed(1, 5)
                        .mapToObj(i -> "read item " + i)
                        .toArray(String[]::new));
    }

    @Test
    @Tag("process")
    void aStoreSurvivesKill() throws Exception {
        assertThat(run(SurviveKill::main))
                .singleElement()
                .asString()
                .matches("(\\d+) puts were acknowledged, \\1 of them were recovered");
    }

    @Test
    void aConsumerResumesAfterItsLastCommit() throws Exception {
        assertThat(run(ResumingConsumer::main))
                .containsExactly(
                        "run 1: task 0",
                        "run 1: task 1",
                        "run 1: task 2",
                        "run 2: task 2",
                        "run 2: task 3",
                        "run 2: task 4",
                        "committed offset: 5");
    }

    @Test
    void theProgramOfTheReadmePrintsItsRecord() throws Exception {
        assertThat(run(Hello::main)).containsExactly("Hello, world");
    }

    @Test
    void theProgramsOfTheJavaGuideExchangeRecords() throws Exception {
        assertThat(run(PaymentProducer::main)).containsExactly("stored at offset 0", "stored up to offset 1000");
        try (Daybook daybook = Daybook.connect(cluster.uri().toString())) {
            daybook.truncate("payments", StartPosition.offset(999));
            // The consumer waits for more records until the stream is sealed.
            daybook.seal("payments");
        }

        assertThat(run(PaymentConsumer::main)).containsExactly("999: payment 999", "1000: payment 1000");
        assertThat(run(PaymentConsumer::main)).isEmpty();
    }

    @Test
    void theAsynchronousProgramOfTheJavaGuideReadsItsRecord() throws Exception {
        assertThat(run(AsyncGreeting::main)).containsExactly("0: hello");
    }

    @Test
    void theRecipesOfTheManualWork() throws Exception {
        assertThat(run(Recipes::main))
                .containsExactly(
                        "invoice 0",
                        "invoice 1",
                        "invoice 2",
                        "another writer was first; the tail is 3",
                        "invoice 0",
                        "invoice 1",
                        "invoice 2");
    }

    @Test
    void theSecondLeaderOfTheGuideReplaysTheChangeOfTheFirst() throws Exception {
        run(Leader::main);

        assertThat(run(Leader::main)).containsOnlyOnce("replaying a change");
    }

    @Test
    void oldLeadersAreFenced() throws Exception {
        assertThat(run(FencedLeaders::main))
                .containsExactly(
                        "the old leader sets a property: OWNERSHIP_LOST",
                        "it appends: OWNERSHIP_LOST",
                        "it campaigns with its old term: FENCE_REJECTED",
                        "another writer opens the stream: OWNED",
                        "node-2 leads, and a follower counts 15");
    }

    @Test
    void aCopyHasEachRecordOnce() throws Exception {
        assertThat(run(ExactlyOnceCopy::main))
                .containsExactly("100 orders were copied in 4 runs, each once and in order");
    }

    @Test
    void truncationMovesTheHead() throws Exception {
        assertThat(run(TruncateAndRetain::main))
                .hasSize(3)
                .element(1)
                .asString()
                .startsWith("truncated: offsets 60 to 100");
    }

    @Test
    void aReaderStartsAtAPointInTime() throws Exception {
        assertThat(run(TimeTravel::main)).singleElement().asString().contains("at offset ");
    }

    @Test
    @Tag("process")
    void aReplicatedStoreSurvivesTheKillOfItsLeader() throws Exception {
        assertThat(run(Snapshots::main))
                .containsExactly(
                        "a> wait             leader",
                        "a> put color blue   was",
                        "a> snapshot         saved",
                        "a> put size large   was",
                        "b> get size         is large",
                        "a was killed; b takes over when a's lease has expired",
                        "b> wait             leader",
                        "b> put color green  was blue",
                        "c> get color        is green",
                        "c> get size         is large");
    }
}
