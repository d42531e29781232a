package io.daybook.ledger.read;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.ledger.BookieId;
import io.daybook.ledger.LedgerException;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import io.daybook.ledger.Replication;
import io.daybook.ledger.digest.DigestMismatchException;
import io.daybook.ledger.digest.EntryDigest;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.daybook.ledger.protocol.Tag;
import io.daybook.ledger.session.ClientLoop;
import io.daybook.ledger.session.ReadMetrics;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One query for a ledger's LAC (last add confirmed), sent to all bookies of the last fragment (R63). It completes when
 * the responding bookies intersect every ack quorum or, if the caller knows a LAC, at the first higher response.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class LacQuery {
    private static final Logger LOG = LoggerFactory.getLogger(LacQuery.class);

    /** The value of {@code knownLac} that makes the query wait until the responses intersect every ack quorum. */
    static final long FULL_COVERAGE = Long.MAX_VALUE;

    private final LedgerId ledger;
    private final Replication replication;
    private final long knownLac;
    private final EntryDigest digest;
    private final ReadMetrics metrics;
    private final Promise<Long> result;

    /** Why bookies gave no valid response. */
    private final List<String> problems = new ArrayList<>();

    /** A bit mask of the slots that gave a valid response. */
    private long covered;

    private final AwaitedBookies awaited;

    private long highestLac = -1;
    private LedgerException.@Nullable Unauthorized denial;

    private LacQuery(
            LedgerId ledger, LedgerMetadata metadata, long knownLac, EntryDigest digest, ClientLoop clientLoop) {
        this.ledger = ledger;
        this.replication = metadata.replication();
        this.knownLac = knownLac;
        this.digest = digest;
        this.metrics = clientLoop.readMetrics();
        this.result = clientLoop.loop().promise();
        this.awaited = new AwaitedBookies(metadata.lastFragment().bookies(), clientLoop, result);
    }

    /**
     * Reads the highest LAC that the bookies of the last fragment know, which is -1 if there is none. Fails with
     * {@code ReadFailed} if too few bookies respond.
     *
     * @param knownLac {@link #FULL_COVERAGE}, or the LAC that the caller already knows. In the second case, the first
     *     response with a higher LAC completes the query. If no response is higher, the query waits until all bookies
     *     have responded, have failed or appear to hang, and needs one valid response.
     */
    static Promise<Long> start(
            LedgerId ledger,
            LedgerMetadata metadata,
            long knownLac,
            EntryDigest digest,
            ClientLoop clientLoop,
            Loop loop) {
        LacQuery query = new LacQuery(ledger, metadata, knownLac, digest, clientLoop);
        Request request = new Request.ReadLac(new Tag(Tag.V3, 0, 0), ledger.value());
        List<BookieId> bookies = metadata.lastFragment().bookies();
        for (int i = 0; i < bookies.size(); i++) {
            int slot = i;
            Futures.whenDone(
                    clientLoop
                            .bookies()
                            .call(
                                    bookies.get(slot),
                                    request,
                                    Response.ReadLac.class,
                                    clientLoop.config().readTimeout()),
                    loop,
                    (response, failure) -> query.onResponse(slot, bookies.get(slot), response, failure));
        }
        return query.result;
    }

    private void onResponse(
            int slot, BookieId bookie, Response.@Nullable ReadLac response, @Nullable Throwable failure) {
        awaited.remove(bookie);
        if (response == null) {
            LOG.debug("ledger={} bookie={} did not return its LAC: {}", ledger, bookie, String.valueOf(failure));
            problems.add(
                    failure == null ? "bookie " + bookie + " did not respond" : String.valueOf(failure.getMessage()));
        } else if (response.status() == Status.OK || response.status().isDefinitelyAbsent()) {
            if (verifyAndMerge(bookie, response)) {
                covered |= 1L << slot;
            } else {
                problems.add("bookie %s returned corrupt data".formatted(bookie));
            }
        } else if (response.status() == Status.UNAUTHORIZED) {
            denial = ReplicaReader.denial(bookie, ledger);
            problems.add(denial.getMessage());
            response.release();
        } else {
            problems.add("bookie %s responded with %s".formatted(bookie, response.status()));
            response.release();
        }
        boolean last = awaited.isEmpty();
        boolean enough = knownLac == FULL_COVERAGE ? replication.covers(covered) : highestLac > knownLac;
        if (enough) {
            // Later responses complete the promise again, which has no effect.
            result.complete(highestLac);
        } else if (knownLac != FULL_COVERAGE && covered != 0) {
            awaited.whenAllSilent(() -> result.complete(highestLac));
        } else if (last) {
            result.completeExceptionally(new LedgerException.ReadFailed(
                    "the last confirmed entry of ledger %s is unknown: too few of its bookies responded: %s"
                            .formatted(ledger, String.join("; ", problems)),
                    denial));
        }
    }

    /**
     * Verifies the explicit LAC and the last entry of a response, and uses the valid ones. Returns false if either is
     * corrupt.
     */
    private boolean verifyAndMerge(BookieId bookie, Response.ReadLac response) {
        boolean valid = true;
        ByteBuf packet = response.lacBody();
        ByteBuf entry = response.lastEntryBody();
        if (packet != null) {
            try {
                highestLac = Math.max(highestLac, digest.unpackLac(ledger.value(), packet));
            } catch (DigestMismatchException damaged) {
                LOG.warn("ledger={} bookie={} {}", ledger, bookie, damaged.getMessage());
                metrics.onDamaged();
                valid = false;
            }
        }
        if (entry != null) {
            try (var newest = digest.unpack(ledger.value(), -1, entry)) {
                highestLac = Math.max(highestLac, newest.lastAddConfirmed());
            } catch (DigestMismatchException damaged) {
                LOG.warn("ledger={} bookie={} {}", ledger, bookie, damaged.getMessage());
                metrics.onDamaged();
                valid = false;
            }
        }
        return valid;
    }
}
