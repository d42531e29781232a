package io.daybook.cli.stock;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where a bookie listens and what it is called, as BookKeeper decides it: on all addresses of the machine unless an interface is named, and known by the
 * address of that interface or of the machine's name.
 *
 * @param bind address to listen on
 * @param advertised host that clients are told
 * @param note what the operator should know; null if nothing
 */
record StockAddress(
        String bind, String advertised, @Nullable String note) {
    private static final String ANY = "0.0.0.0";
    private static final String LOOPBACK = "127.0.0.1";

    /**
     * What the file says.
     *
     * @param advertised {@code advertisedAddress}, empty if unset
     * @param networkInterface {@code listeningInterface}, empty if unset
     */
    record Wanted(String advertised, String networkInterface, boolean byName, boolean shortName, boolean loopback) {}

    /** Fails with IllegalArgumentException when the file names what this machine does not have. */
    static StockAddress choose(Wanted wanted) {
        InetAddress own = wanted.networkInterface().isEmpty() ? null : addressOf(wanted.networkInterface());
        if (!wanted.advertised().isEmpty()) {
            String advertised = wanted.advertised();
            String bind = isLoopback(advertised) ? LOOPBACK : ANY;
            return new StockAddress(own == null ? bind : own.getHostAddress(), advertised, null);
        }
        InetAddress address = own == null ? ofThisMachine() : own;
        if (wanted.byName()) {
            String name = address.getCanonicalHostName();
            int dot = name.indexOf('.');
            boolean cut = wanted.shortName() && dot > 0 && !name.equals(address.getHostAddress());
            return new StockAddress(
                    own == null ? ANY : own.getHostAddress(), cut ? name.substring(0, dot) : name, null);
        }
        if (address.isLoopbackAddress()) {
            return new StockAddress(
                    LOOPBACK,
                    LOOPBACK,
                    wanted.loopback() || own != null
                            ? null
                            : "the name of this machine stands for a loopback address, so only programs on this machine can reach the bookie; set advertisedAddress or listeningInterface to serve others");
        }
        return new StockAddress(own == null ? ANY : own.getHostAddress(), address.getHostAddress(), null);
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
                            "names '%s', which is no network interface of this machine with an address; it has %s"
                                    .formatted(name, names())));
        } catch (IOException unusable) {
            throw new IllegalArgumentException(
                    "names the network interface '%s', which cannot be looked up: %s"
                            .formatted(name, unusable.getMessage()),
                    unusable);
        }
    }

    private static String names() {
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

    private static InetAddress ofThisMachine() {
        try {
            return InetAddress.getLocalHost();
        } catch (IOException unknown) {
            throw new IllegalArgumentException(
                    "is needed: the name of this machine has no address (%s); set advertisedAddress or listeningInterface"
                            .formatted(unknown.getMessage()),
                    unknown);
        }
    }
}
