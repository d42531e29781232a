package io.daybook.proxy.grpc;

import io.daybook.proxy.memory.ResponseMemory;
import io.daybook.proxy.proto.AppendRequest;
import io.daybook.proxy.proto.AppendResponse;
import io.daybook.proxy.proto.CommandRequest;
import io.daybook.proxy.proto.DataGrpc;
import io.daybook.proxy.proto.LastSequenceRequest;
import io.daybook.proxy.proto.LastSequenceResponse;
import io.daybook.proxy.proto.LeadRequest;
import io.daybook.proxy.proto.LeadResponse;
import io.daybook.proxy.proto.ReadRequest;
import io.daybook.proxy.proto.ReadResponse;
import io.daybook.proxy.proto.RenewRequest;
import io.daybook.proxy.proto.RenewResponse;
import io.daybook.proxy.proto.ResolveRequest;
import io.daybook.proxy.proto.ResolveResponse;
import io.daybook.proxy.proto.StreamRequest;
import io.daybook.proxy.proto.TailRequest;
import io.daybook.proxy.proto.TailResponse;
import io.daybook.proxy.proto.TakeOverRequest;
import io.daybook.proxy.proto.TakeOverResponse;
import io.daybook.proxy.proto.TxidsResponse;
import io.daybook.proxy.service.Action;
import io.daybook.proxy.service.LeaderOperations.Candidacy;
import io.daybook.proxy.service.PageQuery;
import io.daybook.proxy.service.ServiceLimits;
import io.daybook.proxy.service.StreamRef;
import io.daybook.proxy.transport.Responses;
import io.daybook.proxy.wire.Messages;
import io.daybook.stream.PositionToken;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.grpc.stub.StreamObserver;

/** Implements the gRPC service {@code Data} by delegating to the proxy's protocol-independent operations. */
final class DataService extends DataGrpc.DataImplBase {

    @Override
    public void append(AppendRequest request, StreamObserver<AppendResponse> client) {
        CallResults.unary(
                client,
                (service, caller) -> {
                    // Authorize first, so that the records of an unauthorized caller are never decompressed.
                    caller.authorize(Action.APPEND, request.getStream());
                    return service.writes()
                            .append(
                                    caller.forwarded(request.getHops(), request.getCaller()),
                                    Requests.stream(request.getStream(), request.getId()),
                                    Messages.records(request),
                                    Messages.options(request));
                },
                appended -> Messages.of(appended.result()));
    }

    @Override
    public StreamObserver<AppendRequest> appendSession(StreamObserver<AppendResponse> client) {
        return new AppendSession(client);
    }

    @Override
    public void read(ReadRequest request, StreamObserver<ReadResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        OpenCall<?, ?> call = OpenCall.current();
        ResponseMemory memory = ReadResponses.memory(call);
        CallResults.unary(
                client,
                (service, caller) -> {
                    PageQuery query = Requests.page(request);
                    Deadlines.replaceDefault(call.context(), ServiceLimits.readTimeout(query.maxWait()));
                    return service.reads().read(caller, stream, query, memory);
                },
                page -> {
                    ReadResponse response = new ReadResponses(
                                    page, Requests.until(request).orElse(Long.MAX_VALUE), request.getKafkaBodies())
                            .next();
                    Responses.startSending(call.context(), memory, response.getSerializedSize());
                    return response;
                });
    }

    @Override
    public void readSession(ReadRequest request, StreamObserver<ReadResponse> client) {
        ReadSession.start(request, client);
    }

    @Override
    public void tail(TailRequest request, StreamObserver<TailResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client,
                (service, caller) -> {
                    if (request.getExact() && request.getCommitted()) {
                        throw new StreamException.Invalid(
                                "a tail is either exact or committed; set only one of the two");
                    }
                    if (request.getExact()) {
                        return service.reads().exactTail(caller, stream);
                    }
                    return request.getCommitted()
                            ? service.reads().committedTail(caller, stream)
                            : service.writes().tail(caller.forwarded(request.getHops(), ""), stream);
                },
                end -> TailResponse.newBuilder()
                        .setTail(end.tail())
                        .setHead(end.head().orElse(0))
                        .setSealed(end.sealed())
                        .build());
    }

    @Override
    public void resolve(ResolveRequest request, StreamObserver<ResolveResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        if (!request.hasAppend()) {
            CallResults.unary(
                    client,
                    (service, caller) -> service.reads().resolve(caller, stream, Messages.start(request.getPosition())),
                    Messages::of);
            return;
        }
        CallResults.unary(
                client,
                (service, caller) -> service.writes()
                        .resolve(
                                caller.forwarded(request.getHops(), ""), stream, Messages.attempt(request.getAppend())),
                offset -> offset.isPresent()
                        ? Messages.of(new PositionToken(
                                new StreamId(request.getAppend().getStream()), offset.getAsLong(), 0, 0))
                        : ResolveResponse.newBuilder().setMissing(true).build());
    }

    @Override
    public void lastSequence(LastSequenceRequest request, StreamObserver<LastSequenceResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client,
                (service, caller) -> service.writes()
                        .lastSequence(caller.forwarded(request.getHops(), ""), stream, Requests.producer(request)),
                last -> LastSequenceResponse.newBuilder()
                        .setSequence(last.orElse(-1))
                        .build());
    }

    @Override
    public void takeOver(TakeOverRequest request, StreamObserver<TakeOverResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client,
                (service, caller) ->
                        service.writes().takeOver(caller, stream, Messages.unsigned("epoch", request.getEpoch())),
                takeover -> TakeOverResponse.newBuilder()
                        .setEpoch(takeover.epoch())
                        .setTail(takeover.tail())
                        .build());
    }

    @Override
    public void lead(LeadRequest request, StreamObserver<LeadResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        OpenCall<?, ?> call = OpenCall.current();
        CallResults.unary(
                client,
                (service, caller) -> {
                    Candidacy candidacy = Requests.candidacy(request);
                    Deadlines.replaceDefault(call.context(), ServiceLimits.readTimeout(candidacy.waitMax()));
                    return service.leaders().lead(caller, stream, candidacy);
                },
                elected -> LeadResponse.newBuilder()
                        .setId(elected.stream().value())
                        .setEpoch(elected.leader().epoch())
                        .setTail(elected.leader().tail())
                        .setLeaseMs(Requests.candidacy(request).lease().toMillis())
                        .build());
    }

    @Override
    public void renew(RenewRequest request, StreamObserver<RenewResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client,
                (service, caller) -> {
                    if (request.getLeaderEpoch() == 0 || request.getId() == 0) {
                        throw new StreamException.Invalid(
                                "id or leader_epoch is missing; send the id and the epoch that Lead returned");
                    }
                    return service.leaders()
                            .renew(caller, stream, Messages.unsigned("leader_epoch", request.getLeaderEpoch()));
                },
                renewed -> RenewResponse.getDefaultInstance());
    }

    @Override
    public void command(CommandRequest request, StreamObserver<TailResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(
                client,
                (service, caller) -> service.writes()
                        .execute(caller.forwarded(request.getHops(), ""), stream, Messages.command(request)),
                tail -> TailResponse.newBuilder()
                        .setTail(tail)
                        .setSealed(request.getKind() == CommandRequest.Kind.SEAL)
                        .build());
    }

    @Override
    public void txids(StreamRequest request, StreamObserver<TxidsResponse> client) {
        StreamRef stream = Requests.stream(request.getStream(), request.getId());
        CallResults.unary(client, (service, caller) -> service.streams().txids(caller, stream), Messages::of);
    }
}
