package io.daybook.bookie.server;

import io.daybook.bookie.UnverifiedRecords;
import io.daybook.bookie.ledger.HostedLedger;
import io.daybook.bookie.ledger.PollCallback;
import io.daybook.bookie.ledger.ReadCallback;
import io.daybook.ledger.protocol.AvailabilityOfEntries;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Handles all read requests: single entries, batches, long polls, the LAC (last add confirmed), and lists of entry ids.
 * Its methods run on the loop that owns the ledger.
 */
final class ReadHandler {
    // An upper bound for the bytes of a response besides its records or its list.
    private static final int RESPONSE_OVERHEAD_BYTES = 128;

    private final long responseBytesMax;

    ReadHandler(long responseBytesMax) {
        this.responseBytesMax = responseBytesMax;
    }

    // ---- one entry

    void read(RequestContext context, Request.Read read) {
        long ledgerId = read.ledgerId();
        if (read.fence()) {
            new FencingRead<ByteBuf>(
                            context,
                            (ledger, callback) -> ledger.read(read.entryId(), true, callback),
                            body -> new Response.Read(
                                    read.tag(),
                                    Status.OK,
                                    ledgerId,
                                    read.entryId(),
                                    body,
                                    // Like BookKeeper, send no LAC with a fencing read.
                                    Response.Read.ABSENT,
                                    Response.Read.ABSENT))
                    .begin(ledgerId, read.masterKey());
        } else if (!read.longPoll()) {
            context.ledgers().ledger(ledgerId).read(read.entryId(), false, new EntryCallback(context, read));
        } else if (read.piggyback() && read.entryId() != -1) {
            context.respondWithStatus(Status.BAD_REQUEST);
        } else {
            context.ledgers()
                    .poll(
                            ledgerId,
                            read.previousLac(),
                            read.timeoutMillis(),
                            context.session(),
                            new LongPollCallback(context, read));
        }
    }

    /** Responds to a read of one entry. */
    private record EntryCallback(RequestContext context, Request.Read read) implements ReadCallback<ByteBuf> {
        @Override
        public void found(HostedLedger ledger, ByteBuf body) {
            context.respond(new Response.Read(
                    read.tag(),
                    Status.OK,
                    read.ledgerId(),
                    read.entryId(),
                    body,
                    ledger.maxLac(),
                    Response.Read.ABSENT));
        }

        @Override
        public void failed(HostedLedger ledger, Status status) {
            context.respondWithStatus(status);
        }
    }

    /** Continues a long poll when the LAC has advanced or the poll has timed out. */
    private record LongPollCallback(RequestContext context, Request.Read read) implements PollCallback {
        @Override
        public boolean wanted() {
            return !context.session().closed();
        }

        @Override
        public void completed(HostedLedger ledger, long updateMillis) {
            if (!read.piggyback()) {
                ledger.read(read.entryId(), false, new EntryCallback(context, read));
            } else if (ledger.maxLac() > read.previousLac()
                    && !context.session().congested()) {
                ledger.read(read.previousLac() + 1, false, new PiggybackCallback(context, read, updateMillis));
            } else {
                respondWithoutEntry(ledger);
            }
        }

        @Override
        public void refused(Status status) {
            context.respondWithStatus(status);
        }

        /** Responds successfully with the current LAC, but without an entry. */
        private void respondWithoutEntry(HostedLedger ledger) {
            context.respond(new Response.Read(
                    read.tag(), Status.OK, read.ledgerId(), -1, null, ledger.maxLac(), Response.Read.ABSENT));
        }
    }

    /**
     * Responds to a long poll with the next entry, if this bookie has it. In a striped ledger, the entry may be stored
     * only on other bookies.
     */
    private record PiggybackCallback(RequestContext context, Request.Read read, long updateMillis)
            implements ReadCallback<ByteBuf> {
        @Override
        public void found(HostedLedger ledger, ByteBuf body) {
            context.respond(new Response.Read(
                    read.tag(),
                    Status.OK,
                    read.ledgerId(),
                    read.previousLac() + 1,
                    body,
                    ledger.maxLac(),
                    updateMillis == PollCallback.NO_UPDATE ? Response.Read.ABSENT : updateMillis));
        }

        @Override
        public void failed(HostedLedger ledger, Status status) {
            if (status == Status.NO_SUCH_ENTRY || status == Status.UNKNOWN_STATE) {
                new LongPollCallback(context, read).respondWithoutEntry(ledger);
            } else {
                context.respondWithStatus(status);
            }
        }
    }

