package io.daybook.bookie.memory;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.BookieException;
import io.daybook.bookie.DurableLog;
import io.daybook.bookie.EntryStore;
import io.daybook.bookie.ReadOutcome;
import io.daybook.bookie.StoredRecords;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Records;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.jspecify.annotations.Nullable;

/**
 * Implements the bulk operations of {@link EntryStore} and {@link DurableLog} with one read or append per entry. Call
 * it on the ledger's loop.
 */
public final class PerEntryOperations {
    private final EntryStore store;
    private final long ledgerId;
    private final int stride;
    private final int countMax;
    private final long bytesMax;
    private final Loop owner;
    private final Promise<StoredRecords> result;
    private final ByteBuf bytes = Unpooled.buffer();

    private long next;
    private int count;

    private PerEntryOperations(
            EntryStore store, long ledgerId, long first, int stride, int countMax, long bytesMax, Loop owner) {
        this.store = store;
        this.ledgerId = ledgerId;
        this.next = first;
        this.stride = stride;
        this.countMax = countMax;
        this.bytesMax = bytesMax;
        this.owner = owner;
        this.result = owner.promise();
    }

    /** Implements {@link EntryStore#readRecords} by reading the entries one at a time. */
    public static Promise<StoredRecords> readRecords(
            EntryStore store, long ledgerId, long first, int stride, int countMax, long bytesMax, Loop owner) {
        PerEntryOperations read = new PerEntryOperations(store, ledgerId, first, stride, countMax, bytesMax, owner);
        read.readNext();
        return read.result;
    }

    /** Implements {@link DurableLog#appendAll} by appending each entry separately. */
    public static void appendAll(
            DurableLog log, ByteBuf entries, int count, Loop caller, DurableLog.Completion completion) {
        EntryGroup cursor = new EntryGroup(entries);
        var all = new DurableLog.Completion() {
            private int pending = count;
            private @Nullable BookieException first;

            @Override
            public void done(@Nullable BookieException failure) {
                first = first == null ? failure : first;
                if (--pending == 0) {
                    completion.done(first);
                }
            }
        };
        while (cursor.next()) {
            log.append(
                    DurableLog.Kind.ENTRY,
                    EntryHeader.ledgerId(entries),
                    EntryHeader.entryId(entries),
                    entries.retainedSlice(),
                    caller,
                    all);
        }
        entries.release();
    }

    private void readNext() {
        if (next < 0 || count == countMax || (count > 0 && bytes.readableBytes() >= bytesMax)) {
            finish();
            return;
        }
        Futures.whenDone(store.read(ledgerId, next, owner), owner, (outcome, failure) -> {
            if (outcome instanceof ReadOutcome.Found found) {
                ByteBuf body = found.body();
                int size = body.readableBytes();
                boolean fits = count == 0 || bytes.readableBytes() + Records.HEADER_BYTES + size <= bytesMax;
                if (fits) {
                    Records.writeHead(bytes, ledgerId, next, size);
                    bytes.writeBytes(body, body.readerIndex(), size);
                    count++;
                    next += stride;
                }
                body.release();
                if (fits) {
                    readNext();
                } else {
                    finish();
                }
            } else if (count > 0 || outcome instanceof ReadOutcome.Missing) {
                finish();
            } else if (outcome instanceof ReadOutcome.Damaged damaged) {
                fail(new BookieException.Damaged(
                        "entry %d of ledger %d cannot be read: %s".formatted(next, ledgerId, damaged.reason()), null));
            } else if (failure != null) {
                fail(failure);
            }
        });
    }

    private void fail(Throwable failure) {
        bytes.release();
        result.completeExceptionally(failure);
    }

    private void finish() {
        result.complete(new StoredRecords(count, bytes));
    }
}
