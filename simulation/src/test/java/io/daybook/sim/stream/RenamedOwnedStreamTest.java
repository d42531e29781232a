package io.daybook.sim.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.daybook.base.exec.Loop;
import io.daybook.namespace.Namespace;
import io.daybook.proxy.owned.Limits;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a proxy that owns a stream while another process renames it. */
class RenamedOwnedStreamTest {
    private static final String PROXY = "http://proxy";

    private final StreamWorld world = new StreamWorld(9);
    private final Namespace otherProcess = world.process("others");
    private final Namespace namespace = world.process(PROXY);
    private final Loop loop = world.sim.node(PROXY).loop("proxy");
    private final OwnedStreams owned = new OwnedStreams(
            namespace,
            Limits.idle(Duration.ofMinutes(1)),
            PROXY,
            new SimProxyLinks(world.sim, world.sim.random("links"), PROXY, address -> null, () -> true),
            loop);

    @BeforeEach
    void own() {
        world.await(otherProcess.create("old"));
        append("old", "a");
        world.sim.runFor(Duration.ofSeconds(5));
        world.await(otherProcess.rename("old", "new"));
    }

    private void append(String stream, String text) {
        world.await(owned.append(Target.named(stream), List.of(LogRecord.of(text)), AppendOptions.DEFAULT));
    }

    @Test
    void routesAppendByNameToCurrentStream() {
        world.await(otherProcess.create("old"));
        world.sim.runFor(Duration.ofMillis(100));
        append("old", "b");

        assertThat(world.readAll(otherProcess, "new")).hasSize(1);
        assertThat(world.readAll(otherProcess, "old")).hasSize(1);
    }

    @Test
    void acceptsAppendsUnderNewNameImmediately() {
        append("new", "b");

        assertThat(world.readAll(otherProcess, "new")).hasSize(2);
    }

    @Test
    void reportsDeletedForAppendByIdAfterProxyReleasedStream() {
        Target byId = Target.named("t")
                .withId(world.await(otherProcess.create("t")).id().value());
        world.await(owned.append(byId, List.of(LogRecord.of("a")), AppendOptions.DEFAULT));
        world.await(otherProcess.delete("t"));
        world.sim.runFor(Duration.ofSeconds(5));
        assertThat(world.await(owned.state()).streams()).isZero();

        assertThatThrownBy(() -> world.await(owned.append(byId, List.of(LogRecord.of("b")), AppendOptions.DEFAULT)))
                .isInstanceOf(StreamException.Deleted.class);
    }
}