    // ---- several entries

    void batch(RequestContext context, Request.BatchRead batch) {
        Function<List<ByteBuf>, Response> response = entries -> new Response.BatchRead(
                batch.tag(), Status.OK, batch.ledgerId(), batch.firstEntry(), batch.requestId(), entries);
        if (batch.fence()) {
            new FencingRead<List<ByteBuf>>(
                            context, (ledger, callback) -> readEntries(ledger, batch, callback), response)
                    .begin(batch.ledgerId(), batch.masterKey());
        } else {
            readEntries(
                    context.ledgers().ledger(batch.ledgerId()),
                    batch,
                    responding(context, (ledger, entries) -> response.apply(entries)));
        }
    }

    /**
     * Reads the entries of a batch. If the first entry id is -1, the batch has the ledger's last entry, followed by the
     * entries from 0 on.
     */
    private void readEntries(HostedLedger ledger, Request.BatchRead batch, ReadCallback<List<ByteBuf>> callback) {
        int count = batch.countMax() <= 0 ? Integer.MAX_VALUE : batch.countMax();
        BatchSize size = new BatchSize(Math.min(responseBytesMax, batch.bytesMax()));
        if (batch.firstEntry() >= 0) {
            ledger.readBatch(batch.firstEntry(), count, size.left(), new TrimmingCallback(size, List.of(), callback));
            return;
        }
        ledger.read(batch.firstEntry(), false, new ReadCallback<>() {
            @Override
            public void found(HostedLedger hosted, ByteBuf last) {
                if (count == 1 || !size.fits(last) || size.left() <= 0) {
                    callback.found(hosted, List.of(last));
                    return;
                }
                hosted.readBatch(0, count - 1, size.left(), new TrimmingCallback(size, List.of(last), callback));
            }

            @Override
            public void failed(HostedLedger hosted, Status status) {
                callback.failed(hosted, status);
            }
        });
    }

    void strided(RequestContext context, Request.StridedRead strided) {
        long limit = responseBytesMax - RESPONSE_OVERHEAD_BYTES;
        long bytes = Math.min(limit, strided.bytesMax());
        if (!strided.unverified() || strided.stride() != 1) {
            readVerified(context, strided, bytes);
            return;
        }
        var query = new UnverifiedRecords.Query(
                strided.ledgerId(),
                strided.firstEntry(),
                strided.countMax(),
                bytes,
                limit,
                context.session().sendsFiles());
        context.ledgers().ledger(strided.ledgerId()).readUnverified(query, records -> {
            if (records == null) {
                readVerified(context, strided, bytes);
            } else {
                context.respond(new Response.StridedRead(
                        strided.tag(),
                        Status.OK,
                        strided.ledgerId(),
                        strided.firstEntry(),
                        records.count(),
                        records.bytes(),
                        records.layout(),
                        records.file()));
            }
        });
    }

    private static void readVerified(RequestContext context, Request.StridedRead strided, long bytes) {
        context.ledgers()
                .ledger(strided.ledgerId())
                .readRecords(
                        strided.firstEntry(),
                        strided.stride(),
                        strided.countMax(),
                        bytes,
                        responding(
                                context,
                                (ledger, records) -> new Response.StridedRead(
                                        strided.tag(),
                                        Status.OK,
                                        strided.ledgerId(),
                                        strided.firstEntry(),
                                        records.count(),
                                        records.bytes())));
    }

    /** Returns a callback that responds with the mapped result, or with only a status after a failure. */
    private static <T> ReadCallback<T> responding(
            RequestContext context, BiFunction<HostedLedger, T, Response> response) {
        return new ReadCallback<>() {
            @Override
            public void found(HostedLedger ledger, T found) {
                context.respond(response.apply(ledger, found));
            }

            @Override
            public void failed(HostedLedger ledger, Status status) {
                context.respondWithStatus(status);
            }
        };
    }

