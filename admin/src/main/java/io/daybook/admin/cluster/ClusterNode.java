package io.daybook.admin.cluster;

import io.daybook.admin.cluster.NamespaceSource.NamespaceState;
import io.daybook.base.seam.HostPort;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One server process in the response of {@code /api/v2/nodes} and in {@code daybook cluster status}. The fields are
 * documented in openapi.json, and must never be renamed.
 *
 * @param kind the type of the server
 * @param id the id of a bookie, the URL of a proxy, or the address of a ZooKeeper server
 * @param address the address for clients; null if it is unknown
 * @param state WRITABLE, READ_ONLY or DOWN for a bookie; UP for a proxy; UP, NO_QUORUM, DOWN or UNKNOWN for ZooKeeper
 * @param roles the elected roles, such as {@code auditor}, {@code janitor} or {@code leader}
 * @param version the version of Daybook, or of ZooKeeper; null if the process publishes none
 * @param labels the labels of a bookie; null if it has none
 * @param namespace the namespace that a proxy serves
 * @param adminPort the address of the admin server; null if it is unknown
 * @param problem why the last request to the node has failed; null if it has not
 */
public record ClusterNode(
        Kind kind,
        String id,
        @Nullable String address,
        String state,
        List<String> roles,
        @Nullable String version,
        @Nullable String labels,
        @Nullable String namespace,
        @Nullable String adminPort,
        @Nullable String problem) {

    /** The types of servers. */
    public enum Kind {
        BOOKIE,
        PROXY,
        ZOOKEEPER
    }

    /** Lists the bookies, the proxies and the ZooKeeper servers of a snapshot, in that order. */
    static List<ClusterNode> all(ClusterState state) {
        List<ClusterNode> nodes = new ArrayList<>();
        ClusterMetadata metadata = state.metadata();
        for (BookieSummary bookie : state.bookies()) {
            nodes.add(of(
                    bookie,
                    metadata != null && bookie.id().equals(metadata.repairs().auditor())));
        }
        for (NamespaceState namespace : state.namespaces()) {
            for (NamespaceSource.RegisteredProxy proxy : namespace.proxies()) {
                HostPort admin = proxy.adminPort();
                nodes.add(new ClusterNode(
                        Kind.PROXY,
                        proxy.url(),
                        proxy.url(),
                        "UP",
                        proxy.url().equals(namespace.janitor()) ? List.of("janitor") : List.of(),
                        proxy.version(),
                        null,
                        namespace.name(),
                        Objects.toString(admin, null),
                        state.proxyErrors().get(proxy.url())));
            }
        }
        state.zooKeeper().forEach(member -> nodes.add(of(member)));
        return nodes;
    }

    private static ClusterNode of(BookieSummary bookie, boolean auditor) {
        return new ClusterNode(
                Kind.BOOKIE,
                bookie.id().value(),
                Objects.toString(bookie.address(), null),
                bookie.state().name(),
                auditor ? List.of("auditor") : List.of(),
                bookie.version(),
                bookie.labels().isEmpty() ? null : bookie.labels().toString(),
                null,
                Objects.toString(bookie.adminPort(), null),
                bookie.adminPortIsLocalOnly() ? null : bookie.poll().error());
    }

    private static ClusterNode of(ZooKeeperMember member) {
        String address = member.address().toString();
        return new ClusterNode(
                Kind.ZOOKEEPER,
                address,
                address,
                member.state().name(),
                member.role() == null ? List.of() : List.of(member.role()),
                member.version(),
                null,
                null,
                null,
                member.problem());
    }

    /**
     * Returns the distinct versions of the running bookies and proxies, in order. A process that publishes no version
     * counts as "unknown". ZooKeeper has version numbers of its own, which are not included.
     */
    static List<String> daybookVersions(List<ClusterNode> nodes) {
        return nodes.stream()
                .filter(node -> node.kind != Kind.ZOOKEEPER && !node.state.equals("DOWN"))
                .map(node -> Objects.requireNonNullElse(node.version, "unknown"))
                .distinct()
                .sorted()
                .toList();
    }
}
