package io.daybook.proxy.service;

import io.daybook.base.exec.Futures;
import io.daybook.namespace.Elections;
import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.owned.ProxyComponents;
import io.daybook.proxy.owned.Takeover;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.LeaderOptions;
import io.daybook.stream.ProxiedRequest;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamId;
import io.daybook.stream.WriterClaim;
import io.daybook.stream.WriterCommand;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The operations that make a client the exclusive leader of a stream, and keep its lease. The leader's appends and
 * commands are {@link WriteOperations}. See {@link StreamService} for what all operations have in common.
 */
public final class LeaderOperations {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderOperations.class);
    private static final Duration DEFAULT_WAIT = Duration.ofSeconds(30);

    private final OwnedStreams owned;
    private final Elections elections;
    private final Dispatcher dispatcher;
    private final WriteOperations writes;

    LeaderOperations(ProxyComponents serving, Dispatcher dispatcher, WriteOperations writes) {
        this.owned = serving.owned();
        this.elections = serving.namespace().elections();
        this.dispatcher = dispatcher;
        this.writes = writes;
    }

    /**
     * A request to lead.
     *
     * @param waitMax how long an election waits for another leader
     * @param expectedEpoch the epoch that the stream must have for a term to take effect
     */
    public record Candidacy(LeaderOptions options, Duration waitMax, OptionalLong expectedEpoch) {

        /** Combines the optional fields of a request. Throws Invalid if one is out of range or does not apply. */
        public static Candidacy of(
                OptionalLong term, Optional<Duration> lease, Optional<Duration> wait, OptionalLong expectedEpoch) {
            if (term.isPresent() && (lease.isPresent() || wait.isPresent())) {
                throw new StreamException.Invalid(
                        "a leader with its own term has no lease and does not wait; send either a term, or a lease and a wait");
            }
            if (term.isEmpty() && expectedEpoch.isPresent()) {
                throw new StreamException.Invalid("an expected epoch applies only to a leader with its own term");
            }
            try {
                LeaderOptions options = term.isPresent()
                        ? LeaderOptions.ofTerm(term.getAsLong())
                        : lease.map(LeaderOptions.ELECTION::withLease).orElse(LeaderOptions.ELECTION);
                return new Candidacy(options, ServiceLimits.checkWait(wait.orElse(DEFAULT_WAIT)), expectedEpoch);
            } catch (IllegalArgumentException outOfRange) {
                throw new StreamException.Invalid(String.valueOf(outOfRange.getMessage()));
            }
        }

        /** Returns the lease that the leader must renew, or zero if it has its own term. */
        public Duration lease() {
            return options.term().isPresent() ? Duration.ZERO : options.lease().orElse(Elections.PROXIED_LEASE);
        }
    }

    /** A new leader. Its epoch identifies it only together with the stream's id, because a name can be reused. */
    public record Elected(StreamId stream, Takeover leader) {}

    /**
     * Makes the caller the leader. Fails with FenceRejected if its term is too low, and with ConditionFailed if another
     * leader outlasts the wait.
     */
    public CompletableFuture<Elected> lead(Caller caller, StreamRef stream, Candidacy candidacy) {
        return dispatcher.run(
                caller,
                Action.TAKE_OVER,
                stream,
                cleanup -> writes.identify(stream).thenCompose(found -> {
                    Client client = new Client(caller, found);
                    CompletableFuture<Takeover> elected = elections.lead(
                            client.id(), candidacy.options(), candidacy.waitMax(), candidacy.expectedEpoch(), client);
                    cleanup.add(() -> {
                        elected.cancel(false);
                        elected.thenAccept(client::resign);
                    });
                    return elected.thenApply(leader -> new Elected(client.id(), leader));
                }));
    }

    /** Renews the lease of a leader, if it has one. Fails with FenceRejected if the leader has been replaced. */
    public CompletableFuture<Boolean> renew(Caller caller, StreamRef stream, long leaderEpoch) {
        return dispatcher.runOn(
                caller,
                Action.FENCE,
                stream,
                found -> elections.renew(found.id(), leaderEpoch).thenApply(done -> true));
    }

    /** Returns the options with which the appends and commands of a leader identify it. */
    public static AppendOptions guard(long leaderEpoch) {
        return AppendOptions.DEFAULT.withProxied(ProxiedRequest.of(leaderEpoch, true));
    }

    /** Acts for one client in its election. */
    private final class Client implements Elections.Candidate<Takeover> {
        private final Caller caller;
        private final StreamRef stream;

        Client(Caller caller, StreamRef stream) {
            this.caller = caller;
            this.stream = stream;
        }

        StreamId id() {
            return stream.id().orElseThrow();
        }

        @Override
        public CompletableFuture<Takeover> claim(WriterClaim claim) {
            return owned.takeOver(new Target(stream.name(), id().value(), ""), claim);
        }

        @Override
        public CompletableFuture<?> fence(Takeover leader, long term) {
            return writes.execute(
                    caller,
                    stream,
                    WriterCommand.of(
                            WriterCommand.Kind.BARRIER, guard(leader.epoch()).withFence(term)));
        }

        @Override
        public void resign(Takeover leader) {
            writes.execute(caller, stream, WriterCommand.of(WriterCommand.Kind.RESIGN, guard(leader.epoch())))
                    .whenComplete((tail, failure) -> {
                        if (failure != null) {
                            LOG.debug(
                                    "stream={} keeps a leader that its client does not know of: {}",
                                    stream.name(),
                                    Futures.cause(failure).getMessage());
                        }
                    });
        }
    }
}
