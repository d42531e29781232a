package io.daybook.bookie.server;

import io.daybook.bookie.ledger.AddGroup;
import io.daybook.bookie.ledger.FrameAppend;
import io.daybook.ledger.digest.EntryHeader;
import io.daybook.ledger.protocol.AddOutcomes;
import io.daybook.ledger.protocol.EntryGroup;
import io.daybook.ledger.protocol.Request;
import io.daybook.ledger.protocol.Response;
import io.daybook.ledger.protocol.Status;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A request that adds entries of many ledgers: gives the entries of each ledger to the ledger's loop, and answers when their outcomes are known. What is
 * known at the end of a pass is answered then, so that an entry that has to wait holds back none of the others. Belongs to the connection's loop.
 */
final class GroupRequest {
    private final Session session;
    private final Request.GroupAdd request;
    private final RequestDispatcher dispatcher;
    private final long begunNanos;
    private int charge; // for the entries that are not answered
    private int unanswered; // entries
    private int open; // entries without an outcome
    private @Nullable Status @Nullable [] known; // outcomes that are not answered; null if there are none
    private boolean answerScheduled;

    GroupRequest(Session session, Request.GroupAdd request, int charge, RequestDispatcher dispatcher) {
        this.session = session;
        this.request = request;
        this.charge = charge;
        this.dispatcher = dispatcher;
        this.begunNanos = session.home().now();
        this.open = request.count();
        this.unanswered = open;
    }

    /** Takes the request's entries over. Entries of one ledger that follow each other go together. */
    void begin() {
        ByteBuf entries = request.entries();
        if (!EntryGroup.wellFormed(entries, request.count(), EntryHeader.IDS_SIZE)) {
            complete(StatusResponses.refusal(request, Status.BAD_REQUEST), charge);
            return;
        }
        FrameAppend shared = session.home().ledgers().share(entries);
        Runs run = new Runs(entries);
        while (run.next()) {
            add(run.ledgerId, run.first, run.count, entries, shared);
        }
        shared.append();
        entries.release();
    }

    /** Adds {@code count} entries from {@code first} on, which are the borrowed {@code entries}, to their ledger. */
    private void add(long ledgerId, int first, int count, ByteBuf entries, FrameAppend shared) {
        if (ledgerId < 0) {
            ended(first, count, Status.BAD_REQUEST);
            return;
        }
        if (!session.mayAppend(request, ledgerId)) {
            ended(first, count, Status.UNAUTHORIZED);
            return;
        }
        ServerLoop home = session.home();
        ServerLoop owner = dispatcher.ownerOf(ledgerId);
        if (owner == home) {
            Part part = new Part(owner, first, count, entries, shared);
            owner.ledgers().add(ledgerId, part);
            part.retainEntries();
            return;
        }
        Part part = new Part(owner, first, count, entries.retainedSlice(), null);
        home.queueTo(owner).add(new CrossLoopQueue.Task() {
            @Override
            public void run() {
                owner.ledgers().add(ledgerId, part);
            }

            @Override
            public void discard() {
                part.drop();
            }
        });
    }

    /** The outcome of {@code number} entries is known. */
    private void ended(int first, int number, Status status) {
        open -= number;
        if (number == request.count()) {
            complete(answer(AddOutcomes.all(status, number)), charge);
            return;
        }
        @Nullable Status[] each = known;
        if (each == null) {
            each = new @Nullable Status[request.count()];
            known = each;
        }
        Arrays.fill(each, first, first + number, status);
        if (open == 0) {
            answerKnown();
        } else if (!answerScheduled) {
            answerScheduled = true;
            session.home().loop().afterPass(() -> {
                answerScheduled = false;
                answerKnown();
            });
        }
    }

    private void answerKnown() {
        @Nullable Status[] each = known;
        if (each == null) {
            return; // answered when the last one became known
        }
        known = null;
        int given = (int) ((long) charge * (unanswered - open) / unanswered); // all of it when none is open
        charge -= given;
        unanswered = open;
        complete(answer(AddOutcomes.of(each)), given);
    }

    private void complete(Response response, int given) {
        ServerLoop home = session.home();
        home.metrics().answered(request, response, home.now() - begunNanos);
        session.complete(request, response, given);
    }

    private Response answer(AddOutcomes outcomes) {
        return new Response.GroupAdd(request.tag(), Status.OK, outcomes);
    }

    /** A walk over a well-formed group that narrows its buffer to one run after the other: entries of one ledger that follow each other. */
    private static final class Runs {
        private final ByteBuf entries;
        private final int end;
        private int to; // in the buffer
        private long ledgerId;
        private int first; // entry of the request
        private int count;

        Runs(ByteBuf entries) {
            this.entries = entries;
            this.to = entries.readerIndex();
            this.end = entries.writerIndex();
        }

        boolean next() {
            int from = to;
            first += count;
            for (count = 0; to < end; count++) {
                long id = entries.getLong(to + EntryGroup.LENGTH_SIZE);
                if (count > 0 && id != ledgerId) {
                    break;
                }
                ledgerId = id;
                to += EntryGroup.LENGTH_SIZE + entries.getInt(to);
            }
            entries.setIndex(from, to);
            return count > 0;
        }
    }

    /** The entries of one ledger; belongs to the ledger's loop. */
    private final class Part extends AddGroup {
        private final ServerLoop owner;
        private final int first; // entry of the request

        Part(ServerLoop owner, int first, int count, ByteBuf entries, @Nullable FrameAppend shared) {
            super(entries, count, shared, request.masterKey(), request.tag().highPriority());
            this.owner = owner;
            this.first = first;
        }

        @Override
        protected Object connection() {
            return session.token;
        }

        @Override
        protected void onMetadataLookup() {
            if (count() < request.count()) {
                copyEntries(dispatcher.allocator()); // else they would keep those of all ledgers in memory
            }
        }

        @Override
        protected void onResult(int from, int number, Status status) {
            if (owner == session.home()) {
                ended(first + from, number, status);
                return;
            }
            owner.queueTo(session.home()).add(new CrossLoopQueue.Task() {
                @Override
                public void run() {
                    ended(first + from, number, status);
                }

                @Override
                public void discard() {} // the connection ended with its loop
            });
        }
    }
}
