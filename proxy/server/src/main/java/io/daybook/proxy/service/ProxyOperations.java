package io.daybook.proxy.service;

import io.daybook.proxy.owned.OwnedStreams;
import io.daybook.proxy.owned.PingResult;
import io.daybook.proxy.wire.ProxyState;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The operations that operators and other proxies use to inspect this proxy and to move streams. See {@link
 * StreamService} for what all operations have in common.
 */
public final class ProxyOperations {
    private final OwnedStreams owned;
    private final Dispatcher dispatcher;

    ProxyOperations(OwnedStreams owned, Dispatcher dispatcher) {
        this.owned = owned;
        this.dispatcher = dispatcher;
    }

    /** Returns the state of this proxy. */
    public CompletableFuture<ProxyState> state(Caller caller) {
        return dispatcher.run(caller, Action.LIST_PROXIES, "", cleanup -> owned.state());
    }

    /** Responds to the ping of another proxy. */
    public CompletableFuture<PingResult> ping(Caller caller) {
        return dispatcher.run(
                caller, Action.LIST_PROXIES, "", cleanup -> CompletableFuture.completedFuture(owned.ping()));
    }

    /** Checks whether this proxy accepts streams and reaches the bookies. */
    public CompletableFuture<Boolean> canStore(Caller caller) {
        return dispatcher.run(caller, Action.LIST_PROXIES, "", cleanup -> owned.canStore());
    }

    /** Returns the states of all proxies that respond, this one first. */
    public CompletableFuture<List<ProxyState>> list(Caller caller) {
        return dispatcher.run(caller, Action.LIST_PROXIES, "", cleanup -> owned.states());
    }

    /** Returns the sorted names of the streams that this proxy owns. */
    public CompletableFuture<List<String>> ownedStreams(Caller caller) {
        return dispatcher.run(caller, Action.LIST_OWNED, "", cleanup -> owned.ownedNames());
    }

    /** Hands all streams to other proxies, and accepts no more until {@link #resume}. */
    public CompletableFuture<ProxyState> drain(Caller caller) {
        return change(caller, Action.DRAIN, "", owned.transfers()::drain);
    }

    /** Returns whether this proxy is draining, which it also does while it stops. */
    public boolean isDraining() {
        return owned.transfers().isDraining();
    }

    /** Accepts streams again. */
    public CompletableFuture<ProxyState> resume(Caller caller) {
        return change(caller, Action.DRAIN, "", owned.transfers()::resume);
    }

    /**
     * Becomes the owner of a stream that has no owner.
     *
     * @param handedOver whether the caller is the stream's previous owner
     */
    public CompletableFuture<ProxyState> take(Caller caller, String stream, boolean handedOver) {
        return change(caller, Action.MOVE, stream, () -> owned.transfers().take(stream, handedOver));
    }

    /** Becomes the owner of a stream, even if another proxy owns it. */
    public CompletableFuture<ProxyState> fetch(Caller caller, String stream) {
        return change(caller, Action.MOVE, stream, () -> owned.transfers().fetch(stream));
    }

    /** Hands a stream that this proxy owns to the proxy with the URL {@code to}. */
    public CompletableFuture<ProxyState> give(Caller caller, String stream, String to) {
        return change(caller, Action.MOVE, stream, () -> owned.transfers().give(stream, to));
    }

    private CompletableFuture<ProxyState> change(
            Caller caller, Action action, String stream, Supplier<CompletableFuture<Void>> step) {
        return dispatcher.run(caller, action, stream, cleanup -> step.get().thenCompose(done -> owned.state()));
    }
}
