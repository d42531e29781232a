package io.daybook.admin.cluster;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.PeriodicTask;
import io.daybook.base.exec.Promise;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Pushes the state of the cluster to consoles as server-sent events.
 *
 * <p>Once a second, the feed reads the state for all subscribers together, and sends each subscriber the parts that
 * changed since its last update. A slow subscriber skips updates, but always gets the latest state eventually.
 *
 * <p>Confined to its loop.
 */
final class EventFeed {
    private static final Duration UPDATE_INTERVAL = Duration.ofSeconds(1);

    /** The interval while there are no subscribers. A new subscriber triggers an update immediately. */
    private static final Duration IDLE_INTERVAL = Duration.ofHours(1);

    private static final int SUBSCRIBERS_MAX = 100;

    private final Supplier<Promise<SortedMap<String, byte[]>>> parts;
    private final Loop loop;
    private final List<Subscriber> subscribers = new ArrayList<>();
    private final PeriodicTask updates;

    private long updateStartNanos;

    /**
     * Creates a feed.
     *
     * @param parts returns the latest state as JSON, by event name. If a part has not changed, it must return the same
     *     array instance as before.
     */
    EventFeed(Supplier<Promise<SortedMap<String, byte[]>>> parts, Loop loop) {
        this.parts = parts;
        this.loop = loop;
        this.updates = new PeriodicTask(loop, "the console's event feed", this::nextDelay, this::update);
    }

    private static final class Subscriber {
        private final HttpResponseWriter response = HttpResponse.streaming();
        private final Map<String, byte[]> lastSent = new HashMap<>();

        /** Whether the connection has not yet consumed the previous update. */
        private boolean writePending;
    }

    /**
     * Returns a response that streams events until the client disconnects, or null if there are too many subscribers.
     */
    @Nullable
    HttpResponse subscribe() {
        if (subscribers.size() >= SUBSCRIBERS_MAX) {
            return null;
        }
        Subscriber subscriber = new Subscriber();
        subscriber.response.write(ResponseHeaders.of(
                HttpStatus.OK,
                HttpHeaderNames.CONTENT_TYPE,
                MediaType.EVENT_STREAM,
                HttpHeaderNames.CACHE_CONTROL,
                "no-store"));
        subscribers.add(subscriber);
        loop.adopt(subscriber.response.whenComplete()).whenComplete((done, failure) -> subscribers.remove(subscriber));
        updates.trigger();
        return subscriber.response;
    }

    /** Stops the updates and ends all responses. */
    void close() {
        updates.close();
        List.copyOf(subscribers).forEach(subscriber -> subscriber.response.close());
    }

    private Promise<Void> update() {
        updateStartNanos = loop.clock().nanos();
        return subscribers.isEmpty()
                ? loop.completed(null)
                : parts.get().thenAccept(latest -> List.copyOf(subscribers).forEach(each -> send(each, latest)));
    }

    private Duration nextDelay() {
        Duration remaining = UPDATE_INTERVAL.minusNanos(loop.clock().nanos() - updateStartNanos);
        return subscribers.isEmpty() ? IDLE_INTERVAL : remaining.isNegative() ? Duration.ZERO : remaining;
    }

    private void send(Subscriber subscriber, SortedMap<String, byte[]> latest) {
        if (subscriber.writePending) {
            return;
        }
        ByteArrayOutputStream events = new ByteArrayOutputStream();
        latest.forEach((name, json) -> {
            // Comparing references is enough, because an unchanged part keeps its array.
            if (subscriber.lastSent.put(name, json) != json) {
                events.writeBytes(("event: " + name + "\ndata: ").getBytes(StandardCharsets.US_ASCII));
                events.writeBytes(json);
                events.writeBytes(new byte[] {'\n', '\n'});
            }
        });
        if (events.size() == 0) {
            // Send an SSE comment as a keep-alive.
            events.writeBytes(new byte[] {':', '\n', '\n'});
        }
        if (subscriber.response.tryWrite(HttpData.wrap(events.toByteArray()))) {
            subscriber.writePending = true;
            loop.adopt(subscriber.response.whenConsumed()).thenRun(() -> subscriber.writePending = false);
        }
    }
}
