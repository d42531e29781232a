package io.daybook.proxy.kafka.api;

import io.netty.util.concurrent.EventExecutor;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Supplier;

/**
 * The state that handlers keep for one connection, such as its readers.
 *
 * <p>Thread safety: confined to the connection's {@link #executor}.
 */
public final class ConnectionState implements AutoCloseable {
    private final EventExecutor executor;
    private final Map<Class<?>, Attachment> attachments = new LinkedHashMap<>();
    private long throttledUntilNanos;
    private boolean exempt;

    /** A part of the state. It is closed with the connection. */
    public interface Attachment {
        /** Releases what this part holds. */
        void close();

        /** Returns whether the client should lose this connection, which makes it refresh its metadata. */
        default boolean isOutdated() {
            return false;
        }
    }

    /** Creates the empty state of a connection that runs on {@code executor}. */
    public ConnectionState(EventExecutor executor) {
        this.executor = executor;
        this.throttledUntilNanos = executor.ticker().nanoTime();
    }

    /** Returns the connection's thread. */
    public EventExecutor executor() {
        return executor;
    }

    /** Keeps the connection from reading a further request for at least {@code delay}. */
    public void throttle(Duration delay) {
        if (!delay.isZero() && delay.compareTo(throttleTime()) > 0) {
            throttledUntilNanos = executor.ticker().nanoTime() + delay.toNanos();
        }
    }

    /** Ends any pause, and exempts further requests from the rate limits, so that they delay no other client. */
    public void exempt() {
        exempt = true;
        throttledUntilNanos = executor.ticker().nanoTime();
    }

    /** Applies the rate limits again. */
    public void endExemption() {
        exempt = false;
    }

    /** Returns whether requests are {@linkplain #exempt exempt} from the rate limits. */
    public boolean isExempt() {
        return exempt;
    }

    /** Returns how much longer the connection is throttled, or zero. */
    public Duration throttleTime() {
        return Duration.ofNanos(
                Math.max(0, throttledUntilNanos - executor.ticker().nanoTime()));
    }

    /** Returns the attachment of a type, which is created at its first use. */
    public <T extends Attachment> T attachment(Class<T> type, Supplier<T> factory) {
        return type.cast(attachments.computeIfAbsent(type, absent -> factory.get()));
    }

    /** Returns whether an attachment {@linkplain Attachment#isOutdated is outdated}. */
    public boolean isOutdated() {
        return attachments.values().stream().anyMatch(Attachment::isOutdated);
    }

    @Override
    public void close() {
        attachments.values().forEach(Attachment::close);
        attachments.clear();
    }
}
