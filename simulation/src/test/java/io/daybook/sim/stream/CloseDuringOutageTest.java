package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that closing a writer during an outage leaves no thread waiting. */
class CloseDuringOutageTest {
    private final StreamWorld world = new StreamWorld(7);
    private StreamWriter writer;

    @BeforeEach
    @SuppressWarnings("deprecation")
    void open() {
        Namespace namespace = Daybook.of(world.process("a")).namespace();
        world.await(namespace.create("s"));
        writer = world.await(namespace.openWriter("s", WriterOptions.ORDERED));
        world.await(writer.append(LogRecord.of("x")));
    }

    @Test
    void closeReturnsWithoutMetadataAndTheStreamIsReleasedLater() {
        world.sim.metadata().outage(true);
        CompletableFuture<Void> closed = writer.close();
        world.sim.runFor(Duration.ofSeconds(31));
        assertThat(closed).isCompleted();

        world.sim.metadata().outage(false);
        world.sim.runFor(Duration.ofMinutes(1));
        Namespace other = world.process("b");
        StreamWriter next = world.await(other.openWriter("s", WriterOptions.DEFAULT));
        world.await(next.append(LogRecord.of("y")));
        world.await(next.close());
        assertThat(world.readAll(other, "s")).extracting(ReadRecord::text).containsExactly("x", "y");
    }

    @Test
    void closeKeepsWaitingForAnAppendThatHasNoResult() {
        world.sim.metadata().outage(true);
        // Lets the owner's lease expire, so that the next append waits for the metadata store.
        world.sim.runFor(Duration.ofMinutes(12));
        CompletableFuture<AppendResult> held = writer.append(LogRecord.of("held"));
        CompletableFuture<Void> closed = writer.close();
        world.sim.runFor(Duration.ofMinutes(2));
        assertThat(closed).isNotDone();

        world.sim.metadata().outage(false);
        assertThat(world.await(held).firstOffset()).isEqualTo(1);
        world.await(closed);
    }

    @Test
    void closeWakesAProducerThatWaitsForTheStreamToBeReopened() {
        world.ledgers.recoveriesFail(true);
        world.ledgers.breakNewestHandle(false);
        writer.append(LogRecord.of("pending"));
        for (int seconds = 0; writer.writable().isDone(); seconds++) {
            assertThat(seconds).as("seconds until the underlying writer fails").isLessThan(600);
            world.sim.runFor(Duration.ofSeconds(1));
        }
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        Thread producer = new Thread(() ->
                writer.append(LogRecord.of("blocked")).whenComplete((stored, thrown) -> failure.complete(thrown)));
        producer.setDaemon(true);
        producer.start();

        writer.close();

        assertThat(failure)
                .succeedsWithin(Duration.ofSeconds(10))
                .isInstanceOfSatisfying(
                        StreamException.Closed.class,
                        closed -> assertThat(closed.outcome()).isEqualTo(StreamException.Outcome.NOT_APPLIED));
    }
}
