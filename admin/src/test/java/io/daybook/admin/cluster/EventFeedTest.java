package io.daybook.admin.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.sim.SimWorld;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class EventFeedTest {
    private final SimWorld world = new SimWorld(1);
    private final Loop loop = world.node("server").loop("admin");
    private final SortedMap<String, byte[]> parts = new TreeMap<>(Map.of("a", json("1"), "b", json("1")));
    private final EventFeed feed = new EventFeed(this::read, loop);

    private int reads;

    @Test
    void sendsAllPartsFirstAndThenOnlyChangesOrAKeepAlive() {
        var events = subscribe().aggregate(ImmediateEventExecutor.INSTANCE);
        world.runFor(Duration.ofMillis(1500));
        parts.put("b", json("2"));
        world.runFor(Duration.ofSeconds(1));
        loop.execute(feed::close);

        assertThat(world.await(events).contentUtf8())
                .isEqualTo("event: a\ndata: 1\n\nevent: b\ndata: 1\n\n" + ":\n\n" + "event: b\ndata: 2\n\n");
    }

    @Test
    void readsOnlyWhileThereIsASubscriber() {
        HttpResponse response = subscribe();
        var events = response.aggregate(ImmediateEventExecutor.INSTANCE);
        world.runFor(Duration.ofMillis(2500));
        response.abort();
        world.runFor(Duration.ofHours(2));

        assertThat(events).isCompletedExceptionally();
        assertThat(reads).isEqualTo(3);

        subscribe();
        world.runFor(Duration.ofMillis(1));
        assertThat(reads).isEqualTo(4);
    }

    private HttpResponse subscribe() {
        return world.await(Async.on(loop, () -> loop.completed(Objects.requireNonNull(feed.subscribe()))));
    }

    private Promise<SortedMap<String, byte[]>> read() {
        reads++;
        return loop.completed(parts);
    }

    private static byte[] json(String text) {
        return text.getBytes(UTF_8);
    }
}
