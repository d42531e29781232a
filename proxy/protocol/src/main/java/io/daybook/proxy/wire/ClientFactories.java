package io.daybook.proxy.wire;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.common.CommonPools;
import java.time.Duration;

/**
 * Creates Armeria client factories for connections to proxies. Unlike Armeria's default factory, they stay usable
 * during JVM shutdown.
 */
public final class ClientFactories {

    /** The factory for plaintext connections, shared by the whole process. */
    public static final ClientFactory SHARED_PLAINTEXT = builder().build();

    private ClientFactories() {}

    /**
     * Returns a builder with the common settings. The HTTP/2 connection window is unlimited, so that one stalled call
     * does not block the other calls.
     */
    static ClientFactoryBuilder builder() {
        return ClientFactory.builder()
                .workerGroup(CommonPools.workerGroup(), false)
                .idleTimeout(Duration.ofMinutes(1))
                .pingInterval(Duration.ofSeconds(10))
                .http2InitialStreamWindowSize(1 << 20)
                .http2InitialConnectionWindowSize(Integer.MAX_VALUE);
    }
}
