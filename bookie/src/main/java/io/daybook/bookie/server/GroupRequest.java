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
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Processes a group add, which is one request with entries of many ledgers. It passes each ledger's entries to the loop
 * that owns the ledger, and collects the outcomes.
 *
 * <p>A request can get several partial responses. The outcomes that are known at the end of a loop pass are sent then,
 * so that an entry that has to wait does not delay the others.
 *
 * <p>Confined to the connection's loop.
 */
final class GroupRequest {
    private final Session session;
    private final Request.GroupAdd request;
    private final RequestDispatcher dispatcher;
    private final long startNanos;
    // The bytes that are still charged to the session, for the entries that have not been responded to.
    private int charge;
    // The number of entries that have not been responded to.
    private int unanswered;
    // The number of entries whose outcome is not known yet.
    private int incomplete;
    // The outcomes that are known but not sent yet, by entry index; null if there are none.
    private @Nullable Status @Nullable [] unsent;
    private boolean responseScheduled;

    GroupRequest(Session session, Request.GroupAdd request, int charge, RequestDispatcher dispatcher) {
        this.session = session;
        this.request = request;
        this.charge = charge;
        this.dispatcher = dispatcher;
        this.startNanos = session.serverLoop().now();
        this.incomplete = request.count();
        this.unanswered = incomplete;
    }

    /**
     * Starts the adds, and takes ownership of the request's buffer. Adjacent entries of one ledger are added together.
     */
    void begin() {
        ByteBuf entries = request.entries();
        if (!EntryGroup.wellFormed(entries, request.count(), EntryHeader.IDS_SIZE)) {
            complete(StatusResponses.forRequest(request, Status.BAD_REQUEST), charge);
            return;
        }
        if (dispatcher.loopCount() == 1) {
            addInPlace(entries);
        } else {
            distribute(entries);
        }
        entries.release();
    }

    /** Adds all entries on the connection's loop, which owns every ledger. Borrows {@code entries}. */
    private void addInPlace(ByteBuf entries) {
        ServerLoop owner = session.serverLoop();
        FrameAppend shared = owner.ledgers().share(entries);
        for (Runs run = new Runs(entries); run.next(); ) {
            if (admit(run)) {
                new Part(owner, run.first, run.count, entries, shared).start(run.ledgerId);
            }
        }
        shared.append();
    }

    /** Passes each loop the entries of its ledgers, in one task. Borrows {@code entries}. */
    private void distribute(ByteBuf entries) {
        int start = entries.readerIndex();
        int end = entries.writerIndex();
        @Nullable Share[] shares = new @Nullable Share[dispatcher.loopCount()];
        for (Runs run = new Runs(entries); run.next(); ) {
            if (admit(run)) {
                ServerLoop owner = dispatcher.ownerOf(run.ledgerId);
                Share share = shares[owner.number()];
                if (share == null) {
                    share = new Share(owner);
                    shares[owner.number()] = share;
                }
                share.add(run, entries.readerIndex(), entries.readableBytes());
            }
        }
        entries.setIndex(start, end);
        for (Share share : shares) {
            if (share != null) {
                share.send(entries);
            }
        }
    }

    /** Returns whether the client may add the entries of a run. If not, records their outcome. */
    private boolean admit(Runs run) {
        if (run.ledgerId >= 0 && session.mayAppend(request, run.ledgerId)) {
            return true;
        }
        onOutcome(run.first, run.count, run.ledgerId < 0 ? Status.BAD_REQUEST : Status.UNAUTHORIZED);
        return false;
    }

    /** Records the outcome of {@code number} entries, starting at the index {@code first}. */
    private void onOutcome(int first, int number, Status status) {
        incomplete -= number;
        if (number == request.count()) {
            complete(toResponse(AddOutcomes.all(status, number)), charge);
            return;
        }
        @Nullable Status[] outcomes = unsent;
        if (outcomes == null) {
            outcomes = new @Nullable Status[request.count()];
            unsent = outcomes;
        }
        Arrays.fill(outcomes, first, first + number, status);
        if (incomplete == 0) {
            sendOutcomes();
        } else if (!responseScheduled) {
            responseScheduled = true;
            session.serverLoop().loop().afterPass(() -> {
                responseScheduled = false;
                sendOutcomes();
            });
        }
    }

