package io.daybook.proxy.client;

import io.daybook.base.seam.HostPort;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Looks up the addresses of one proxy, once, with the resolver of the JDK. gRPC's own resolver rejects host names with
 * underscores, which Docker Compose generates.
 */
final class HostResolver extends NameResolver {
    private static final String SCHEME = "daybook";

    /** The gRPC target of every channel. It is a placeholder: the real address is passed to {@link #factory}. */
    static final String TARGET = SCHEME + ":///proxy";

    private final HostPort address;
    private final Executor lookups;

    private HostResolver(HostPort address, Executor lookups) {
        this.address = address;
        this.lookups = lookups;
    }

    /** Returns a factory of resolvers for {@code address}, which block a thread of {@code lookups}. */
    static Factory factory(HostPort address, Executor lookups) {
        return new Factory() {
            @Override
            public NameResolver newNameResolver(URI target, Args args) {
                return new HostResolver(address, lookups);
            }

            @Override
            public String getDefaultScheme() {
                return SCHEME;
            }
        };
    }

    @Override
    public String getServiceAuthority() {
        return address.toString();
    }

    @Override
    public void start(Listener2 listener) {
        lookups.execute(() -> {
            try {
                listener.onResult(ResolutionResult.newBuilder()
                        .setAddressesOrError(StatusOr.fromValue(lookUp()))
                        .build());
            } catch (UnknownHostException unknown) {
                listener.onError(
                        Status.UNAVAILABLE.withDescription("unknown host").withCause(unknown));
            }
        });
    }

    private List<EquivalentAddressGroup> lookUp() throws UnknownHostException {
        return Arrays.stream(InetAddress.getAllByName(address.host()))
                .map(ip -> new EquivalentAddressGroup(new InetSocketAddress(ip, address.port())))
                .toList();
    }

    @Override
    public void shutdown() {}
}
