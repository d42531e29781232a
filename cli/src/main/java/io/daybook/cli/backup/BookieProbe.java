package io.daybook.cli.backup;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.DigestType;
import io.daybook.ledger.LedgerEntry;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.Password;
import io.daybook.ledger.digest.DigestMismatchException;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.digest.LedgerKeys;
import io.daybook.ledger.protocol.AvailabilityOfEntries;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.transport.UnreachableException;
import io.daybook.stream.StreamException;
import io.daybook.stream.record.BatchHeader;
import io.daybook.stream.record.ControlRecord;
import io.daybook.stream.record.RecordBatch;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests about a segment's ledger to all bookies, regardless of the ledger's metadata, which may be missing or
 * outdated. A request that gets no definite response is recorded as a <em>doubt</em>.
 */
final class BookieProbe {
    private static final Logger LOG = LoggerFactory.getLogger(BookieProbe.class);
    private static final int PARALLELISM = 32;

    /** The id with which a read selects the last entry of a bookie. */
    private static final long LAST_ENTRY = -1;

    /** DUMMY is last, because it accepts any entry. */
    private static final List<DigestType> DIGESTS =
            List.of(DigestType.CRC32C, DigestType.CRC32, DigestType.HMAC, DigestType.DUMMY);

    /**
     * An entry that holds a valid batch.
     *
     * @param confirmed the writer's last add confirmed when it sent the entry
     * @param length the length of the ledger up to and including the entry
     * @param control the content of a control batch, or null
     */
    record Batch(
            DigestType digest,
            long confirmed,
            long length,
            BatchHeader header,
            @Nullable ControlRecord control) {}

    private final ClientLoop client;
    private final Loop loop;
    private final SortedSet<BookieId> known;
    private final SortedSet<BookieId> responsive;
    private final SortedSet<String> doubts = new TreeSet<>();
    private final SortedSet<String> lastingDoubts = new TreeSet<>();

    /** Creates a probe that sends requests only to the {@code running} ones among the {@code known} bookies. */
    BookieProbe(ClientLoop client, Collection<BookieId> known, Collection<BookieId> running) {
        this.client = client;
        this.loop = client.loop();
        this.known = new TreeSet<>(known);
        this.responsive = new TreeSet<>(running);
    }

    /** Records a doubt that concerns every ledger. */
    void doubtAll(String doubt) {
        lastingDoubts.add(doubt);
    }

    /** Forgets the doubts about single ledgers. */
    void clearDoubts() {
        doubts.clear();
    }

    /** Turns the doubts about single ledgers into doubts about every ledger. */
    void keepDoubts() {
        lastingDoubts.addAll(doubts);
    }

    /** Returns one reason why the responses since {@link #clearDoubts} may be incomplete, or null if there is none. */
    @Nullable
    String doubt() {
        return !lastingDoubts.isEmpty() ? lastingDoubts.first() : doubts.isEmpty() ? null : doubts.first();
    }

    /** Lists the entries of a ledger on every bookie. */
    EntryHolders list(LedgerId ledger) {
        SortedMap<BookieId, BitSet> entries = new TreeMap<>();
        known.forEach(bookie -> entries.put(bookie, new BitSet()));
        callAll(responsive, new Request.ListEntries(Tag.V2, ledger.value()), Response.ListEntries.class)
                .forEach((bookie, response) -> {
                    byte[] list = response.availability();
                    if (response.status() == Status.OK && list != null) {
                        BitSet ids = new BitSet();
                        AvailabilityOfEntries.decode(list).forEach(id -> ids.set(Math.toIntExact(id)));
                        entries.put(bookie, ids);
                    } else if (!response.status().isDefinitelyAbsent()) {
                        doubt(bookie, ledger, response.status());
                    }
                });
        return new EntryHolders(entries);
    }

    /** Returns whether a bookie has or may have an entry of the ledger. */
    boolean mayExist(LedgerId ledger) {
        Collection<Response.Read> responses = callAll(
                        responsive, Request.Read.plain(Tag.V2, ledger.value(), LAST_ENTRY), Response.Read.class)
                .values();
        responses.forEach(Response::release);
        return responses.stream().anyMatch(response -> !response.status().isDefinitelyAbsent());
    }

