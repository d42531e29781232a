package io.daybook.bookie.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Loops;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.storage.TieredEntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.LedgerMetadataStore;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends the suspicion of ledgers that turn out to be whole (R82): they are sealed, and each entry that metadata places here is here and can be read. The others wait for
 * those who restore their copies.
 *
 * <p>One ledger at a time, resting as long as it worked. Belongs to its loop.
 */
public final class SuspectReview {
    private static final Logger LOG = LoggerFactory.getLogger(SuspectReview.class);
    private static final Duration WAIT = Duration.ofMinutes(1);
    private static final Duration WAIT_LONG = Duration.ofHours(1); // once there were none for a while
    /** In vain, before it rests: what was found out just now is in memory, and the list that of the entry logs. */
    private static final int LOOKS = 5;

    private static final int PAGE = 1000; // ledgers
    private static final int ENTRIES = 1000; // read at a time
    private static final long BYTES = 1 << 20;

    private final TieredEntryStore store;
    private final LedgerMetadataStore records;
    private final BookieId self;
    private final Loops owners;
    private final LongConsumer trust;
    private final Loop loop;

    private int looksLeft;
    private boolean reviewing;
    private boolean closed;
    private Loop.@Nullable Timer timer;
    private int cleared;
    private int left;

    /** @param trust told of a ledger that is whole, on the loop that owns it; see {@link HostedLedger#trust} */
    public SuspectReview(
            TieredEntryStore store,
            LedgerMetadataStore records,
            BookieId self,
            Loops owners,
            LongConsumer trust,
            Loop loop) {
        this.store = store;
        this.records = records;
        this.self = self;
        this.owners = owners;
        this.trust = trust;
        this.loop = loop;
    }

    /** Looks every minute as long as there are such ledgers, else every hour; to be called again when there may be new ones. */
    public void start() {
        looksLeft = LOOKS;
        if (!reviewing) {
            if (timer != null) {
                timer.cancel();
            }
            later();
        }
    }

    private void later() {
        reviewing = false;
        if (!closed) {
            timer = loop.schedule((looksLeft > 0 ? WAIT : WAIT_LONG).toNanos(), () -> {
                reviewing = true;
                cleared = 0;
                left = 0;
                page(-1);
            });
        }
    }

    public void close() {
        closed = true;
        if (timer != null) {
            timer.cancel();
        }
    }

    private void page(long after) {
        Futures.whenDone(store.suspects(after, PAGE, loop), loop, (ids, failure) -> {
            if (closed) {
                return;
            }
            if (ids == null) {
                LOG.warn("suspect ledgers cannot be listed, trying again later: {}", String.valueOf(failure));
                later();
            } else if (ids.length > 0) {
                review(ids, 0);
            } else {
                ended();
            }
        });
    }

    private void ended() {
        if (cleared > 0) {
            LOG.info("{} ledgers that may have lost entries are whole again, {} are not yet", cleared, left);
        }
        looksLeft = cleared + left > 0 ? LOOKS : Math.max(0, looksLeft - 1);
        later();
    }

    private void review(long[] ids, int at) {
        if (closed) {
            return;
        }
        if (at == ids.length) {
            page(ids[at - 1]);
            return;
        }
        long id = ids[at];
        long begun = loop.clock().nanos();
        Futures.whenDone(isWhole(id), loop, (whole, failure) -> {
            if (Boolean.TRUE.equals(whole)) {
                cleared++;
                owners.of(id).execute(() -> trust.accept(id));
            } else {
                left++;
            }
            timer = loop.schedule(loop.clock().nanos() - begun, () -> review(ids, at + 1));
        });
    }

    private Promise<Boolean> isWhole(long id) {
        return records.readLinearizable(new LedgerId(id), loop).thenCompose(record -> {
            if (record == null || !record.value().closed()) {
                return loop.completed(false);
            }
            Promise<Boolean> whole = loop.promise();
            Loop owner = owners.of(id);
            owner.execute(() -> read(id, record.value(), 0, owner, whole));
            return whole;
        });
    }

    /** Reads what should be here from entry {@code from} on; on the loop that owns the ledger. */
    private void read(long id, LedgerMetadata record, long from, Loop owner, Promise<Boolean> whole) {
        long next = nextHere(record, from);
        if (next < 0) {
            loop.execute(() -> whole.complete(true));
            return;
        }
        Futures.whenDone(
                store.readBatch(id, next, ENTRIES, BYTES, owner), owner, (List<ByteBuf> found, Throwable failure) -> {
                    if (found == null || found.isEmpty()) {
                        loop.execute(() -> whole.complete(false));
                    } else {
                        found.forEach(ByteBuf::release);
                        // as a task of its own: what is in memory is found inside the call
                        owner.execute(() -> read(id, record, next + found.size(), owner, whole));
                    }
                });
    }

    /** The first entry from {@code from} on that metadata places on this bookie, −1 if there is none. */
    private long nextHere(LedgerMetadata record, long from) {
        List<Fragment> fragments = record.fragments();
        for (int i = 0; i < fragments.size(); i++) {
            Fragment fragment = fragments.get(i);
            long end = i + 1 < fragments.size() ? fragments.get(i + 1).firstEntry() - 1 : record.lastEntry();
            int slot = fragment.bookies().indexOf(self);
            long first = Math.max(from, fragment.firstEntry());
            for (long entry = first;
                    slot >= 0
                            && entry
                                    <= Math.min(
                                            end, first + record.replication().ensemble());
                    entry++) {
                if (record.replication().holds(slot, entry)) {
                    return entry;
                }
            }
        }
        return -1;
    }
}
