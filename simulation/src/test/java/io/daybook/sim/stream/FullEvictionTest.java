package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.ArchivePolicy;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ProducerSequence;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** The eviction of an active stream's newest closed segment. */
final class FullEvictionTest extends ArchiveFixture {
    private static final StreamConfig PLAIN = StreamConfig.DEFAULT.withArchive(EVICTING);

    @Test
    void theNextWriterKnowsTheProducersWithoutTheStore() {
        create(PLAIN);
        appendAndClose(7, 0);
        run(12);
        assertThat(ledgers()).isEmpty();
        store.unavailable(true);

        assertThat(appendAndClose(7, 0)).returns(true, AppendResult::duplicate).returns(0L, AppendResult::firstOffset);
        assertThat(appendAndClose(7, 1)).returns(false, AppendResult::duplicate).returns(1L, AppendResult::firstOffset);
    }

    @Test
    void theNextWriterContinuesTheTxidsWithoutTheStore() {
        create(CONFIG);
        segments(1);
        run(3);
        assertThat(status().localOffset()).isEqualTo(3);
        store.unavailable(true);

        StreamWriter writer = world.await(namespace.openWriter("s"));
        CompletableFuture<AppendResult> older =
                writer.append(LogRecord.of("x").withTxid(19).withEventTime(1));
        run(1);

        assertThat(older).isCompletedExceptionally();
    }

    @Test
    void waitsForTheLocalAgeLimit() {
        create(PLAIN.withArchive(ArchivePolicy.ON.withKeepLocal(Duration.ofMinutes(10))));
        appendAndClose(7, 0);
        run(8);
        assertThat(status().localOffset()).isZero();
        run(4);
        assertThat(status().localOffset()).isEqualTo(1);
    }

    @Test
    void keepsASegmentWhoseProducersAreTooManyForTheMetadata() {
        create(PLAIN);
        StreamWriter writer = world.await(namespace.openWriter("s"));
        LongStream.rangeClosed(1, 4_000)
                .mapToObj(producer -> writer.append(List.of(LogRecord.of("x")), sequence(producer, 0)))
                .toList()
                .forEach(world::await);
        world.await(writer.close());
        run(3);
        long requests = store.requests();
        run(3);

        assertThat(status().copiedOffset()).isEqualTo(4_000);
        assertThat(status().localOffset()).isZero();
        assertThat(store.requests()).isEqualTo(requests);
    }

    @Test
    void anUpgradedNamespaceKeepsTheNewestSegment() {
        createWithoutFullEviction(CONFIG);
        segments(2);
        run(3);

        assertThat(status().localOffset()).isEqualTo(3);
    }

    private AppendResult appendAndClose(long producer, long sequence) {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        AppendResult result = world.await(writer.append(List.of(LogRecord.of("x")), sequence(producer, sequence)));
        world.await(writer.close());
        return result;
    }

    private static AppendOptions sequence(long producer, long sequence) {
        return AppendOptions.DEFAULT.withProducer(new ProducerSequence(producer, 0, sequence));
    }
}
