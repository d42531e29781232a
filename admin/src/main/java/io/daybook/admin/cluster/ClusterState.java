package io.daybook.admin.cluster;

import io.daybook.ledger.BookieId;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the cluster.
 *
 * @param timeMillis when the snapshot was taken, in epoch milliseconds
 * @param current false if the metadata store is unavailable, in which case the snapshot has the last known state
 * @param bookies all bookies, sorted by id
 * @param metadata the other cluster-wide state; null if it has never been read successfully
 * @param namespaces the proxies and janitors, as they were last read
 * @param namespaceError why the namespaces cannot be read although the metadata store responds; null if they can
 * @param proxyErrors why the admin port of a proxy does not respond, by the proxy's URL
 * @param zooKeeper the servers of the metadata URI
 * @param certificates the certificates of bookies and proxies whose expiry is known
 * @param zones how the copies of the newest ledgers are spread over zones
 */
record ClusterState(
        long timeMillis,
        boolean current,
        List<BookieSummary> bookies,
        @Nullable ClusterMetadata metadata,
        List<NamespaceSource.NamespaceState> namespaces,
        @Nullable String namespaceError,
        Map<String, String> proxyErrors,
        List<ZooKeeperMember> zooKeeper,
        List<CertificateExpiry> certificates,
        ZoneSurvey.@Nullable Result zones) {
    /**
     * The earliest expiry among the certificates that one process uses.
     *
     * @param owner the process, such as "bookie b1"
     */
    record CertificateExpiry(String owner, long millis) {}

    ClusterState {
        bookies = List.copyOf(bookies);
    }

    /** Returns the snapshot of a cluster whose metadata store does not accept a session. */
    static ClusterState withoutMetadata(long timeMillis, List<ZooKeeperMember> zooKeeper) {
        return new ClusterState(
                timeMillis,
                false,
                List.of(),
                null,
                List.of(),
                null,
                Map.of(),
                zooKeeper,
                List.of(),
                ZoneSurvey.Result.NONE);
    }

    boolean isDown(BookieId id) {
        return bookies.stream()
                .anyMatch(bookie -> bookie.id().equals(id) && bookie.state() == BookieSummary.State.DOWN);
    }

    long count(BookieSummary.State state) {
        return bookies.stream().filter(bookie -> bookie.state() == state).count();
    }

    List<BookieOperation> operations() {
        return metadata == null ? List.of() : metadata.operations();
    }
}
