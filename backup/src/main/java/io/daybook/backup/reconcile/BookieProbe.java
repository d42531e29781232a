package io.daybook.backup.reconcile;

import io.daybook.base.exec.Async;
import io.daybook.base.exec.Backoff;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.exec.Retry;
import io.daybook.base.time.Deadline;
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
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests about a segment's ledger to all bookies, regardless of the ledger's metadata, which may be missing or
 * outdated. A request that gets no definite response is recorded as a <em>doubt</em>, unless the bookie is
 * <em>suspect</em>: it has lost data, so it will never know more.
 */
final class BookieProbe {
    private static final Logger LOG = LoggerFactory.getLogger(BookieProbe.class);
    private static final int PARALLELISM = 32;

    /**
     * A broken connection must not make a bookie count as missing, because the operator may have accepted the loss of
     * such bookies.
     */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration FENCE_BACKOFF = Duration.ofSeconds(1);
    private static final Backoff BACKOFF = Backoff.exponential(Duration.ofMillis(50), Duration.ofSeconds(2));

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
            @Nullable ControlRecord control) {
        static Batch of(DigestType digest, LedgerEntry entry, RecordBatch batch) {
            BatchHeader header = batch.header();
            return new Batch(
                    digest,
                    entry.lastAddConfirmed(),
                    entry.length(),
                    header,
                    header.control() ? batch.control() : null);
        }
    }

    private final ClientLoop client;
    private final Loop loop;
    private final SortedSet<BookieId> known;
    private final SortedSet<BookieId> responsive;
    private final SortedMap<BookieId, String> doubts = new TreeMap<>();
    private final SortedMap<BookieId, String> lastingDoubts = new TreeMap<>();
    private boolean entryReturned;
    private final Set<BookieId> suspects = new HashSet<>();
    private final Set<BookieId> lastingSuspects = new HashSet<>();

    /** Creates a probe that sends requests only to the {@code running} ones among the {@code known} bookies. */
    BookieProbe(ClientLoop client, Collection<BookieId> known, Collection<BookieId> running) {
        this.client = client;
        this.loop = client.loop();
        this.known = new TreeSet<>(known);
        this.responsive = new TreeSet<>(running);
    }

    /** Records a doubt that concerns every ledger. */
    void doubtAll(BookieId bookie, String doubt) {
        lastingDoubts.putIfAbsent(bookie, "bookie %s %s".formatted(bookie, doubt));
    }

    /** Records that bookies may have lost entries of any ledger. */
    void suspectAll(Collection<BookieId> bookies) {
        lastingSuspects.addAll(bookies);
    }

    /** Forgets what concerns single ledgers. */
    void clearDoubts() {
        doubts.clear();
        entryReturned = false;
        suspects.clear();
    }

    /** Applies what concerns single ledgers to every ledger. */
    void keepDoubts() {
        doubts.forEach(lastingDoubts::putIfAbsent);
        lastingSuspects.addAll(suspects);
    }

    /** Returns why the responses since {@link #clearDoubts} may be incomplete, or null if there is none. */
    @Nullable
    String doubt() {
        String all = Stream.concat(lastingDoubts.values().stream(), doubts.values().stream())
                .collect(Collectors.joining("; "));
        return all.isEmpty() ? null : all;
    }

    /**
     * Counts the bookies that may not have shown all entries which they once stored, because of a doubt or a loss of
     * data.
     */
    long unreliableBookies() {
        return Stream.of(lastingDoubts.keySet(), doubts.keySet(), lastingSuspects, suspects)
                .flatMap(Set::stream)
                .distinct()
                .count();
    }

    /** Lists the entries of a ledger on every bookie. */
    Promise<EntryHolders> list(LedgerId ledger) {
        SortedMap<BookieId, BitSet> entries = new TreeMap<>();
        known.forEach(bookie -> entries.put(bookie, new BitSet()));
        List<BookieId> unable = new ArrayList<>();
        return callAll(
                        responsive,
                        () -> new Request.ListEntries(Tag.V2, ledger.value()),
                        Response.ListEntries.class,
                        (bookie, response) -> {
                            byte[] list = response.availability();
                            if (response.status() == Status.OK && list != null) {
                                BitSet ids = new BitSet();
                                AvailabilityOfEntries.decode(list).forEach(id -> ids.set(Math.toIntExact(id)));
                                entries.put(bookie, ids);
                            } else if (!response.status().isDefinitelyAbsent()) {
                                doubt(bookie, ledger, response.status());
                                if (response.status() == Status.UNKNOWN_STATE) {
                                    unable.add(bookie);
                                }
                            }
                        })
                .thenCompose(done -> Async.forEach(
                        loop,
                        unable,
                        1,
                        bookie -> search(bookie, ledger, new EntryHolders(entries).all())
                                .thenAccept(ids -> entries.put(bookie, ids))))
                .thenApply(done -> new EntryHolders(entries));
    }

    /**
     * A suspect bookie lists nothing, but returns the entries that it has. Finds those of them that are not
     * {@code elsewhere}.
     */
    private Promise<BitSet> search(BookieId bookie, LedgerId ledger, BitSet elsewhere) {
        BitSet found = new BitSet();
        LongFunction<Promise<Void>> read = entry -> callAll(
                List.of(bookie),
                () -> Request.Read.plain(Tag.V2, ledger.value(), entry),
                Response.Read.class,
                (same, response) -> {
                    ByteBuf body = response.body();
                    if (response.status() == Status.OK && body != null && body.readableBytes() >= 2 * Long.BYTES) {
                        // An entry starts with the ids of its ledger and of itself.
                        found.set(Math.toIntExact(body.getLong(body.readerIndex() + Long.BYTES)));
                    }
                });
        return read.apply(LAST_ENTRY)
                .thenCompose(done -> Async.forEach(
                        loop,
                        IntStream.range(0, found.length() - 1)
                                .filter(entry -> !elsewhere.get(entry))
                                .boxed()
                                .toList(),
                        PARALLELISM,
                        entry -> read.apply(entry)))
                .thenApply(done -> found);
    }

    /** Finds those of {@code ledgers} that {@code bookie} stores or may store. */
    Promise<List<LedgerId>> stored(BookieId bookie, List<LedgerId> ledgers) {
        List<LedgerId> stored = new ArrayList<>();
        return Async.forEach(
                        loop,
                        ledgers,
                        PARALLELISM,
                        ledger -> callAll(
                                List.of(bookie),
                                () -> new Request.ListEntries(Tag.V2, ledger.value(), 0, 0),
                                Response.ListEntries.class,
                                (same, response) -> {
                                    if (response.status() != Status.NO_SUCH_LEDGER) {
                                        stored.add(ledger);
                                    }
                                }))
                .thenApply(done -> stored);
    }

    /**
     * Fences a ledger, which must have metadata, on every bookie. A bookie that has deleted it rejects appends anyway.
     */
    Promise<Void> fence(LedgerId ledger) {
        return fence(ledger, List.copyOf(responsive), Deadline.after(loop.clock(), RETRY_TIMEOUT));
    }

    /** A bookie reads the ledger's metadata first, which can fail for a while. */
    private Promise<Void> fence(LedgerId ledger, List<BookieId> bookies, Deadline deadline) {
        Request fence = Request.Read.fencing(Tag.V2, ledger.value(), LAST_ENTRY, LedgerKeys.masterKey(Password.EMPTY));
        List<BookieId> failed = new ArrayList<>();
        return callAll(bookies, () -> fence, Response.Read.class, (bookie, response) -> {
                    if (response.status() == Status.IO_ERROR && !deadline.expired(loop.clock())) {
                        failed.add(bookie);
                    } else if (response.status() != Status.OK
                            && !response.status().isDefinitelyAbsent()) {
                        doubt(bookie, ledger, response.status());
                    }
                })
                .thenCompose(done -> failed.isEmpty()
                        ? loop.completed(null)
                        : Async.delay(loop, FENCE_BACKOFF).thenCompose(waited -> fence(ledger, failed, deadline)));
    }

    /** Reads an entry from the first bookie that returns a valid batch. Completes with null if no bookie does. */
    Promise<@Nullable Batch> read(LedgerId ledger, long entry, EntryHolders holders) {
        return read(ledger, entry, holders, batch -> {});
    }

    /** Reads an entry, and lends its batch to {@code content}. */
    Promise<@Nullable Batch> read(LedgerId ledger, long entry, EntryHolders holders, Consumer<RecordBatch> content) {
        AtomicReference<@Nullable Batch> found = new AtomicReference<>();
        List<Runnable> failures = new ArrayList<>();
        return Async.forEachWhile(
                        loop,
                        holders.of(entry),
                        1,
                        () -> found.get() == null,
                        holder -> callAll(
                                List.of(holder),
                                () -> Request.Read.plain(Tag.V2, ledger.value(), entry),
                                Response.Read.class,
                                (bookie, response) -> {
                                    ByteBuf body = response.body();
                                    Status status = response.status();
                                    if (status == Status.OK && body != null) {
                                        entryReturned = true;
                                        found.set(decode(ledger, entry, body, content));
                                    } else {
                                        failures.add(() -> doubt(bookie, ledger, status));
                                    }
                                }))
                .<@Nullable Batch>thenApply(done -> {
                    if (found.get() == null) {
                        failures.forEach(Runnable::run);
                    }
                    return found.get();
                });
    }

    /** Returns whether {@link #read} has received an entry since {@link #clearDoubts}, even one that is not a batch. */
    boolean entryReturned() {
        return entryReturned;
    }

    /** Copies an entry from a bookie that has it to {@code targets}, as far as they accept it. */
    Promise<Void> copy(LedgerId ledger, long entry, EntryHolders holders, List<BookieId> targets) {
        AtomicReference<byte @Nullable []> found = new AtomicReference<>();
        return Async.forEachWhile(
                        loop,
                        holders.of(entry),
                        1,
                        () -> found.get() == null,
                        holder -> callAll(
                                List.of(holder),
                                () -> Request.Read.plain(Tag.V2, ledger.value(), entry),
                                Response.Read.class,
                                (bookie, response) -> {
                                    ByteBuf body = response.body();
                                    if (response.status() == Status.OK
                                            && body != null
                                            && decode(ledger, entry, body, batch -> {}) != null) {
                                        found.set(ByteBufUtil.getBytes(body));
                                    }
                                }))
                .thenCompose(done -> {
                    byte[] body = found.get();
                    return body == null
                            ? loop.<Void>completed(null)
                            : callAll(
                                    targets,
                                    () -> new Request.Add(
                                            Tag.V2_HIGH,
                                            ledger.value(),
                                            entry,
                                            LedgerKeys.masterKey(Password.EMPTY),
                                            Unpooled.wrappedBuffer(body),
                                            true,
                                            false),
                                    Response.Add.class,
                                    (bookie, response) -> {
                                        if (response.status() != Status.OK) {
                                            LOG.warn(
                                                    "bookie {} responds with {} to a copy of entry {} of ledger {}",
                                                    bookie,
                                                    response.status(),
                                                    entry,
                                                    ledger);
                                        }
                                    });
                });
    }

    /** Tries each digest type, because the ledger's metadata may be lost. Borrows {@code body}. */
    private static @Nullable Batch decode(LedgerId ledger, long id, ByteBuf body, Consumer<RecordBatch> content) {
        for (DigestType type : DIGESTS) {
            try (LedgerEntry entry =
                            EntryDigest.of(type, Password.EMPTY).unpack(ledger.value(), id, body.retainedSlice());
                    RecordBatch batch = RecordBatch.parse(entry.payload().retainedSlice())) {
                content.accept(batch);
                return Batch.of(type, entry, batch);
            } catch (DigestMismatchException | StreamException.Corrupt mismatch) {
                LOG.debug("entry {} of ledger {} is not a batch with digest {}", id, ledger, type, mismatch);
            }
        }
        return null;
    }

    /** Sends a request to several bookies. {@code each} borrows the responses that arrive. */
    private <R extends Response> Promise<Void> callAll(
            Collection<BookieId> bookies, Supplier<Request> request, Class<R> type, BiConsumer<BookieId, R> each) {
        return Async.forEach(
                loop,
                bookies.stream().filter(responsive::contains).toList(),
                PARALLELISM,
                bookie -> Retry.<R>until(
                                loop,
                                Deadline.after(loop.clock(), RETRY_TIMEOUT),
                                BACKOFF,
                                failure -> failure instanceof UnreachableException && responsive.contains(bookie),
                                () -> client.bookies()
                                        .call(
                                                bookie,
                                                request.get(),
                                                type,
                                                client.config().readTimeout()))
                        .thenAccept(response -> {
                            try {
                                each.accept(bookie, response);
                            } finally {
                                response.release();
                            }
                        })
                        .recover(UnreachableException.class, unreachable -> {
                            LOG.debug("bookie {} does not respond", bookie, unreachable);
                            giveUp(bookie);
                            return null;
                        }));
    }

    /** Sends no more requests to a bookie, because each one could wait for its timeout. */
    private void giveUp(BookieId bookie) {
        responsive.remove(bookie);
        doubtAll(bookie, "does not respond");
    }

    private void doubt(BookieId bookie, LedgerId ledger, Status status) {
        if (status == Status.UNKNOWN_STATE) {
            suspects.add(bookie);
        } else {
            doubts.putIfAbsent(bookie, "bookie %s responds with %s for ledger %s".formatted(bookie, status, ledger));
        }
    }
}