    /** Returns those of {@code ledgers} that {@code bookie} stores or may store. */
    List<LedgerId> stored(BookieId bookie, List<LedgerId> ledgers) {
        List<Response.@Nullable ListEntries> responses = map(
                ledgers,
                ledger -> call(
                        bookie, new Request.ListEntries(Tag.V2, ledger.value(), 0, 0), Response.ListEntries.class));
        List<LedgerId> stored = new ArrayList<>();
        for (int i = 0; i < ledgers.size(); i++) {
            Response.ListEntries response = responses.get(i);
            if (response == null) {
                giveUp(bookie);
            } else if (response.status() != Status.NO_SUCH_LEDGER) {
                stored.add(ledgers.get(i));
            }
        }
        return stored;
    }

    /** Fences a ledger, which must have metadata, on every bookie. */
    void fence(LedgerId ledger) {
        Request fence = Request.Read.fencing(Tag.V2, ledger.value(), LAST_ENTRY, LedgerKeys.masterKey(Password.EMPTY));
        callAll(responsive, fence, Response.Read.class).forEach((bookie, response) -> {
            response.release();
            if (response.status() != Status.OK && response.status() != Status.NO_SUCH_ENTRY) {
                doubt(bookie, ledger, response.status());
            }
        });
    }

    /** Reads an entry from the first bookie that returns a valid batch. Returns null if no bookie does. */
    @Nullable
    Batch read(LedgerId ledger, long entry, EntryHolders holders) {
        for (BookieId bookie : holders.of(entry)) {
            Response.Read response = callAll(
                            List.of(bookie), Request.Read.plain(Tag.V2, ledger.value(), entry), Response.Read.class)
                    .get(bookie);
            if (response == null) {
                continue;
            }
            try {
                ByteBuf body = response.body();
                if (response.status() != Status.OK || body == null) {
                    doubt(bookie, ledger, response.status());
                    continue;
                }
                Batch batch = decode(ledger, entry, body);
                if (batch != null) {
                    return batch;
                }
            } finally {
                response.release();
            }
        }
        return null;
    }

    /** Tries each digest type, because the ledger's metadata may be lost. Borrows {@code body}. */
    private static @Nullable Batch decode(LedgerId ledger, long id, ByteBuf body) {
        for (DigestType type : DIGESTS) {
            try (LedgerEntry entry =
                            EntryDigest.of(type, Password.EMPTY).unpack(ledger.value(), id, body.retainedSlice());
                    RecordBatch batch = RecordBatch.parse(entry.payload().retainedSlice())) {
                BatchHeader header = batch.header();
                return new Batch(
                        type,
                        entry.lastAddConfirmed(),
                        entry.length(),
                        header,
                        header.control() ? batch.control() : null);
            } catch (DigestMismatchException | StreamException.Corrupt mismatch) {
                LOG.debug("entry {} of ledger {} is not a batch with digest {}", id, ledger, type, mismatch);
            }
        }
        return null;
    }

    /** Sends a request without buffers to several bookies, and returns the responses that arrive. */
    private <R extends Response> SortedMap<BookieId, R> callAll(
            Collection<BookieId> bookies, Request request, Class<R> type) {
        List<BookieId> targets = bookies.stream().filter(responsive::contains).toList();
        List<@Nullable R> responses = map(targets, bookie -> call(bookie, request, type));
        SortedMap<BookieId, R> byBookie = new TreeMap<>();
        for (int i = 0; i < targets.size(); i++) {
            R response = responses.get(i);
            if (response == null) {
                giveUp(targets.get(i));
            } else {
                byBookie.put(targets.get(i), response);
            }
        }
        return byBookie;
    }

    private <T, R> List<@Nullable R> map(List<T> items, Function<T, Promise<@Nullable R>> step) {
        return Async.on(loop, () -> Async.map(loop, items, PARALLELISM, step)).join();
    }

    private <R extends Response> Promise<@Nullable R> call(BookieId bookie, Request request, Class<R> type) {
        return client.bookies()
                .call(bookie, request, type, client.config().readTimeout())
                .<@Nullable R>thenApply(response -> response)
                .recover(UnreachableException.class, unreachable -> {
                    LOG.debug("bookie {} does not respond", bookie, unreachable);
                    return null;
                });
    }

    /** Sends no more requests to a bookie, because each one could wait for its timeout. */
    private void giveUp(BookieId bookie) {
        responsive.remove(bookie);
        doubtAll("bookie %s does not respond".formatted(bookie));
    }

    private void doubt(BookieId bookie, LedgerId ledger, Status status) {
        doubts.add("bookie %s responds with %s for ledger %s".formatted(bookie, status, ledger));
    }
}
