package io.daybook.proxy.owned;

import io.daybook.proxy.owned.OwnedStreams.Target;
import io.daybook.proxy.wire.ProxyState;
import io.daybook.stream.AppendOptions;
import io.daybook.stream.AppendResult;
import io.daybook.stream.LogRecord;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The calls that move streams between proxies. Addresses are URLs, such as {@code http://10.0.0.7:3180}. A call fails
 * with Unavailable and an unknown outcome if the proxy does not respond. Safe from any thread.
 */
public interface OtherProxies {

    /** How often a request can be forwarded. The limit ends loops while a stream moves between proxies. */
    int HOPS_MAX = 2;

    /** For a proxy that is alone: every call fails. */
    OtherProxies NONE = new OtherProxies() {
        @Override
        public CompletableFuture<Void> take(String address, String stream, boolean handed) {
            return silence();
        }

        @Override
        public CompletableFuture<Void> give(String address, String stream, String to) {
            return silence();
        }

        @Override
        public CompletableFuture<ProxyState> state(String address) {
            return silence();
        }

        private static <T> CompletableFuture<T> silence() {
            return CompletableFuture.failedFuture(
                    new StreamException.Unavailable(Outcome.UNKNOWN, "there is no other proxy", null));
        }
    };

    /**
     * Makes the proxy at {@code address} the owner of a stream that has none. Fails with Owned if another process owns
     * it, and with Unavailable if that proxy accepts no streams.
     *
     * @param handed whether the caller has owned the stream until now. Only then may the other proxy wait for its own
     *     pending offer of the stream; otherwise both could wait for each other.
     */
    CompletableFuture<Void> take(String address, String stream, boolean handed);

    /** Moves a stream from its owner at {@code address} to the proxy at {@code to}. Fails as {@link #take} does. */
    CompletableFuture<Void> give(String address, String stream, String to);

    /**
     * Forwards a client's session to the stream's owner at {@code address}. If the owner is unreachable, appends fail
     * with Unavailable and the outcome NOT_APPLIED.
     *
     * @param hops how many proxies have forwarded the session, including this one
     */
    default Appends appends(String address, Target stream, int hops) {
        return new Appends() {
            @Override
            public CompletableFuture<AppendResult> append(List<LogRecord> records, AppendOptions options) {
                return CompletableFuture.failedFuture(new StreamException.Unavailable(
                        Outcome.NOT_APPLIED, "there is no way to append at %s".formatted(address), null));
            }

            @Override
            public void close() {}
        };
    }

    /** Returns the state of the proxy at {@code address}. */
    CompletableFuture<ProxyState> state(String address);
}
