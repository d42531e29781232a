package io.daybook.proxy.wire;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.common.CommonPools;
import io.daybook.base.seam.HostPort;
import java.time.Duration;

/** The connections of this process to proxies. Unlike the library's own they last until the process has ended: one that is told to end still has to say who goes on. */
public final class Connections {

    /** Each reader may leave so much lie; together they must not hold up what others send over the same connection. */
    public static final ClientFactory ALL = builder().build();

    private Connections() {}

    /** Connections of that kind, to be made otherwise in some way. */
    static ClientFactoryBuilder builder() {
        return ClientFactory.builder()
                .workerGroup(CommonPools.workerGroup(), false)
                .idleTimeout(Duration.ofMinutes(1))
                .pingInterval(Duration.ofSeconds(10)) // else a machine that vanished would not be missed
                .http2InitialStreamWindowSize(1 << 20)
                .http2InitialConnectionWindowSize(Integer.MAX_VALUE);
    }

    /** {@link HostPort#isInUrl}, for programs that know it by this name. */
    public static boolean isAddress(String text) {
        return HostPort.isInUrl(text);
    }
}
