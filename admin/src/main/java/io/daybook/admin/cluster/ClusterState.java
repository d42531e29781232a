package io.daybook.admin.cluster;

import io.daybook.ledger.BookieId;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The cluster at one moment.
 *
 * @param timeMillis when, ms since the epoch
 * @param current whether the metadata store answers; if not, this is what it said last
 * @param bookies all of them, in the order of their ids
 * @param records what else it has; null if it has never answered
 */
record ClusterState(
        long timeMillis,
        boolean current,
        List<BookieFacts> bookies,
        @Nullable ClusterRecords records) {

    ClusterState {
        bookies = List.copyOf(bookies);
    }

    boolean isDown(BookieId id) {
        return bookies.stream().anyMatch(bookie -> bookie.id().equals(id) && bookie.state() == BookieFacts.State.DOWN);
    }

    long count(BookieFacts.State state) {
        return bookies.stream().filter(each -> each.state() == state).count();
    }
}