    private void sendOutcomes() {
        @Nullable Status[] outcomes = unsent;
        if (outcomes == null) {
            // Everything was already sent when the last outcome arrived.
            return;
        }
        unsent = null;
        // Release a proportional share of the charge. The last response releases all that remains.
        int released = (int) ((long) charge * (unanswered - incomplete) / unanswered);
        charge -= released;
        unanswered = incomplete;
        complete(toResponse(AddOutcomes.of(outcomes)), released);
    }

    private void complete(Response response, int released) {
        ServerLoop connectionLoop = session.serverLoop();
        connectionLoop.metrics().onResponse(request, response, connectionLoop.now() - startNanos);
        session.complete(request, response, released);
    }

    private Response toResponse(AddOutcomes outcomes) {
        return new Response.GroupAdd(request.tag(), Status.OK, outcomes);
    }

    /**
     * Iterates over the runs of a well-formed group. A run is a sequence of adjacent entries of one ledger. Each step
     * narrows the buffer's reader and writer index to the current run.
     */
    private static final class Runs {
        private final ByteBuf entries;
        private final int end;
        // The end of the current run in the buffer.
        private int to;
        private long ledgerId;
        // The index of the run's first entry in the request.
        private int first;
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

    /**
     * The runs of the request whose ledgers belong to one loop. The connection's loop collects them, and then hands
     * this object over to that loop.
     */
    private final class Share implements CrossLoopQueue.Task {
        private final ServerLoop owner;
        private final List<Span> spans = new ArrayList<>();
        private int bytes;
        // The runs, one after another. Empty until they are sent.
        private ByteBuf entries = Unpooled.EMPTY_BUFFER;

        Share(ServerLoop owner) {
            this.owner = owner;
        }

        void add(Runs run, int offset, int size) {
            spans.add(new Span(run.first, run.count, offset, size));
            bytes += size;
        }

        /** Starts the adds on the owner's loop. Borrows {@code frame}, which holds all entries of the request. */
        void send(ByteBuf frame) {
            int start = spans.get(0).offset();
            Span last = spans.getLast();
            if (last.offset() + last.size() - start == bytes) {
                entries = frame.retainedSlice(start, bytes);
            } else {
                // Only adjacent runs share a journal append, and an append per run costs more than this copy.
                entries = dispatcher.allocator().directBuffer(bytes);
                spans.forEach(span -> entries.writeBytes(frame, span.offset(), span.size()));
            }
            if (owner == session.serverLoop()) {
                run();
            } else {
                session.serverLoop().queueTo(owner).add(this);
            }
        }

        @Override
        public void run() {
            FrameAppend shared = owner.ledgers().share(entries);
            int offset = 0;
            for (Span span : spans) {
                entries.setIndex(offset, offset + span.size());
                offset += span.size();
                new Part(owner, span.first(), span.count(), entries, shared).start(EntryGroup.firstLedger(entries));
            }
            shared.append();
            entries.release();
        }

        @Override
        public void discard() {
            entries.release();
        }
    }

    /** The position of a run in the request: its first entry and number of entries, and its offset and size in bytes. */
    private record Span(int first, int count, int offset, int size) {}

    /** One run of entries. Confined to the loop of its ledger. */
    private final class Part extends AddGroup {
        private final ServerLoop owner;
        // The index of the run's first entry in the request.
        private final int first;

        Part(ServerLoop owner, int first, int count, ByteBuf entries, FrameAppend shared) {
            super(entries, count, shared, request.masterKey(), request.tag().highPriority());
            this.owner = owner;
            this.first = first;
        }

        void start(long ledgerId) {
            owner.ledgers().add(ledgerId, this);
            retainEntries();
        }

        @Override
        protected Object connection() {
            return session.token;
        }

        @Override
        protected long creationToken(long ledgerId) {
            return request.creationTokens().getOrDefault(ledgerId, 0L);
        }

        @Override
        protected void onMetadataLookup() {
            if (count() < request.count()) {
                // Copy the waiting entries. A slice would keep the whole request in memory.
                copyEntries(dispatcher.allocator());
            }
        }

        @Override
        protected void onResult(int from, int number, Status status) {
            if (owner == session.serverLoop()) {
                onOutcome(first + from, number, status);
                return;
            }
            owner.queueTo(session.serverLoop()).add(new CrossLoopQueue.Task() {
                @Override
                public void run() {
                    onOutcome(first + from, number, status);
                }

                @Override
                // Nothing to release: the connection has closed with its loop.
                public void discard() {}
            });
        }
    }
}
