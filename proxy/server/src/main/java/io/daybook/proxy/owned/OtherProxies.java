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

/** What one proxy asks another. Addresses are URLs, as {@code http://10.0.0.7:3180}. Each call fails with Unavailable, the outcome unknown, if that proxy does not answer. Safe from any thread. */
public interface OtherProxies {

    /** How often a request can be forwarded. The limit ends loops while a stream moves between proxies. */
    int HOPS_MAX = 2;

    /** Nobody answers. */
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
     * Has the proxy at {@code address} become the owner of a stream that is free. Fails with Owned if another process has it, and with Unavailable if that proxy takes none.
     *
     * @param handed whether the caller had the stream, so that the other may wait for what it has just asked about it: else both would wait for each other
     */
    CompletableFuture<Void> take(String address, String stream, boolean handed);

    /** Has the proxy at {@code address}, which owns the stream, hand it to the one at {@code to}. Fails as {@link #take} does. */
    CompletableFuture<Void> give(String address, String stream, String to);

    /**
     * Has the proxy at {@code address}, which owns the stream, append for a caller of ours. Appends fail with Unavailable, the outcome certain, if it could not be reached.
     *
     * @param hops how many proxies, this one included, have handed them on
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

    /** How the proxy at {@code address} is doing. */
    CompletableFuture<ProxyState> state(String address);
}
