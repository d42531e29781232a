package io.daybook.sim.ledger;

import io.daybook.base.exec.Futures;
import io.daybook.ledger.LedgerClient;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerReader;
import io.daybook.ledger.LedgerWriter;
import io.daybook.ledger.OpenOptions;
import io.daybook.sim.SimRandom;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes an additional ledger on the same loop as the ledger that {@link LedgerChecker} watches, so that entries of
 * both ledgers share group adds. At the end of the run, this class recovers the additional ledger and checks that all
 * acknowledged entries are present.
 */
final class ExtraLedgerWriter {
    private static final long RETRY_BACKOFF_NANOS = 100_000_000L;

    private final ClientNode node;
    private final LedgerWriter writer;
    private final int entriesMax;
    private final SimRandom random;
    // The appended payloads, indexed by entry id.
    private final List<byte[]> appended = new ArrayList<>();
    private long acknowledged = -1;
    private boolean ended;
    private @Nullable LedgerReader reader;

    ExtraLedgerWriter(ClientNode node, LedgerWriter writer, int entriesMax, SimRandom random) {
        this.node = node;
        this.writer = writer;
        this.entriesMax = entriesMax;
        this.random = random;
    }

    /** Appends up to {@code countMax} entries while the writer is writable. Call this on the writer's loop. */
    void burst(int countMax) {
        int count = (int) random.between(1, countMax);
        while (count-- > 0 && appended.size() < entriesMax && writer.writable() && !ended) {
            append();
        }
    }

    private void append() {
        long expected = appended.size();
        byte[] bytes = new byte[(int) random.magnitude(8, 600)];
        Arrays.fill(bytes, (byte) random.nextLong());
        appended.add(bytes);
        ByteBuf payload = UnpooledByteBufAllocator.DEFAULT.buffer(bytes.length).writeBytes(bytes);
        Futures.whenDone(writer.append(payload), writer.loop(), (id, failure) -> {
            if (id == null) {
                // The writer has failed permanently or its window is full. Stop appending in both cases.
                ended = true;
                node.checkExpected(failure);
                if (failure instanceof LedgerException.WindowFull) {
                    appended.remove((int) expected);
                }
            } else if (id != expected || id != acknowledged + 1) {
                node.checker()
                        .failInvariant(
                                "I10",
                                "the append of entry %d of ledger %s returned the id %d, after entry %d",
                                expected,
                                writer.ledger(),
                                id,
                                acknowledged);
            } else {
                acknowledged = id;
            }
        });
    }

    /** Recovers the ledger, retrying until that succeeds. */
    void takeOver(ClientNode verifierNode, OpenOptions options) {
        verifierNode.openWithRetries(RETRY_BACKOFF_NANOS, client -> recover(verifierNode, client, options));
    }

    private void recover(ClientNode verifierNode, LedgerClient client, OpenOptions options) {
        Futures.whenDone(client.openAndRecover(writer.ledger(), options), verifierNode.loop(), (opened, failure) -> {
            if (opened == null) {
                verifierNode.checkExpected(failure);
                verifierNode.loop().schedule(RETRY_BACKOFF_NANOS, () -> recover(verifierNode, client, options));
            } else {
                reader = opened;
            }
        });
    }

    /** Returns a reader of the recovered ledger, or null if the recovery has not finished. */
    @Nullable
    LedgerReader reader() {
        return reader;
    }

    /** Checks the last entry of the closed ledger against the acknowledgements (I1). */
    void checkEnd(long lastEntry) {
        if (lastEntry < acknowledged || lastEntry >= appended.size()) {
            throw LedgerChecker.violation(
                    "I1",
                    "ledger %s was closed at %d; %d entries were appended and those up to %d acknowledged",
                    writer.ledger(),
                    lastEntry,
                    appended.size(),
                    acknowledged);
        }
    }

    /** Checks that an entry has the payload that was appended (I4). */
    void checkContent(LedgerEntry entry) {
        if (!Arrays.equals(entry.bytes(), appended.get((int) entry.entryId()))) {
            throw LedgerChecker.violation(
                    "I4", "entry %d of ledger %s is not what was appended", entry.entryId(), writer.ledger());
        }
    }
}
