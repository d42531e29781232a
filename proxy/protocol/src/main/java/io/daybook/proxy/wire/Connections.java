package io.daybook.proxy.wire;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.common.CommonPools;
import io.daybook.base.seam.HostPort;
import java.time.Duration;

/** Armeria connections to proxies. Unlike Armeria's default ones, they stay usable during JVM shutdown. */
public final class Connections {

    /** The plaintext connections that the whole process shares. */
    public static final ClientFactory ALL = builder().build();

    private Connections() {}

    /** The connection window is unlimited, so that a stalled call does not block the others. */
    static ClientFactoryBuilder builder() {
        return ClientFactory.builder()
                .workerGroup(CommonPools.workerGroup(), false)
                .idleTimeout(Duration.ofMinutes(1))
                .pingInterval(Duration.ofSeconds(10))
                .http2InitialStreamWindowSize(1 << 20)
                .http2InitialConnectionWindowSize(Integer.MAX_VALUE);
    }

    /** An alias of {@link HostPort#isInUrl}. */
    public static boolean isAddress(String text) {
        return HostPort.isInUrl(text);
    }
}
