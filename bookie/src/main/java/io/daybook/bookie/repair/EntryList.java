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
 * Which entries of a ledger one bookie has, or why it does not tell. Of a large ledger it is asked for a part at a time, since it has others to serve; a bookie that knows no parts lists all at once.
 */
final class EntryList {
    /** Entries of a part. */
    static final long PART = 1 << 20;

    private static final Duration DELAY_BETWEEN_PARTS = Duration.ofMillis(20);

    private final long partSize;
    private final List<AvailabilityOfEntries> parts = new ArrayList<>();
    private @Nullable String silence;
    private boolean suspect;

    private EntryList(long partSize) {
        this.partSize = partSize;
    }

    /**
     * Asks {@code bookie}; never fails.
     *
     * @param end the entry after the last that matters
     * @param partsOnly whether a bookie that would list a large ledger all at once is not asked
     */
    static Promise<EntryList> ask(ClientLoop home, LedgerId ledger, BookieId bookie, long end, boolean partsOnly) {
        boolean parted = end > PART && home.listsParts(bookie);

        EntryList list = new EntryList(parted ? PART : Long.MAX_VALUE);
        if (partsOnly && end > PART && !parted) {
            list.silence = "is not registered, or lists a large ledger only as a whole";
            return home.loop().completed(list);
        }
        return list.fetchNextPart(home, ledger, bookie, end);
    }

    private Promise<EntryList> fetchNextPart(ClientLoop home, LedgerId ledger, BookieId bookie, long end) {
        Loop loop = home.loop();
        long first = parts.size() * partSize;
        Request part = partSize == Long.MAX_VALUE
                ? new Request.ListEntries(Tag.V2, ledger.value())
                : new Request.ListEntries(Tag.V2, ledger.value(), first, first + partSize - 1);
        return home.bookies()
                .call(bookie, part, Response.ListEntries.class, home.config().readTimeout())
                .handle((response, failure) -> {
                    heard(response);
                    return silence != null || partSize == Long.MAX_VALUE || first + partSize >= end;
                })
                .thenCompose(finished -> finished
                        ? loop.completed(this)
                        : Async.delay(loop, DELAY_BETWEEN_PARTS)
                                .thenCompose(waited -> fetchNextPart(home, ledger, bookie, end)));
    }

    private void heard(Response.@Nullable ListEntries answer) {
        byte[] list = answer == null ? null : answer.availability();
        if (answer == null) {
            silence = "does not answer";
        } else if (answer.status() == Status.OK && list != null) {
            try {
                parts.add(AvailabilityOfEntries.decode(list));
            } catch (MalformedFrameException malformed) {
                silence = "answers what cannot be read: " + malformed.getMessage();
            }
        } else if (answer.status().certainNegative()) {
            parts.add(AvailabilityOfEntries.NONE);
        } else {
            suspect = answer.status() == Status.UNKNOWN_STATE;
            silence = suspect ? "may have lost entries" : "answers " + answer.status();
        }
    }

    /** Why the bookie does not tell, null if it does. */
    @Nullable
    String silence() {
        return silence;
    }

    /** Whether it does not tell because it may have lost entries. */
    boolean suspect() {
        return suspect;
    }

    boolean contains(long entry) {
        long part = entry / partSize;
        return part < parts.size() && parts.get((int) part).contains(entry);
    }

    /** How many of some entries are there; see {@link AvailabilityOfEntries#count}. */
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
