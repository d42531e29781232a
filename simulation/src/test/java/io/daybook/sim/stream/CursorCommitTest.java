package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimNode;
import io.daybook.stream.CursorInfo;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.LogStream;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the cost of commits, and how the holder of a cursor learns that it has lost the cursor. */
class CursorCommitTest {
    /** No heartbeat is due during a test, so only the watch can report a loss. */
    private static final CursorOptions LONG_LEASE = CursorOptions.DEFAULT.withLease(Duration.ofHours(1));

    private final StreamWorld world = new StreamWorld(11);
    private int writes;
    private final Namespace namespace = world.process("a", () -> writes++);
    private final Namespace other = world.process("b");
    private LogStream stream;
    private StreamCursor cursor;

    @BeforeEach
    void acquire() {
        stream = world.await(namespace.create("s"));
        StreamReader reader = TestCursors.fill(world, namespace, 100);
        cursor = world.await(stream.openCursor("c", LONG_LEASE));
        reader.close();
        world.sim.runFor(Duration.ofSeconds(2));
        writes = 0;
        world.metadataReads = 0;
    }

    @Test
    void commitsWithOneWriteAndNoReadOrTimer() {
        long started = world.sim.now();
        for (int offset = 1; offset <= 20; offset++) {
            world.await(cursor.commit(offset));
        }

        assertThat(Duration.ofNanos(world.sim.now() - started)).isLessThan(Duration.ofSeconds(1));
        world.sim.runFor(Duration.ofSeconds(5));
        assertThat(writes).isEqualTo(20);
        assertThat(world.metadataReads).isZero();
    }

    @Test
    void mergesCommitsWhileWriteIsInFlight() {
        List<CompletableFuture<Void>> commits =
                LongStream.rangeClosed(1, 100).mapToObj(cursor::commit).toList();
        commits.forEach(world::await);

        assertThat(writes).isEqualTo(2);
        assertThat(world.await(stream.cursors())).extracting(CursorInfo::offset).containsExactly(100L);
    }

    @Test
    void writesPendingCommitsOnIdempotentRelease() {
        cursor.commit(1);
        cursor.commit(2);
        CompletableFuture<Void> first = cursor.release();
        world.await(cursor.release());

        assertThat(first).isCompleted();
        world.await(cursor.closed());
        world.await(cursor.release());
        assertThat(world.await(other.openCursor("s", "c", LONG_LEASE)).offset()).isEqualTo(2);
        assertThatThrownBy(() -> world.await(cursor.commit(3))).isInstanceOf(StreamException.Closed.class);
    }

    @Test
    void notifiesIdleHolderOfTakeover() {
        world.await(other.openCursor("s", "c", LONG_LEASE.withTakeOver(true)));

        assertLost(StreamException.CursorFenced.class);
    }

    @Test
    void notifiesIdleHolderOfDeletion() {
        world.await(other.deleteCursor("s", "c"));

        assertLost(StreamException.Deleted.class);
    }

    @Test
    void notifiesIdleHolderOfDeletionByOlderClient() {
        SimNode node = world.sim.node("earlier");
        String path = world.layout().cursors(stream.id()) + "/c";
        world.await(node.metaStore().delete(path, MetaStore.ANY_VERSION, node.loop("tool")));

        assertLost(StreamException.Deleted.class);
    }

    @Test
    void ignoresChangesOfOtherCursors() {
        world.await(other.openCursor("s", "d", LONG_LEASE));
        world.await(other.openCursor("s", "d", LONG_LEASE.withTakeOver(true)));
        world.await(cursor.commit(1));
        world.await(other.deleteCursor("s", "d"));
        world.await(cursor.commit(2));

        assertThat(cursor.closed()).isNotDone();
    }

    @Test
    void appliesStartPositionOnlyToNewCursor() {
        StreamWriter writer = world.await(namespace.openWriter("s"));
        for (int i = 0; i < 5; i++) {
            world.await(writer.append(LogRecord.of("x")));
        }
        world.await(cursor.release());

        assertThat(offsetOf("at-tail", StartPosition.tail())).isEqualTo(105);
        assertThat(offsetOf("last-two", StartPosition.last(2))).isEqualTo(103);
        assertThat(offsetOf("copy", StartPosition.cursor("last-two"))).isEqualTo(103);
        assertThat(offsetOf("c", StartPosition.offset(999))).isZero();
        assertThatThrownBy(() -> offsetOf("beyond", StartPosition.offset(999)))
                .isInstanceOf(StreamException.OffsetBeyondTail.class);
    }

    @Test
    void stopsPollingWhenAcquisitionIsCancelled() {
        CompletableFuture<StreamCursor> waiting = other.openCursor("s", "c", LONG_LEASE);
        world.sim.runFor(Duration.ofSeconds(2));
        waiting.cancel(false);
        world.sim.runFor(Duration.ofSeconds(2));
        world.metadataReads = 0;
        world.sim.runFor(Duration.ofSeconds(10));

        assertThat(world.metadataReads).isZero();
    }

    @Test
    void allowsResumeUntilAnotherConsumerAcquiresCursor() {
        LogStream elsewhere = world.await(other.open("s"));
        StreamCursor resumed = world.await(elsewhere.resumeCursor("c", LONG_LEASE, cursor.leaseEpoch()));
        assertLost(StreamException.CursorFenced.class);
        world.await(resumed.release());
        world.await(world.await(elsewhere.resumeCursor("c", LONG_LEASE, cursor.leaseEpoch()))
                .release());

        world.await(world.await(stream.openCursor("c", LONG_LEASE)).release());
        assertThatThrownBy(() -> world.await(elsewhere.resumeCursor("c", LONG_LEASE, cursor.leaseEpoch())))
                .isInstanceOf(StreamException.CursorFenced.class);
        assertThatThrownBy(() -> world.await(elsewhere.resumeCursor("missing", LONG_LEASE, 1)))
                .isInstanceOf(StreamException.Deleted.class);
    }

    private long offsetOf(String name, StartPosition start) {
        return world.await(stream.openCursor(name, LONG_LEASE.withStart(start))).offset();
    }

    private void assertLost(Class<? extends StreamException> reason) {
        CompletableFuture<Void> closed = cursor.closed();
        world.sim.runFor(Duration.ofSeconds(2));

        assertThat(closed).isCompletedExceptionally();
        assertThatThrownBy(() -> world.await(closed)).isInstanceOf(reason).hasMessageContaining("cursor 'c'");
        assertThatThrownBy(() -> world.await(cursor.commit(1))).isInstanceOf(reason);
    }
}
