package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.protocol.AvailabilityOfEntries;
import io.daybook.ledger.protocol.MalformedFrameException;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongBinaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The list of the entries of a ledger that one bookie stores, or the reason why the bookie did not return a list.
 *
 * <p>A large ledger is listed in parts, so that the bookie can serve other requests in between. A bookie that does not
 * support partial lists returns the whole list in one response.
 */
final class EntryList {
    /** The number of entry ids that one request covers. */
    static final long PART_SIZE = 1 << 20;

    private static final Duration DELAY_BETWEEN_PARTS = Duration.ofMillis(20);

    private final long partSize;
    private final List<AvailabilityOfEntries> parts = new ArrayList<>();
    private @Nullable String problem;
    private boolean suspect;

    private EntryList(long partSize) {
        this.partSize = partSize;
    }

    /**
     * Requests the list from {@code bookie}. The promise never fails; see {@link #problem}.
     *
     * @param end the id after the last entry that the caller needs
     * @param partsOnly whether to skip the request if the bookie would list a large ledger in a single response
     */
    static Promise<EntryList> fetch(ClientLoop client, LedgerId ledger, BookieId bookie, long end, boolean partsOnly) {
        boolean inParts = end > PART_SIZE && client.listsEntryRanges(bookie);

        EntryList list = new EntryList(inParts ? PART_SIZE : Long.MAX_VALUE);
        if (partsOnly && end > PART_SIZE && !inParts) {
            list.problem = "is not registered, or cannot list a large ledger in parts";
            return client.loop().completed(list);
        }
        return list.fetchNextPart(client, ledger, bookie, end);
    }

    private Promise<EntryList> fetchNextPart(ClientLoop client, LedgerId ledger, BookieId bookie, long end) {
        Loop loop = client.loop();
        long first = parts.size() * partSize;
        Request part = partSize == Long.MAX_VALUE
                ? new Request.ListEntries(Tag.V2, ledger.value())
                : new Request.ListEntries(Tag.V2, ledger.value(), first, first + partSize - 1);
        return client.bookies()
                .call(bookie, part, Response.ListEntries.class, client.config().readTimeout())
                .handle((response, failure) -> {
                    onResponse(response);
                    return problem != null || partSize == Long.MAX_VALUE || first + partSize >= end;
                })
                .thenCompose(finished -> finished
                        ? loop.completed(this)
                        : Async.delay(loop, DELAY_BETWEEN_PARTS)
                                .thenCompose(waited -> fetchNextPart(client, ledger, bookie, end)));
    }

    private void onResponse(Response.@Nullable ListEntries response) {
        byte[] list = response == null ? null : response.availability();
        if (response == null) {
            problem = "does not respond";
        } else if (response.status() == Status.OK && list != null) {
            try {
                parts.add(AvailabilityOfEntries.decode(list));
            } catch (MalformedFrameException malformed) {
                problem = "returns a malformed list: " + malformed.getMessage();
            }
        } else if (response.status().isDefinitelyAbsent()) {
            parts.add(AvailabilityOfEntries.NONE);
        } else {
            suspect = response.status() == Status.UNKNOWN_STATE;
            problem = suspect ? "may have lost entries" : "responds with " + response.status();
        }
    }

    /** Returns why the bookie did not return a list, worded to follow the bookie's id, or null if it did. */
    @Nullable
    String problem() {
        return problem;
    }

    /** Returns whether the bookie refused to list the entries because it may have lost some. */
    boolean suspect() {
        return suspect;
    }

    boolean contains(long entry) {
        long part = entry / partSize;
        return part < parts.size() && parts.get((int) part).contains(entry);
    }

    /**
     * Counts the wanted entries that the bookie stores, from {@code first} (inclusive) to {@code end} (exclusive); see
     * {@link AvailabilityOfEntries#count}.
     */
    long count(long first, long end, LongBinaryOperator wanted) {
        long total = 0;
        for (int i = 0; i < parts.size(); i++) {
            long from = Math.max(first, i * partSize);
            long to = partSize == Long.MAX_VALUE ? end : Math.min(end, (i + 1) * partSize);
            total += from < to ? parts.get(i).count(from, to, wanted) : 0;
        }
        return total;
    }
}
