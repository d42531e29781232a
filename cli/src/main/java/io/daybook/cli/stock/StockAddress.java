package io.daybook.cli.stock;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The bind and advertised addresses of a bookie, chosen by BookKeeper's rules. The bookie listens on all addresses
 * unless an interface is configured. By default it advertises the address of that interface, or the address of the
 * machine's host name.
 *
 * @param bind the address to listen on
 * @param advertised the host that clients connect to
 * @param note a warning for the operator, or null
 */
record StockAddress(
        String bind, String advertised, @Nullable String note) {
    private static final String ANY = "0.0.0.0";
    private static final String LOOPBACK = "127.0.0.1";

    /**
     * The address settings of a BookKeeper configuration file.
     *
     * @param advertised {@code advertisedAddress}, or empty if it is not set
     * @param networkInterface {@code listeningInterface}, or empty if it is not set
     * @param byName {@code useHostNameAsBookieID}
     * @param shortName {@code useShortHostName}
     * @param loopback {@code allowLoopback}
     */
    record AddressSettings(
            String advertised, String networkInterface, boolean byName, boolean shortName, boolean loopback) {}

    /**
     * Chooses the addresses.
     *
     * @throws IllegalArgumentException if the network interface or this machine's host name has no address
     */
    static StockAddress choose(AddressSettings settings) {
        InetAddress interfaceAddress =
                settings.networkInterface().isEmpty() ? null : addressOf(settings.networkInterface());
        if (!settings.advertised().isEmpty()) {
            String advertised = settings.advertised();
            String bind = isLoopback(advertised) ? LOOPBACK : ANY;
            return new StockAddress(
                    interfaceAddress == null ? bind : interfaceAddress.getHostAddress(), advertised, null);
        }
        InetAddress address = interfaceAddress == null ? localHostAddress() : interfaceAddress;
        if (settings.byName()) {
            String name = address.getCanonicalHostName();
            int dot = name.indexOf('.');
            boolean shorten = settings.shortName() && dot > 0 && !name.equals(address.getHostAddress());
            return new StockAddress(
                    interfaceAddress == null ? ANY : interfaceAddress.getHostAddress(),
                    shorten ? name.substring(0, dot) : name,
                    null);
        }
        if (address.isLoopbackAddress()) {
            return new StockAddress(
                    LOOPBACK,
                    LOOPBACK,
                    settings.loopback() || interfaceAddress != null
                            ? null
                            : "the host name of this machine resolves to a loopback address, so only local clients can reach the bookie; set advertisedAddress or listeningInterface to serve remote clients");
        }
        return new StockAddress(
                interfaceAddress == null ? ANY : interfaceAddress.getHostAddress(), address.getHostAddress(), null);
    }

    private static boolean isLoopback(String host) {
        return host.equalsIgnoreCase("localhost") || host.startsWith("127.");
    }

    private static InetAddress addressOf(String name) {
        try {
            NetworkInterface found = NetworkInterface.getByName(name);
            List<InetAddress> all =
                    found == null ? List.of() : found.inetAddresses().toList();
            return all.stream()
                    .filter(Inet4Address.class::isInstance)
                    .findFirst()
                    .or(() -> all.stream().findFirst())
                    .orElseThrow(() -> new IllegalArgumentException(
                            "is '%s', but this machine has no such network interface with an address; it has %s"
                                    .formatted(name, interfaceNames())));
        } catch (IOException unusable) {
            throw new IllegalArgumentException(
                    "names the network interface '%s', which cannot be looked up: %s"
                            .formatted(name, unusable.getMessage()),
                    unusable);
        }
    }

    private static String interfaceNames() {
        try {
            return String.join(
                    ", ",
                    NetworkInterface.networkInterfaces()
                            .map(NetworkInterface::getName)
                            .sorted()
                            .toList());
        } catch (IOException unusable) {
            return "unknown (" + unusable.getMessage() + ")";
        }
    }

    private static InetAddress localHostAddress() {
        try {
            return InetAddress.getLocalHost();
        } catch (IOException unknown) {
            throw new IllegalArgumentException(
                    "is required, because the host name of this machine cannot be resolved (%s); set advertisedAddress or listeningInterface"
                            .formatted(unknown.getMessage()),
                    unknown);
        }
    }
}