    /** Trims a batch to the size limit of the response. The first entry is always included. */
    private record TrimmingCallback(BatchSize size, List<ByteBuf> prefix, ReadCallback<List<ByteBuf>> callback)
            implements ReadCallback<List<ByteBuf>> {
        @Override
        public void found(HostedLedger ledger, List<ByteBuf> entries) {
            List<ByteBuf> kept = new ArrayList<>(prefix);
            boolean full = false;
            for (ByteBuf entry : entries) {
                full |= !size.fits(entry) && !kept.isEmpty();
                if (full) {
                    entry.release();
                } else {
                    kept.add(entry);
                }
            }
            callback.found(ledger, kept);
        }

        @Override
        public void failed(HostedLedger ledger, Status status) {
            if (prefix.isEmpty()) {
                callback.failed(ledger, status);
            } else {
                callback.found(ledger, prefix);
            }
        }
    }

    /** Computes the size of a batch response as BookKeeper does: 36 bytes, plus each entry with 4 bytes of overhead. */
    private static final class BatchSize {
        private static final int HEADER_BYTES = 36;
        private static final int ENTRY_BYTES = 4;

        private final long max;
        private long bytes = HEADER_BYTES;

        BatchSize(long max) {
            this.max = max;
        }

        /** Adds {@code entry} to the size, and returns whether the response is still within its limit. */
        boolean fits(ByteBuf entry) {
            bytes += ENTRY_BYTES + entry.readableBytes();
            return bytes <= max;
        }

        /** Returns the number of bytes that remain, or 0 if the limit is exceeded. */
        long left() {
            return Math.max(0, max - bytes);
        }
    }

    // ---- last add confirmed

    void readLac(RequestContext context, Request.ReadLac read) {
        context.ledgers().ledger(read.ledgerId()).read(-1, false, new ReadCallback<>() {
            @Override
            public void found(HostedLedger ledger, ByteBuf body) {
                boolean wanted = read.firstWantedEntry() <= 0
                        || body.getLong(body.readerIndex() + Long.BYTES) >= read.firstWantedEntry();
                if (!wanted) {
                    body.release();
                }
                context.respond(new Response.ReadLac(
                        read.tag(),
                        Status.OK,
                        read.ledgerId(),
                        lacPacket(ledger),
                        wanted ? body : null,
                        read.firstWantedEntry() < 0 ? null : ledger.rejectsWriter()));
            }

            @Override
            public void failed(HostedLedger ledger, Status status) {
                ByteBuf lacPacket = lacPacket(ledger);
                if (lacPacket != null && status != Status.IO_ERROR) {
                    context.respond(new Response.ReadLac(read.tag(), Status.OK, read.ledgerId(), lacPacket, null));
                } else {
                    context.respondWithStatus(status == Status.NO_SUCH_LEDGER ? Status.NO_SUCH_ENTRY : status);
                }
            }
        });
    }

    private static @Nullable ByteBuf lacPacket(HostedLedger ledger) {
        byte[] lacPacket = ledger.lacPacket();
        return lacPacket == null ? null : Unpooled.wrappedBuffer(lacPacket);
    }

    // ---- lists of entry ids

    void list(RequestContext context, Request.ListEntries list) {
        HostedLedger hostedLedger = context.ledgers().ledger(list.ledgerId());
        hostedLedger.list(list.firstEntry(), list.lastEntry(), new ReadCallback<>() {
            @Override
            public void found(HostedLedger ledger, long[] ids) {
                // For a whole ledger, prefer ungrouped runs of ids, which BookKeeper's auditor handles best.
                byte[] runs = encoded(ids, !list.whole());
                byte[] payload = fits(runs) ? runs : encoded(ids, true);
                if (fits(payload)) {
                    context.respond(new Response.ListEntries(list.tag(), Status.OK, list.ledgerId(), payload));
                } else {
                    failed(ledger, Status.UNKNOWN_STATE);
                }
            }

            @Override
            public void failed(HostedLedger ledger, Status status) {
                context.respondWithStatus(status);
            }
        });
    }

    private boolean fits(byte[] list) {
        return list.length <= responseBytesMax - RESPONSE_OVERHEAD_BYTES;
    }

    private static byte[] encoded(long[] ids, boolean grouping) {
        var encoder = new AvailabilityOfEntries.Encoder(grouping);
        for (long id : ids) {
            encoder.add(id);
        }
        return encoder.encode();
    }
}
