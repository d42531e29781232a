package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.digest.DigestMismatchException;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.netty.buffer.ByteBuf;
import java.time.Duration;
import java.util.List;

/**
 * Reads single copies of a ledger's entries from given bookies, and verifies their checksums. It never fences the
 * ledger.
 *
 * <p>Thread safety: confined to its loop.
 */
final class CopyReader {
    /** The entry id that asks a bookie for the highest entry that it stores. */
    static final long LAST_ENTRY = -1;

    /** How many reads a caller should keep in flight. */
    static final int PARALLELISM = 32;

    /** The {@link Copy#problem} that is reported when a bookie does not respond. */
    static final String NO_RESPONSE = "does not respond";

    private static final int BUSY_RETRIES = 10;
    private static final Duration FIRST_BACKOFF = Duration.ofMillis(5);

    /** The state of one copy. */
    enum State {
        /** The bookie returned the entry, and its checksum is correct. */
        VALID,
        /** The bookie certainly does not have the entry. */
        ABSENT,
        /** The bookie does not have the entry, and may have lost it. */
        SUSPECT,
        /** The bookie cannot read the entry, or its checksum is wrong. */
        DAMAGED,
        /** The bookie did not respond, or its response says nothing about the entry. */
        UNAVAILABLE
    }

    /**
     * The result of one read.
     *
     * @param entry the id of the entry if the copy is valid, otherwise -1
     * @param problem why the copy is not valid, worded to follow the bookie's id, such as "has no copy"
     */
    record Copy(State state, long entry, String problem) {}

    private final ClientLoop client;
    private final Loop loop;
    private final LedgerId ledger;
    private final EntryDigest digest;

    CopyReader(ClientLoop client, LedgerId ledger, LedgerMetadata metadata) {
        this.client = client;
        this.loop = client.loop();
        this.ledger = ledger;
        this.digest = EntryDigest.of(metadata.digestType(), metadata.password());
    }

    /** Reads one copy. The promise never fails. */
    Promise<Copy> read(BookieId bookie, long entry) {
        return read(bookie, entry, 0);
    }

    /** Returns the highest valid entry on the registered bookies among {@code bookies}, or -1 if there is none. */
    Promise<Long> lastEntry(List<BookieId> bookies) {
        List<BookieId> registered =
                bookies.stream().filter(client.candidates()::registered).toList();
        return Async.map(loop, registered, bookies.size(), bookie -> read(bookie, LAST_ENTRY))
                .thenApply(
                        copies -> copies.stream().mapToLong(Copy::entry).max().orElse(-1));
    }

    private Promise<Copy> read(BookieId bookie, long entry, int retries) {
        Request request = Request.Read.plain(Tag.V2, ledger.value(), entry);
        return client.bookies()
                .call(bookie, request, Response.Read.class, client.config().readTimeout())
                .handle((response, failure) -> {
                    if (failure != null) {
                        return loop.completed(new Copy(State.UNAVAILABLE, -1, NO_RESPONSE));
                    }
                    if (response.status() == Status.BUSY && retries < BUSY_RETRIES) {
                        response.release();
                        return Async.delay(loop, FIRST_BACKOFF.multipliedBy(1L << retries))
                                .thenCompose(waited -> read(bookie, entry, retries + 1));
                    }
                    return loop.completed(verify(response, entry));
                })
                .thenCompose(copy -> copy);
    }

    /** Checks the status and the checksum of a response, and releases the response. */
    private Copy verify(Response.Read response, long entry) {
        Status status = response.status();
        ByteBuf body = response.body();
        if (status == Status.OK && body != null) {
            try (LedgerEntry valid = digest.unpack(ledger.value(), entry, body)) {
                return new Copy(State.VALID, valid.entryId(), "");
            } catch (DigestMismatchException mismatch) {
                return new Copy(State.DAMAGED, -1, "has a copy with a wrong checksum");
            }
        }
        response.release();
        if (status.isDefinitelyAbsent()) {
            return new Copy(State.ABSENT, -1, "has no copy");
        }
        return switch (status) {
            case UNKNOWN_STATE -> new Copy(State.SUSPECT, -1, "may have lost entries");
            case IO_ERROR -> new Copy(State.DAMAGED, -1, "cannot read its copy");
            default -> new Copy(State.UNAVAILABLE, -1, "responds with " + status);
        };
    }
}
