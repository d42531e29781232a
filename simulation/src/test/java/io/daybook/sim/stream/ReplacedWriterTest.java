package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.IsolatedLoop;
import io.daybook.namespace.Daybook;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.ReadRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterOptions;
import io.daybook.stream.metadata.RestoreMutations;
import io.daybook.stream.metadata.StreamMetadataFormat;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A direct writer resumes after an outage only if no other writer came between. */
class ReplacedWriterTest {
    private static final Duration LONGER_THAN_ALL_TIMEOUTS = Duration.ofMinutes(20);

    private final StreamWorld world = new StreamWorld(7);
    private final Namespace standby = world.process("standby");
    private StreamWriter writer;

    @BeforeEach
    @SuppressWarnings("deprecation")
    void open() {
        Namespace namespace = Daybook.of(world.process("leader")).namespace();
        world.await(namespace.create("s"));
        writer = world.await(namespace.openWriter("s", WriterOptions.takingOver()));
        world.await(writer.append(LogRecord.of("a")));
    }

    private void cutOff() {
        world.sim.network().cut("leader", SimWorld.METADATA);
        world.ledgers.cutOff(loop -> world.loops("leader").all().contains(IsolatedLoop.unwrap(loop)));
    }

    private void reconnect() {
        world.sim.network().heal("leader", SimWorld.METADATA);
        world.ledgers.cutOff(loop -> false);
    }

    private void assertFails(CompletableFuture<?> call, Class<? extends StreamException> expected) {
        assertThatThrownBy(() -> world.await(call)).isInstanceOf(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 20, 80, 1_200})
    void staysReplacedAfterStandbyHasClosed(int outageSeconds) {
        cutOff();
        CompletableFuture<AppendResult> pending = writer.append(LogRecord.of("stale"));
        StreamWriter next = world.await(standby.openWriter("s", WriterOptions.takingOver()));
        world.await(next.append(LogRecord.of("b")));
        world.await(next.close());
        world.sim.runFor(Duration.ofSeconds(outageSeconds));

        reconnect();

        assertFails(pending, StreamException.class);
        assertFails(writer.append(LogRecord.of("stale")), StreamException.OwnershipLost.class);
        assertFails(writer.barrier(), StreamException.OwnershipLost.class);
        assertFails(writer.truncate(1), StreamException.OwnershipLost.class);
        assertFails(writer.seal(), StreamException.OwnershipLost.class);
        assertThat(world.readAll(standby, "s")).extracting(ReadRecord::text).containsExactly("a", "b");
    }

    @Test
    void resumesAfterJanitorHasRecoveredStream() {
        world.janitor();
        cutOff();
        world.sim.runFor(LONGER_THAN_ALL_TIMEOUTS);
        assertThat(world.await(standby.describe("s")).owner()).isNull();

        reconnect();
        world.sim.runFor(Duration.ofMinutes(1));

        assertThat(world.await(writer.append(LogRecord.of("b"))).firstOffset()).isEqualTo(1);
        assertThat(writer.closed()).isNotDone();
    }

    @Test
    void endsEveryCallDuringOutageAndResumesAfterIt() {
        cutOff();
        List<CompletableFuture<?>> calls = List.of(
                writer.append(LogRecord.of("lost")),
                writer.barrier(),
                writer.roll(),
                writer.truncate(1),
                writer.fence(1));
        world.sim.runFor(LONGER_THAN_ALL_TIMEOUTS);

        assertThat(calls).allSatisfy(call -> assertThat(call).isCompletedExceptionally());
        reconnect();
        world.sim.runFor(Duration.ofMinutes(1));
        world.await(writer.append(LogRecord.of("b")));
    }

    @Test
    void failsSealThatIsAborted() {
        world.sim.metadata().outage(true);
        CompletableFuture<Void> sealed = writer.seal();
        world.sim.runFor(Duration.ofSeconds(1));

        writer.abort();

        assertFails(sealed, StreamException.Closed.class);
    }

    @Test
    void backsOffWhileRestoredStreamIsHeld() {
        Namespace direct = world.process("direct");
        LogStream stream = world.await(direct.open("s"));
        world.rewrite(
                stream.id(),
                metadata -> StreamMetadataFormat.decode(RestoreMutations.hold(StreamMetadataFormat.encode(metadata))));
        CompletableFuture<StreamWriter> resumed =
                stream.openWriter(WriterOptions.DEFAULT, WriterClaim.resume(writer.epoch()));

        world.sim.runFor(Duration.ofMillis(900));

        assertThat(resumed).isNotDone();
        assertFails(resumed, StreamException.Unavailable.class);
    }

    @Test
    void endsRollAndSealWithoutMetadataStore() {
        world.sim.metadata().outage(true);

        for (Supplier<CompletableFuture<Void>> call :
                List.<Supplier<CompletableFuture<Void>>>of(writer::roll, writer::seal)) {
            CompletableFuture<Void> result = call.get();
            world.sim.runFor(Duration.ofSeconds(31));
            assertThat(result).isDone();
            assertFails(result, StreamException.Unavailable.class);
        }
    }

    @Test
    void failsClosedFutureOfIdleWriterThatWasReplacedDuringMetadataOutage() {
        world.sim.network().cut("leader", SimWorld.METADATA);
        world.await(
                world.await(standby.openWriter("s", WriterOptions.takingOver())).close());
        world.sim.runFor(LONGER_THAN_ALL_TIMEOUTS);

        reconnect();

        assertFails(writer.closed(), StreamException.OwnershipLost.class);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void takesStreamBackFromProxyOnlyIfItAppendedNothing(boolean appends) {
        cutOff();
        world.sim.runFor(LONGER_THAN_ALL_TIMEOUTS);
        StreamWriter proxy =
                world.await(world.await(standby.open("s")).openWriter(WriterOptions.DEFAULT, WriterClaim.SHARED));
        world.await(proxy.barrier());
        if (appends) {
            world.await(proxy.append(LogRecord.of("b")));
        }
        if (appends) {
            world.await(proxy.close());
        }
        reconnect();
        world.sim.runFor(Duration.ofMinutes(1));

        if (appends) {
            assertFails(writer.append(LogRecord.of("stale")), StreamException.OwnershipLost.class);
        } else {
            assertThat(world.await(writer.append(LogRecord.of("b"))).firstOffset())
                    .isEqualTo(1);
        }
    }
}
