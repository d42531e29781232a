package io.daybook.process;

import io.daybook.suite.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A private network of Linux network namespaces, in which host N has the address 10.0.0.1N. The network has no route to
 * the machine or beyond it. Creating it needs root and the program {@code ip}.
 *
 * <p>A cut link drops packets silently, as a failed switch does: the two hosts send their frames to a MAC address that no
 * host has. Not thread-safe.
 */
final class HostNetwork implements AutoCloseable {
    private static final String UNUSED_MAC = "02:00:00:00:00:ff";

    private final String prefix = "daybook-" + ProcessHandle.current().pid() + "-";
    private final List<String> namespaces = new ArrayList<>();
    private final List<Integer> hosts = new ArrayList<>();

    /** Skips the test unless this process can create network namespaces. */
    HostNetwork() throws IOException, InterruptedException {
        Programs.require(
                Programs.installed("ip") != null
                        && System.getProperty("user.name").equals("root"),
                "network namespaces need root and the program ip (iproute2)");
        addNamespace(prefix + "switch");
        ip("-n %sswitch link add bridge0 up type bridge".formatted(prefix));
    }

    static String address(int host) {
        return "10.0.0.1" + host;
    }

    /** Adds the host with the number {@code host}, from 0 to 9, and connects it to all others. */
    void addHost(int host) throws IOException, InterruptedException {
        String name = prefix + host;
        addNamespace(name);
        ip("-n %sswitch link add port%d type veth peer name eth0 address %s netns %s"
                .formatted(prefix, host, mac(host), name));
        ip("-n %sswitch link set port%d master bridge0 up".formatted(prefix, host));
        ip("-n %s address add %s/24 dev eth0".formatted(name, address(host)));
        ip("-n %s link set eth0 up".formatted(name));
        ip("-n %s link set lo up".formatted(name));
        hosts.add(host);
        reconnect(host);
    }

    /** Returns the command prefix that runs a program on {@code host}. */
    List<String> on(int host) {
        return List.of("ip", "netns", "exec", prefix + host);
    }

    /** Drops all packets between {@code host} and each of {@code others}, in both directions. */
    void cut(int host, List<Integer> others) throws IOException, InterruptedException {
        for (int other : others) {
            setNeighbour(host, other, UNUSED_MAC);
            setNeighbour(other, host, UNUSED_MAC);
        }
    }

    void reconnect(int host) throws IOException, InterruptedException {
        for (int other : hosts) {
            setNeighbour(host, other, mac(other));
            setNeighbour(other, host, mac(host));
        }
    }

    private void setNeighbour(int from, int to, String mac) throws IOException, InterruptedException {
        if (from != to) {
            ip("-n %s%d neighbour replace %s lladdr %s dev eth0 nud permanent"
                    .formatted(prefix, from, address(to), mac));
        }
    }

    private static String mac(int host) {
        return "02:00:00:00:00:1" + host;
    }

    private void addNamespace(String name) throws IOException, InterruptedException {
        ip("netns add " + name);
        namespaces.add(name);
    }

    private static void ip(String arguments) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(("ip " + arguments).split(" ", -1))
                .redirectErrorStream(true)
                .start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException("'ip %s' failed: %s".formatted(arguments, output));
        }
    }

    @Override
    public void close() throws IOException, InterruptedException {
        for (String name : namespaces) {
            ip("netns delete " + name);
        }
    }
}
