package io.daybook.bookie.repair;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.bookie.repair.CopyReader.State;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.metadata.RegisteredBookie;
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
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The list of the entries of a ledger that one bookie stores, or the reason why the bookie did not return a list.
 *
 * <p>A large ledger is listed in parts, so that the bookie can serve other requests in between. A bookie that does not
 * support partial lists returns the whole list in one response.
 *
 * <p>A BookKeeper bookie with {@code DbLedgerStorage} never responds to a list request, and its registration does not
 * show which storage it has. The list of a BookKeeper bookie is therefore built by reading the entries.
 */
final class EntryList {
    /** The number of entry ids that one request covers. */
    static final long PART_SIZE = 1 << 20;

    private static final Duration DELAY_BETWEEN_PARTS = Duration.ofMillis(20);

    /** An entry id that no ledger reaches. */
    private static final long UNUSED_ENTRY = Long.MAX_VALUE - 1;

    private final long partSize;
    private final List<AvailabilityOfEntries> parts = new ArrayList<>();
    private @Nullable String problem;
    private boolean suspect;
    private boolean verified;

    private EntryList(long partSize) {
        this.partSize = partSize;
    }

    /** Lists at least the sealed entries that {@code bookie} stores. The promise never fails; see {@link #problem}. */
    static Promise<EntryList> ofSealed(ClientLoop client, LedgerId ledger, LedgerMetadata metadata, BookieId bookie) {
        long end = EntrySpan.sealedEntries(metadata);
        if (!isBookKeeper(client, bookie)) {
            return fetch(client, ledger, bookie, end, false);
        }
        CopyReader reader = new CopyReader(client, ledger, metadata);
        return readUnusedEntry(client, ledger, bookie)
                .thenCompose(list -> list.readEntries(client.loop(), reader, bookie, end));
    }

    /**
     * Checks that {@code bookie} responds, and is not suspect for the ledger. Only {@link #problem} and
     * {@link #suspect} of the result are meaningful. The promise never fails.
     *
     * @param end the id after the bookie's last entry
     */
    static Promise<EntryList> probe(ClientLoop client, LedgerId ledger, BookieId bookie, long end) {
        return isBookKeeper(client, bookie)
                ? readUnusedEntry(client, ledger, bookie)
                : fetch(client, ledger, bookie, end, false);
    }

    private static boolean isBookKeeper(ClientLoop client, BookieId bookie) {
        RegisteredBookie registered = client.membership().find(bookie);
        return registered != null && registered.features().isEmpty();
    }

    /** Returns an empty list, which has a problem unless the bookie can report an entry as absent. */
    private static Promise<EntryList> readUnusedEntry(ClientLoop client, LedgerId ledger, BookieId bookie) {
        Request read = Request.Read.plain(Tag.V2, ledger.value(), UNUSED_ENTRY);
        return client.bookies()
                .call(bookie, read, Response.Read.class, client.config().readTimeout())
                .handle((response, failure) -> {
                    EntryList list = new EntryList(Long.MAX_VALUE);
                    if (failure != null) {
                        list.problem = CopyReader.NO_RESPONSE;
                        return list;
                    }
                    if (!response.status().isDefinitelyAbsent()) {
                        list.onRefusal(response.status());
                    }
                    response.release();
                    return list;
                });
    }

    /** Reads the entries below {@code end} in batches, because the encoder needs their ids in ascending order. */
    private Promise<EntryList> readEntries(Loop loop, CopyReader reader, BookieId bookie, long end) {
        int batchSize = CopyReader.PARALLELISM;
        AvailabilityOfEntries.Encoder found = new AvailabilityOfEntries.Encoder(true);
        Iterable<Long> batchStarts = () -> LongStream.iterate(0, first -> first < end, first -> first + batchSize)
                .iterator();
        return Async.forEachWhile(loop, batchStarts, 1, () -> problem == null, first -> {
                    List<Long> batch = LongStream.range(first, Math.min(end, first + batchSize))
                            .boxed()
                            .toList();
                    return Async.map(loop, batch, batchSize, entry -> reader.read(bookie, entry))
                            .thenAccept(copies -> copies.forEach(copy -> onCopy(copy, found)));
                })
                .thenApply(done -> {
                    parts.add(AvailabilityOfEntries.decode(found.encode()));
                    verified = true;
                    return this;
                });
    }

    private void onCopy(CopyReader.Copy copy, AvailabilityOfEntries.Encoder found) {
        if (copy.state() == State.VALID) {
            found.add(copy.entry());
        } else if (copy.state() != State.ABSENT && problem == null) {
            // A gap in a list counts as proof that the entry is absent, so any other result invalidates the list.
            problem = copy.problem();
            suspect = copy.state() != State.UNAVAILABLE;
        }
    }

    /**
     * Requests the list from {@code bookie}, and never reads entries. The promise never fails; see {@link #problem}.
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
            onRefusal(response.status());
        }
    }

    private void onRefusal(Status status) {
        suspect = status == Status.UNKNOWN_STATE;
        problem = suspect ? "may have lost entries" : "responds with " + status;
    }

    /** Returns why the bookie did not return a list, worded to follow the bookie's id, or null if it did. */
    @Nullable
    String problem() {
        return problem;
    }

    /** Returns whether there is no list because the bookie may have lost entries. */
    boolean suspect() {
        return suspect;
    }

    /** Returns whether every listed entry was read, and had a correct checksum. */
    boolean verified() {
        return verified;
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
