package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** Tests many producers that each append once, as happens when a client opens a writer for each request. */
class ProducerChurnTest {
    private static final long NAMED_PRODUCER = ProducerSequence.idOf("importer");

    private final StreamWorld world = new StreamWorld(3);
    private final Namespace namespace = world.process("a");

    @Test
    void deduplicatesTenThousandProducersAcrossOwners() {
        // With this limit, the producer snapshot at the start of a segment grows larger than the segment size.
        world.await(namespace.create("s", StreamConfig.DEFAULT.withSegmentSizeMax(DataSize.kibibytes(64))));
        StreamWriter first = world.await(namespace.openWriter("s"));
        world.await(append(first, NAMED_PRODUCER, 0));
        world.sim.runFor(Duration.ofMinutes(6));

        churn(first, 0, 10_100);
        world.await(first.close());
        StreamWriter next = world.await(namespace.openWriter("s"));

        assertThat(world.await(append(next, NAMED_PRODUCER, 0)).duplicate()).isTrue();
        assertThat(world.await(append(next, 0, 0)).duplicate()).isTrue();
        assertThat(world.await(append(next, 10_099, 0))).isEqualTo(new AppendResult(10_100, 10_100, 0, true));
        assertThat(world.await(append(next, NAMED_PRODUCER, 1)).firstOffset()).isEqualTo(10_101);
    }

    @Test
    void evictsOnlyIdleProducersWithFewAppends() {
        world.await(namespace.create("s"));
        StreamWriter writer = world.await(namespace.openWriter("s"));
        world.await(append(writer, NAMED_PRODUCER, 0));
        world.await(append(writer, NAMED_PRODUCER, 1));
        world.sim.runFor(Duration.ofMinutes(6));
        churn(writer, 0, 49_999);

        assertThatThrownBy(() -> world.await(append(writer, 50_000, 0)))
                .isInstanceOf(StreamException.LimitExceeded.class);
        world.sim.runFor(Duration.ofMinutes(6));
        churn(writer, 50_000, 52_500);
        assertThatThrownBy(() -> world.await(append(writer, 0, 1))).isInstanceOf(StreamException.UnknownProducer.class);

        world.await(writer.roll());
        StreamWriter next = world.await(world.process("b").openWriter("s", WriterOptions.takingOver()));
        assertThat(world.await(append(next, NAMED_PRODUCER, 1)).duplicate()).isTrue();
        assertThat(world.await(append(next, 50_000, 0)).duplicate()).isTrue();
    }

    private void churn(StreamWriter writer, long firstId, long endId) {
        LongStream.range(firstId, endId)
                .mapToObj(id -> append(writer, id, 0))
                .toList()
                .forEach(world::await);
    }

    private static CompletableFuture<AppendResult> append(StreamWriter writer, long producer, long sequence) {
        return writer.append(
                List.of(LogRecord.of("x")),
                AppendOptions.DEFAULT.withProducer(new ProducerSequence(producer, 0, sequence)));
    }
}
