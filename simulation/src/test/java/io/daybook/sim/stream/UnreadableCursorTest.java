package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.seam.MetaStore;
import io.daybook.namespace.Namespace;
import io.daybook.sim.SimNode;
import io.daybook.stream.CursorOptions;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamConfig;
import io.daybook.stream.StreamCursor;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the holder of a cursor whose node cannot be read. */
class UnreadableCursorTest {
    private final StreamWorld world = new StreamWorld(7);
    private final Namespace namespace = world.process("a");
    private LogStream stream;
    private StreamCursor cursor;

    @BeforeEach
    void take() {
        stream = world.await(namespace.create("s", StreamConfig.DEFAULT));
        TestCursors.fill(world, namespace, 1);
        cursor = world.await(namespace.openCursor("s", "c", CursorOptions.DEFAULT));
    }

    @Test
    void retriesFailedReadWithBackoff() {
        world.await(world.process("b").openCursor("s", "c", CursorOptions.DEFAULT.withTakeOver(true)));
        world.unreadable = "/c";
        int before = world.metadataReads;
        CompletableFuture<Void> commit = cursor.commit(1);
        world.sim.runFor(Duration.ofSeconds(10));

        assertThat(world.metadataReads - before).isBetween(10, 100);
        world.unreadable = "nothing";
        assertThatThrownBy(() -> world.await(commit)).isInstanceOf(StreamException.CursorFenced.class);
    }

    @Test
    void closesCursorImmediatelyIfNodeIsMalformed() {
        SimNode operator = world.sim.node("operator");
        String node = world.layout().cursors(stream.id()) + "/c";
        world.await(operator.metaStore().cas(node, new byte[] {1}, MetaStore.ANY_VERSION, operator.loop("tool")));
        CompletableFuture<Void> commit = cursor.commit(1);
        world.sim.runFor(Duration.ofSeconds(2));

        assertThat(commit).isCompletedExceptionally();
        assertThatThrownBy(() -> world.await(commit))
                .isInstanceOf(StreamException.Corrupt.class)
                .hasMessageContaining("cursor 'c'");
    }
}
