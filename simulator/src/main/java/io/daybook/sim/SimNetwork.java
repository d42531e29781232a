package io.daybook.sim;

import io.daybook.base.seam.HostPort;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The simulated network between the nodes, with methods to inject faults. Node names serve as host names, and the
 * metadata service is called {@link SimWorld#METADATA}.
 *
 * <p>Connections behave like TCP. Data sent over a cut link waits, and is delivered in order once the link is healed.
 * If the link stays cut for 15 to 60 s of virtual time, the sender's end of the connection times out. The peer notices
 * the timeout only when it next sends.
 */
public final class SimNetwork {
    private final SimWorld world;
    private final Map<String, SimLink> links = new LinkedHashMap<>();
    private final Map<String, TreeMap<Integer, SimListener>> listeners = new LinkedHashMap<>();
    private final List<SimConn> conns = new ArrayList<>();
    private long ports;

    SimNetwork(SimWorld world) {
        this.world = world;
    }

    /** Blocks all traffic from {@code from} to {@code to}. The other direction keeps working. */
    public void cut(String from, String to) {
        link(from, to).cut();
    }

    /** Blocks all traffic between two nodes. */
    public void cutBoth(String a, String b) {
        cut(a, b);
        cut(b, a);
    }

    /** Undoes {@link #cut}. */
    public void heal(String from, String to) {
        link(from, to).heal();
    }

    /** Undoes {@link #cutBoth}. */
    public void healBoth(String a, String b) {
        heal(a, b);
        heal(b, a);
    }

    /** Cuts a node off from all other nodes and from the metadata service, in both directions. */
    public void isolate(String node) {
        for (String other : allHosts()) {
            if (!other.equals(node)) {
                cutBoth(node, other);
            }
        }
    }

    /** Cuts all links between the nodes in {@code side} and all other nodes, including the metadata service. */
    public void partition(Collection<String> side) {
        for (String inside : side) {
            for (String outside : allHosts()) {
                if (!side.contains(outside)) {
                    cutBoth(inside, outside);
                }
            }
        }
    }

    /** Heals all links and undoes {@link #slow}. */
    public void healAll() {
        for (SimLink link : List.copyOf(links.values())) {
            link.slow(1);
            link.heal();
        }
    }

    /** Sets the approximate latency from {@code from} to {@code to}. */
    public void latency(String from, String to, Duration time) {
        link(from, to).latency(time.toNanos());
    }

    /** Multiplies the latency from {@code from} to {@code to} by {@code times}. */
    public void slow(String from, String to, int times) {
        link(from, to).slow(times);
    }

    /** Resets all connections between two nodes. Both ends notice. */
    public void reset(String a, String b) {
        for (SimConn conn : between(a, b)) {
            conn.fail("connection reset by the network");
        }
    }

    /**
     * Breaks all connections between two nodes. {@code aware} notices immediately, and {@code unaware} only when it
     * next sends.
     */
    public void halfOpen(String aware, String unaware) {
        for (SimConn conn : between(aware, unaware)) {
            if (conn.node().name().equals(aware)) {
                conn.fail("connection timed out");
            }
        }
    }

    /** Returns the number of open connection ends on all nodes. */
    public int openConnections() {
        int open = 0;
        for (SimConn conn : conns) {
            if (!conn.isClosed()) {
                open++;
            }
        }
        return open;
    }

    /** Returns whether messages from one node to another are dropped. */
    public boolean isCut(String from, String to) {
        return link(from, to).isCut();
    }

    // ---- for the transport and the metadata

    SimLink link(String from, String to) {
        String name = from + ">" + to;
        SimLink link = links.get(name);
        if (link == null) {
            link = new SimLink(world, name);
            links.put(name, link);
        }
        return link;
    }

    /** Resolves {@code host} as seen from {@code caller}. Returns null for an unknown host. */
    @Nullable
    SimNode resolve(String host, SimNode caller) {
        if (isLoopback(host)) {
            return caller;
        }
        for (SimNode node : world.nodes()) {
            if (node.name().equals(host)) {
                return node;
            }
        }
        return null;
    }

    static boolean isLoopback(String host) {
        return host.equals("127.0.0.1") || host.equals("localhost") || host.equals("::1");
    }

    /** Returns the listener on a port of {@code node}, or null if there is none. */
    @Nullable
    SimListener listener(SimNode node, int port) {
        TreeMap<Integer, SimListener> ports = listeners.get(node.name());
        return ports == null ? null : ports.get(port);
    }

    /** Binds a listener and returns its address, or null if the port is in use. */
    @Nullable
    HostPort bind(SimNode node, HostPort at, SimListener listener) {
        TreeMap<Integer, SimListener> ports = listeners.computeIfAbsent(node.name(), name -> new TreeMap<>());
        int port = at.port();
        while (port == 0 || (at.port() == 0 && ports.containsKey(port))) {
            port = 20_000 + (int) (this.ports++ % 20_000);
        }
        return ports.putIfAbsent(port, listener) == null ? new HostPort(at.host(), port) : null;
    }

    /** Returns an ephemeral port for the client end of a connection. */
    int freshPort() {
        return 40_000 + (int) (ports++ % 20_000);
    }

    void unbind(SimNode node, int port, SimListener listener) {
        TreeMap<Integer, SimListener> ports = listeners.get(node.name());
        if (ports != null) {
            ports.remove(port, listener);
        }
    }

    void opened(SimConn conn) {
        if (conns.size() > 64 && conns.size() > 4 * openConnections()) {
            conns.removeIf(SimConn::isClosed);
        }
        conns.add(conn);
    }

    List<SimConn> connections() {
        return List.copyOf(conns);
    }

    /** Removes the listeners and connections of a dead process. After a power failure the peers are not notified. */
    void nodeDied(SimNode node, boolean poweredOff) {
        listeners.remove(node.name());
        for (SimConn conn : connections()) {
            if (conn.node() == node) {
                conn.died(poweredOff);
            }
        }
        conns.removeIf(conn -> conn.node() == node);
    }

    /** Resumes the traffic to a restarted node. The node responds with a reset to frames of its old connections. */
    void nodeRestarted(SimNode node) {
        String end = ">" + node.name();
        for (SimLink link : List.copyOf(links.values())) {
            if (link.name().endsWith(end) && !link.isCut()) {
                link.resume();
            }
        }
    }

    private List<SimConn> between(String a, String b) {
        List<SimConn> found = new ArrayList<>();
        for (SimConn conn : conns) {
            String local = conn.node().name();
            String remote = conn.peerNode().name();
            if ((local.equals(a) && remote.equals(b)) || (local.equals(b) && remote.equals(a))) {
                found.add(conn);
            }
        }
        return found;
    }

    private List<String> allHosts() {
        List<String> names = new ArrayList<>();
        world.nodes().forEach(node -> names.add(node.name()));
        names.add(SimWorld.METADATA);
        return names;
    }
}
