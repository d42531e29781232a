package io.daybook.bookie.ledger;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.EntryStore;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.Fragment;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.DamagedEntries;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Checks that this bookie can read every entry of a closed ledger that the metadata places on it. Entries that are lost
 * on all bookies are not expected. Used once; runs on the loop that owns the ledger.
 */
final class LocalCopies {
    private static final int READ_ENTRIES = 1000;
    private static final long READ_BYTES = 1 << 20;

    private final EntryStore store;
    private final long ledgerId;
    private final LedgerMetadata metadata;
    private final BookieId self;
    private final Loop owner;
    private final LongPredicate lostEverywhere;
    private final Promise<Boolean> result;

    LocalCopies(EntryStore store, long ledgerId, LedgerMetadata metadata, BookieId self, Loop owner) {
        this.store = store;
        this.ledgerId = ledgerId;
        this.metadata = metadata;
        this.self = self;
        this.owner = owner;
        this.lostEverywhere = DamagedEntries.lostIn(metadata);
        this.result = owner.promise();
    }

    /** Runs the check. May be called from any loop, and completes on the owner loop. A failed read yields false. */
    Promise<Boolean> allReadable() {
        readFrom(0);
        return result;
    }

    /** Reads in a new task, because reads of cached entries complete synchronously and would overflow the stack. */
    private void readFrom(long from) {
        owner.execute(() -> {
            long next = nextExpected(from);
            if (next < 0) {
                result.complete(true);
                return;
            }
            store.readBatch(ledgerId, next, READ_ENTRIES, READ_BYTES, owner)
                    .onComplete(
                            found -> {
                                found.forEach(ByteBuf::release);
                                if (found.isEmpty()) {
                                    result.complete(false);
                                } else {
                                    readFrom(next + found.size());
                                }
                            },
                            unreadable -> result.complete(false));
        });
    }

    /** Returns the first expected entry from {@code from} on, or -1 if there is none. */
    private long nextExpected(long from) {
        List<Fragment> fragments = metadata.fragments();
        for (int i = 0; i < fragments.size(); i++) {
            Fragment fragment = fragments.get(i);
            long last = i + 1 < fragments.size() ? fragments.get(i + 1).firstEntry() - 1 : metadata.lastEntry();
            int slot = fragment.bookies().indexOf(self);
            for (long entry = Math.max(from, fragment.firstEntry()); slot >= 0 && entry <= last; entry++) {
                if (metadata.replication().holds(slot, entry) && !lostEverywhere.test(entry)) {
                    return entry;
                }
            }
        }
        return -1;
    }
}
