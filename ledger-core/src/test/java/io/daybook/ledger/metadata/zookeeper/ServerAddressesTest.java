package io.daybook.ledger.metadata.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.daybook.base.exec.Awaiting;
import io.daybook.base.seam.HostPort;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServerAddressesTest {
    private static final List<HostPort> SERVERS =
            Stream.of("a", "b", "c").map(host -> new HostPort(host, 2181)).toList();

    @Test
    void triesTheLostServerLastAndWithoutABackoff() {
        ServerResolver resolver = resolved(host -> address(host, 1), 3);
        ServerAddresses addresses = new ServerAddresses(resolver, resolver.resolve(), server -> true);
        InetSocketAddress lost = addresses.next(0);
        for (int failover = 0; failover < 30; failover++) {
            addresses.onConnected();

            InetSocketAddress next = addresses.next(Long.MAX_VALUE);

            assertThat(List.of(next, addresses.next(Long.MAX_VALUE)))
                    .doesNotContain(lost)
                    .doesNotHaveDuplicates();
            assertThat(addresses.next(Long.MAX_VALUE)).isEqualTo(lost);
        }
    }

    @Test
    void skipsASilentServerOnlyDuringTheFirstAttemptsAfterALostConnection() {
        ServerResolver resolver = resolved(host -> address(host, 1), 3);
        ServerAddresses addresses = new ServerAddresses(
                resolver, resolver.resolve(), server -> !server.getHostString().equals("a"));
        addresses.next(0);
        addresses.onConnected();

        assertThat(Stream.generate(() -> addresses.next(Long.MAX_VALUE).getHostString())
                        .limit(10))
                .containsOnly("b", "c");
        assertThat(Stream.generate(() -> addresses.next(0).getHostString()).limit(6))
                .contains("a");
    }

    @Test
    void suppliesAnAddressIfAllProbesFail() {
        ServerResolver resolver = resolved(host -> address(host, 1), 3);
        ServerAddresses addresses = new ServerAddresses(resolver, resolver.resolve(), server -> false);
        addresses.onConnected();

        assertThat(addresses.next(Long.MAX_VALUE)).isIn(resolver.known());
    }

    @Test
    void skipsNamesThatDoNotResolveOrWhoseLookupHangs() {
        CompletableFuture<Void> release = new CompletableFuture<>();
        ServerResolver resolver = resolved(
                host -> {
                    if (host.equals("a")) {
                        release.join();
                    } else if (host.equals("b")) {
                        throw new UnknownHostException(host);
                    }
                    return address(host, 1);
                },
                1);
        ServerAddresses addresses = new ServerAddresses(resolver, resolver.resolve(), server -> true);

        assertThat(List.of(addresses.next(0), addresses.next(0)))
                .extracting(InetSocketAddress::getHostString)
                .containsOnly("c");
        assertThat(resolver.unresolved()).extracting(HostPort::host).containsExactly("a", "b");
        release.complete(null);
    }

    @Test
    void keepsAddressesWhileTheNameServerIsDownAndFollowsServersThatMove() {
        AtomicBoolean down = new AtomicBoolean();
        AtomicInteger network = new AtomicInteger(1);
        ServerResolver resolver = resolved(
                host -> {
                    if (down.get()) {
                        throw new UnknownHostException(host);
                    }
                    return address(host, network.get());
                },
                3);

        down.set(true);
        assertThat(resolver.resolve()).hasSize(3);

        network.set(2);
        down.set(false);
        Awaiting.until(
                "all servers have moved",
                () -> resolver.resolve().stream()
                        .allMatch(server -> server.getAddress().getAddress()[2] == 2));
    }

    @Test
    void suppliesAnUnresolvedAddressIfNoNameResolves() {
        ServerResolver resolver = resolved(
                host -> {
                    throw new UnknownHostException(host);
                },
                0);

        assertThat(new ServerAddresses(resolver, resolver.resolve(), server -> true)
                        .next(0)
                        .isUnresolved())
                .isTrue();
    }

    private static ServerResolver resolved(ServerResolver.Lookup lookup, int expected) {
        ServerResolver resolver = new ServerResolver(SERVERS, lookup);
        Awaiting.until("the names are resolved", () -> resolver.resolve().size() == expected);
        return resolver;
    }

    private static InetAddress[] address(String host, int network) throws UnknownHostException {
        return new InetAddress[] {
            InetAddress.getByAddress(host, new byte[] {127, 0, (byte) network, (byte) host.charAt(0)})
        };
    }
}
