package io.daybook.sim.stream;

import io.daybook.base.exec.Futures;
import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.owned.Takeover;
import io.daybook.proxy.service.LeaderOperations;
import io.daybook.proxy.service.LeaderOperations.Candidacy;
import io.daybook.proxy.service.LeaderOperations.Elected;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.service.TailInfo;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.LeaderSession;
import io.daybook.stream.LogStream;
import io.daybook.stream.PositionToken;
import io.daybook.stream.ReaderOptions;
import io.daybook.stream.Records;
import io.daybook.stream.StartPosition;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamId;
import io.daybook.stream.StreamInfo;
import io.daybook.stream.StreamReader;
import io.daybook.stream.StreamWriter;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterCommand;
import io.daybook.stream.WriterOptions;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/** A stream of a {@link SimProxyClient}. Each of its writers takes the stream over or leads it. */
record SimProxyStream(SimProxyClient client, String name, StreamId id) implements LogStream {
    private static final Duration WAIT = Duration.ofSeconds(10);
    private static final Duration RENEWAL_INTERVAL = Duration.ofSeconds(1);

    StreamRef ref() {
        return StreamRef.of(name, id);
    }

    @Override
    public CompletableFuture<StreamInfo> describe() {
        return client.call((service, caller) -> service.streams().describe(caller, ref()));
    }

    @Override
    public CompletableFuture<Long> tail() {
        return describe().thenApply(StreamInfo::tail);
    }

    @Override
    public CompletableFuture<Long> exactTail() {
        return client.call((service, caller) -> service.reads().exactTail(caller, ref()))
                .thenApply(TailInfo::tail);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options) {
        return takeOver(0);
    }

    @Override
    public CompletableFuture<StreamWriter> openWriter(WriterOptions options, WriterClaim claim) {
        return claim.kind() == WriterClaim.Kind.RESUME
                ? tail().thenApply(tail -> new SimProxyWriter(this, new Takeover(claim.epoch(), tail)))
                : openWriter(options);
    }

    private CompletableFuture<StreamWriter> takeOver(long epoch) {
        return client.call((service, caller) -> service.writes().takeOver(caller, ref(), epoch))
                .<StreamWriter>thenApply(takeover -> new SimProxyWriter(this, takeover))
                .exceptionallyCompose(
                        Futures.on(StreamException.ConditionFailed.class, changed -> takeOver(changed.actual())));
    }

    @Override
    public CompletableFuture<LeaderSession> campaign(LeaderOptions options) {
        CompletableFuture<LeaderSession> result = new CompletableFuture<>();
        campaign(options, 0, result);
        return result;
    }

    private void campaign(LeaderOptions options, long epoch, CompletableFuture<LeaderSession> result) {
        if (result.isDone()) {
            return;
        }
        Candidacy candidacy = new Candidacy(
                options, WAIT, options.term().isPresent() ? OptionalLong.of(epoch) : OptionalLong.empty());
        client.callOnce((service, caller) ->
                        service.leaders().lead(caller, ref(), candidacy).thenApply(Elected::leader))
                .whenComplete((leader, failure) -> {
                    if (failure == null) {
                        LeaderSession session = session(leader);
                        if (!result.complete(session)) {
                            session.close();
                        }
                    } else if (failure instanceof StreamException.ConditionFailed changed) {
                        campaign(options, changed.actual(), result);
                    } else if (SimProxyClient.isRetriable(failure)) {
                        client.post(RENEWAL_INTERVAL, () -> campaign(options, epoch, result));
                    } else {
                        result.completeExceptionally(failure);
                    }
                });
    }

    private LeaderSession session(Takeover leader) {
        CompletableFuture<StreamException> replaced = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        renewLater(leader.epoch(), replaced, released);
        WriterCommand resign = WriterCommand.of(WriterCommand.Kind.RESIGN, LeaderOperations.guard(leader.epoch()));
        return new LeaderSession(
                new SimProxyWriter(this, leader),
                replaced,
                () -> released.complete(true),
                () -> client.call((service, caller) -> service.writes().execute(caller, ref(), resign)));
    }

    private void renewLater(long epoch, CompletableFuture<StreamException> replaced, CompletableFuture<?> released) {
        client.post(RENEWAL_INTERVAL, () -> {
            if (!released.isDone()) {
                renewLater(epoch, replaced, released);
                client.callOnce((service, caller) -> service.leaders().renew(caller, ref(), epoch))
                        .whenComplete((renewed, failure) -> {
                            if (failure instanceof StreamException.FenceRejected rejected) {
                                replaced.complete(SimProxyWriter.replacement(rejected));
                            }
                        });
            }
        });
    }

    @Override
    public CompletableFuture<StreamReader> openReader(StartPosition start) {
        return CompletableFuture.completedFuture(new Reader(this, start.value()));
    }

    /** Reads from an offset with one request for each page. */
    private static final class Reader implements StreamReader {
        private final SimProxyStream stream;
        private long offset;
        private boolean closed;

        Reader(SimProxyStream stream, long offset) {
            this.stream = stream;
            this.offset = offset;
        }

        @Override
        public CompletableFuture<Records> next(int maxRecords, long maxBytes, Duration maxWait) {
            if (closed) {
                return CompletableFuture.failedFuture(new StreamException.Closed(Outcome.NOT_APPLIED, "closed"));
            }
            PageQuery query = new PageQuery(StartPosition.offset(offset), ReaderOptions.DEFAULT, maxRecords, WAIT, 0);
            return stream.client()
                    .call((service, caller) -> {
                        ResponseMemory memory =
                                new ResponseMemory(service.memory().responses().newReservation(), record -> 0);
                        return service.reads()
                                .read(caller, stream.ref(), query, memory)
                                .whenComplete(
                                        (page, failure) -> memory.reservation().close());
                    })
                    .thenApply(page -> {
                        offset = page.next();
                        return page.records();
                    });
        }

        @Override
        public StreamId stream() {
            return stream.id();
        }

        @Override
        public long offset() {
            return offset;
        }

        @Override
        public PositionToken position() {
            return new PositionToken(stream.id(), offset, 0, 0);
        }

        @Override
        public void close() {
            closed = true;
        }
    }
}
