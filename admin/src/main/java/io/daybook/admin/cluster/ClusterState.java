package io.daybook.admin.cluster;

import io.daybook.ledger.BookieId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the cluster.
 *
 * @param timeMillis when the snapshot was taken, in epoch milliseconds
 * @param current false if the metadata store is unavailable, in which case the snapshot has the last known state
 * @param bookies all bookies, sorted by id
 * @param metadata the other cluster-wide state; null if it has never been read successfully
 */
record ClusterState(
        long timeMillis,
        boolean current,
        List<BookieSummary> bookies,
        @Nullable ClusterMetadata metadata) {
    ClusterState {
        bookies = List.copyOf(bookies);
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
