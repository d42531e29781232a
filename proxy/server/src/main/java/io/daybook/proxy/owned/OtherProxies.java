package io.daybook.proxy.owned;

import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.ProxyState;
import java.util.concurrent.CompletableFuture;

/**
 * The calls that this proxy makes to other proxies, to move streams and forward appends. Addresses are URLs, such as
 * {@code http://10.0.0.7:3180}. If a proxy does not respond, the call fails with Unavailable and an unknown outcome.
 *
 * <p>Thread safety: all methods may be called from any thread.
 */
public interface OtherProxies {

    /** How often a request can be forwarded. The limit ends loops while a stream moves between proxies. */
    int HOPS_MAX = 2;

    /**
     * Makes the proxy at {@code address} the owner of a stream that has no owner. Fails with Owned if another process
     * owns the stream, and with Unavailable if that proxy accepts no streams. A proxy with a backlog of recoveries can
     * accept a stream that is not handed over before it has acquired it.
     *
     * @param handedOver whether the caller has owned the stream until now. The receiving proxy may be offering the same
     *     stream to other proxies at that moment. If this flag is set, it waits for the outcome of its own offer.
     *     Otherwise it declines, because two proxies could wait for each other.
     */
    CompletableFuture<Void> take(String address, String stream, boolean handedOver);

    /** Moves a stream from its owner at {@code address} to the proxy at {@code to}. Fails as {@link #take} does. */
    CompletableFuture<Void> give(String address, String stream, String to);

    /**
     * Forwards a client's session to the stream's owner at {@code address}. If the owner is unreachable, appends fail
     * with Unavailable and the outcome NOT_APPLIED.
     *
     * @param hops how many proxies have forwarded the session, including this one
     */
    Appends appends(String address, Target stream, int hops);

    /** Frees the resources of the calls to a proxy that has failed. The proxy may still apply their requests. */
    default void cancelCalls(String address) {}

    /** Pings the proxy at {@code address}. A refused connection is a result, and not a failure. */
    CompletableFuture<PingResult> ping(String address);

    /** Checks whether the proxy at {@code address} accepts streams and reaches the bookies. False if it cannot check that. */
    default CompletableFuture<Boolean> canStore(String address) {
        return CompletableFuture.completedFuture(false);
    }

    /** Returns the state of the proxy at {@code address}. */
    CompletableFuture<ProxyState> state(String address);
}
