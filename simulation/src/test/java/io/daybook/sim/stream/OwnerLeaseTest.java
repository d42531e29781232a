package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimNode;
import io.daybook.sim.SimWorld;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that an owner continues without the metadata store until its lease expires, and no longer. */
class OwnerLeaseTest {
    private final StreamWorld world = new StreamWorld(17);
    private StreamWriter writer;

    @BeforeEach
    void open() {
        Namespace namespace = world.process("a");
        world.await(namespace.create("s", StreamConfig.DEFAULT));
        writer = world.await(namespace.openWriter("s"));
        world.await(writer.append(LogRecord.of("x")));
    }

    @Test
    void acknowledgesAppendsDuringMetadataOutageUntilLeaseExpires() {
        world.sim.metadata().outage(true);
        for (int i = 0; i < 9; i++) {
            world.await(writer.append(LogRecord.of("x")));
            world.sim.runFor(Duration.ofMinutes(1));
        }
        world.sim.runFor(Duration.ofMinutes(3));

        CompletableFuture<AppendResult> held = writer.append(LogRecord.of("held"));
        world.sim.runFor(Duration.ofMinutes(1));
        assertThat(held).isNotDone();
        world.sim.metadata().outage(false);

        assertThat(world.await(held).firstOffset()).isEqualTo(10);
        assertThat(world.await(writer.append(LogRecord.of("next"))).firstOffset())
                .isEqualTo(11);
    }

    /** In the worst case, the owner is paused until its ledger has been deleted, and with it the fence. */
    @Test
    void acknowledgesNothingAfterPauseOutlastsLedgerDeletion() {
        world.janitor();
        world.ledgers.forgetFences();
        long ledger = world.ledgers.ids().get(0);
        world.sim.node("a").pause(Duration.ofHours(3));
        Namespace other = world.process("b");
        StreamWriter next = world.await(other.openWriter("s", WriterOptions.takingOver()));
        world.await(next.append(LogRecord.of("y")));
        // Rolls again, because truncation keeps the last ended segment.
        world.await(next.roll());
        world.await(next.append(LogRecord.of("z")));
        world.await(other.truncate("s", StartPosition.offset(1)));
        CompletableFuture<AppendResult> late = writer.append(LogRecord.of("late"));
        world.sim.runFor(Duration.ofMinutes(170));
        assertThat(world.ledgers.ids()).doesNotContain(ledger);
        // Prevents the old owner from reading the metadata when it resumes.
        world.sim.network().cut("a", SimWorld.METADATA);
        world.sim.runFor(Duration.ofMinutes(11));
        assertThat(late).isNotDone();
        world.sim.network().heal("a", SimWorld.METADATA);
        world.sim.runFor(Duration.ofMinutes(1));

        assertThat(late).isDone();
        assertThatThrownBy(() -> world.await(late)).isInstanceOf(StreamException.OwnershipLost.class);
        assertThat(world.readAll(other, "s")).hasSize(2);
    }

    @Test
    void keepsOwnershipAfterSessionExpiry() {
        world.sim.metadata().expireSession("a");
        for (int i = 0; i < 100; i++) {
            world.await(writer.append(LogRecord.of("x")));
            world.sim.runFor(Duration.ofMillis(50));
        }
    }

    @Test
    void retriesFailedRenewalWithBackoff() {
        SimNode operator = world.sim.node("operator");
        String record =
                world.layout().stream(world.await(world.process("b").open("s")).id());
        world.await(
                operator.metaStore().cas(record, new byte[] {1, 2, 3}, MetaStore.ANY_VERSION, operator.loop("tool")));
        // Waits until the next lease renewal is due.
        world.sim.runFor(Duration.ofMinutes(3));
        int before = world.metadataReads;

        world.sim.runFor(Duration.ofMinutes(1));

        assertThat(world.metadataReads - before).isBetween(1, 200);
    }

    @Test
    void acknowledgesStoredAppendsAfterPauseDuringRenewal() {
        world.sim.metadata().outage(true);
        world.sim.runFor(Duration.ofMinutes(11));
        CompletableFuture<AppendResult> held = writer.append(LogRecord.of("held"));
        world.sim.runFor(Duration.ofMinutes(1));
        // Pauses the owner while a lease renewal is in flight.
        world.sim.node("a").pause(Duration.ofMinutes(30));
        world.sim.runFor(Duration.ofMinutes(20));
        world.sim.metadata().outage(false);
        world.sim.runFor(Duration.ofMinutes(30));

        assertThat(held).isDone();
        world.await(writer.close());
    }
}
