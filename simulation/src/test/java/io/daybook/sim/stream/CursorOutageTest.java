package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.namespace.Namespace;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamCursor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which consumer has a cursor after a metadata outage that is longer than the lease. */
class CursorOutageTest {
    private static final CursorOptions OPTIONS = CursorOptions.DEFAULT.withLease(Duration.ofSeconds(15));

    private final StreamWorld world = new StreamWorld(11);
    private final LogStream stream = world.await(world.process("holder").create("s"));
    private final Namespace other = world.process("standby");

    @ParameterizedTest
    @ValueSource(ints = {1, 15})
    void keepsHolderThatReconnectsAfterStandby(int leaseSeconds) {
        StreamCursor cursor = world.await(stream.openCursor("c", OPTIONS.withLease(Duration.ofSeconds(leaseSeconds))));
        CompletableFuture<StreamCursor> standby = other.openCursor("s", "c", OPTIONS);
        run(2);
        outage(25);
        world.sim.node("holder").pause(Duration.ofSeconds(3));
        run(60);

        assertThat(standby).isNotDone();
        world.await(cursor.commit(0));
    }

    @Test
    void replacesHolderThatHasCrashed() {
        world.await(stream.openCursor("c", OPTIONS));
        CompletableFuture<StreamCursor> standby = other.openCursor("s", "c", OPTIONS);
        run(2);
        world.sim.node("holder").kill();
        outage(25);
        run(16);

        assertThat(standby).isCompleted();
    }

    @Test
    void startsGraceForResumingWhenOutageEnds() {
        StreamCursor cursor = world.await(stream.openCursor("c", OPTIONS));
        world.sim.metadata().outage(true);
        cursor.releaseAfter(Duration.ofSeconds(5));
        outage(100);
        CompletableFuture<StreamCursor> standby = other.openCursor("s", "c", OPTIONS);

        run(4);
        assertThat(standby).isNotDone();
        // The last write of the outage can take 4 s to fail.
        run(6);
        assertThat(standby).isCompleted();
    }

    @Test
    void keepsStandbyWaitingWheneverLateResumeIsCancelled() {
        long epoch = world.await(stream.openCursor("c", OPTIONS)).leaseEpoch();
        CompletableFuture<StreamCursor> standby = other.openCursor("s", "c", OPTIONS);
        boolean cancelled = true;
        for (long micros = 50; cancelled; micros += micros / 4) {
            CompletableFuture<StreamCursor> late = stream.resumeCursor("c", OPTIONS, epoch);
            world.sim.runFor(Duration.ofNanos(micros * 1000));
            cancelled = late.cancel(false);
            run(1);

            assertThat(standby).isNotDone();
            world.await(stream.resumeCursor("c", OPTIONS, epoch));
        }
    }

    private void outage(int seconds) {
        world.sim.metadata().outage(true);
        run(seconds);
        world.sim.metadata().outage(false);
    }

    private void run(int seconds) {
        world.sim.runFor(Duration.ofSeconds(seconds));
    }
}
