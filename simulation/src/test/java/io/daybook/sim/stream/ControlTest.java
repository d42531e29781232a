package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.config.DataSize;
import io.daybook.namespace.Namespace;
import io.daybook.stream.AppendAttempt;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.writer.WriterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the control operations of a writer: fences, barriers and seals. */
class ControlTest {
    private final StreamWorld world = new StreamWorld(3);
    private final Namespace namespace = world.process("a");
    private StreamWriter writer;

    @BeforeEach
    void create() {
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        writer = world.await(namespace.openWriter("s"));
    }

    private static CompletableFuture<AppendResult> append(StreamWriter writer, String text, long fence) {
        return writer.append(List.of(LogRecord.of(text)), AppendOptions.DEFAULT.withFence(fence));
    }

    @Test
    void rejectsLowerTokensPermanentlyAfterFence() {
        world.await(append(writer, "of 3", 3));
        CompletableFuture<AppendResult> late = append(writer, "of 2", 2);
        CompletableFuture<AppendResult> free = writer.append(LogRecord.of("of nobody"));

        assertThatThrownBy(() -> world.await(late))
                .isInstanceOfSatisfying(
                        StreamException.FenceRejected.class,
                        e -> assertThat(e.actual()).isEqualTo(3));
        assertThat(world.await(free).firstOffset()).isEqualTo(1);
        assertThat(world.await(writer.fence(5))).isEqualTo(2);
        assertThat(world.await(writer.fence(5))).isEqualTo(2);
        assertThatThrownBy(() -> world.await(writer.fence(4))).isInstanceOf(StreamException.FenceRejected.class);
        world.await(writer.close());

        StreamWriter next = world.await(namespace.openWriter("s"));
        assertThatThrownBy(() -> world.await(append(next, "of 4", 4)))
                .isInstanceOf(StreamException.FenceRejected.class);
        // The fence is this writer's only write, so its segment has no records.
        world.await(next.fence(6));
        world.await(next.close());
        StreamWriter last = world.await(namespace.openWriter("s"));
        assertThatThrownBy(() -> world.await(append(last, "of 5", 5)))
                .isInstanceOf(StreamException.FenceRejected.class);
        assertThat(world.readAll(namespace, "s")).extracting(ReadRecord::text).containsExactly("of 3", "of nobody");
    }

    @Test
    void rejectsAppendWithoutTokenIfFenceIsRequired() {
        world.await(namespace.create("strict", StreamConfig.DEFAULT.withFenceRequired(true)));
        StreamWriter strict = world.await(namespace.openWriter("strict"));

        assertThatThrownBy(() -> world.await(strict.append(LogRecord.of("x"))))
                .isInstanceOf(StreamException.Invalid.class);
        assertThat(world.await(append(strict, "x", 0)).firstOffset()).isZero();
    }

    @Test
    void returnsTailFromBarrierOnlyWhileOwner() {
        world.await(writer.append(LogRecord.of("x")));
        CompletableFuture<Long> one = writer.barrier();
        CompletableFuture<Long> other = writer.barrier();
        assertThat(world.await(one)).isEqualTo(1);
        assertThat(world.await(other)).isEqualTo(1);
        world.await(world.process("b").openWriter("s", WriterOptions.takingOver()));

        assertThatThrownBy(() -> world.await(writer.barrier())).isInstanceOf(StreamException.OwnershipLost.class);
    }

    @Test
    void rejectsAppendToSealedStream() {
        StreamReader reader = world.await(namespace.openReader("s", StartPosition.head()));
        CompletableFuture<AppendResult> before = writer.append(LogRecord.of("last"));
        CompletableFuture<Void> sealed = writer.seal();
        CompletableFuture<AppendResult> after = writer.append(LogRecord.of("too late"));

        assertThat(world.await(before).firstOffset()).isZero();
        assertThatThrownBy(() -> world.await(after)).isInstanceOf(StreamException.SealedStream.class);
        world.await(sealed);
        Records records = world.await(reader.next());
        assertThat(records.records()).extracting(ReadRecord::text).containsExactly("last");
        assertThat(records.endOfStream() || world.await(reader.next()).endOfStream())
                .isTrue();
        assertThatThrownBy(() -> world.await(namespace.openWriter("s")))
                .isInstanceOf(StreamException.SealedStream.class);
        StreamInfo info = world.await(namespace.describe("s"));
        assertThat(info.sealed()).isTrue();
        assertThat(info.tail()).isEqualTo(1);
    }

    @Test
    void sealsEmptyStream() {
        world.await(writer.seal());

        StreamReader reader = world.await(namespace.openReader("s", StartPosition.head()));
        assertThat(world.await(reader.next()).endOfStream()).isTrue();
        // Sealing a sealed stream succeeds.
        world.await(writer.seal());
    }

    @Test
    void completesSealDespiteLedgerFailure() {
        world.await(writer.append(LogRecord.of("x")));
        CompletableFuture<Void> sealed = writer.seal();
        world.sim.runFor(Duration.ofNanos(50_000));
        world.ledgers.breakNewestHandle(false);

        world.await(sealed);

        assertThat(world.await(namespace.describe("s")).sealed()).isTrue();
        assertThat(world.readAll(namespace, "s")).hasSize(1);
    }

    @Test
    void storesWaitingAppendsBeforeSeal() {
        world.config = world.config.withWriter(WriterConfig.DEFAULT.withQueueSizeMax(DataSize.kibibytes(64)));
        Namespace other = world.process("b");
        world.await(other.create("full", StreamConfig.DEFAULT));
        StreamWriter full = world.await(other.openWriter("full"));
        List<CompletableFuture<AppendResult>> all = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            all.add(full.append(List.of(LogRecord.of(new byte[20_000])), AppendOptions.DEFAULT.withMayWait(true)));
        }

        world.await(full.seal());

        for (int i = 0; i < 6; i++) {
            assertThat(world.await(all.get(i)).firstOffset()).isEqualTo(i);
        }
    }

    @Test
    void doesNotReportAppendInLostSegmentAsStored() {
        world.await(writer.append(LogRecord.of("x")));
        world.ledgers.breakNewestHandle(false);
        AppendAttempt attempt = new AppendAttempt(writer.stream(), writer.epoch(), 1, 1);
        world.sim.node("a").kill();
        Namespace other = world.process("b");
        world.await(other.forceClose(
                "s", world.await(other.describe("s")).segments().get(0).sequence()));
        StreamWriter next = world.await(other.openWriter("s", WriterOptions.takingOver()));

        assertThatThrownBy(() -> world.await(next.resolve(attempt))).isInstanceOf(StreamException.DataLost.class);
    }
}
