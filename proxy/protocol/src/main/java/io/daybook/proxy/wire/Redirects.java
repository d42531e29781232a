package io.daybook.proxy.wire;

import io.daybook.base.exec.Futures;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import io.daybook.stream.StreamOwner;
import org.jspecify.annotations.Nullable;

/** Decides from a failure whether, and where, a request can be sent again. Clients and proxies share these rules. */
public final class Redirects {
    private Redirects() {}

    /**
     * Returns whether the stream owner at {@code address} is a proxy. Any other owner is an application that writes
     * directly to bookies.
     */
    public static boolean isProxy(String address) {
        return address.startsWith("http://") || address.startsWith("https://");
    }

    /** Returns the owner that {@code failure} names, or null. */
    public static @Nullable StreamOwner owner(StreamException failure) {
        return failure instanceof StreamException.Owned owned
                ? owned.owner()
                : failure instanceof StreamException.OwnershipLost lost ? lost.owner() : null;
    }

    /**
     * Returns the URL of the proxy that owns the stream, if {@code thrown} names such a proxy and guarantees that
     * nothing was stored. Otherwise returns the empty string.
     */
    public static String redirectTarget(Throwable thrown) {
        if (!(Futures.cause(thrown) instanceof StreamException failure) || failure.outcome() != Outcome.NOT_APPLIED) {
            return "";
        }
        StreamOwner owner = owner(failure);
        return owner != null && isProxy(owner.address()) ? owner.address() : "";
    }

    /**
     * Returns whether the owner raises {@code refusal} only after checking that the append is not a duplicate. Such a
     * failure proves that no earlier attempt of the same append was stored.
     */
    public static boolean isRaisedAfterDeduplication(StreamException refusal) {
        return switch (refusal.code()) {
            case CONDITION_FAILED, TXID_OUT_OF_ORDER, FENCE_REJECTED, PRODUCER_FENCED, UNKNOWN_PRODUCER, SEQUENCE_GAP ->
                true;
            default -> false;
        };
    }

    /** Returns whether {@code failure} is an Unavailable that neither a retry nor another proxy would avoid. */
    public static boolean isFinal(Throwable failure) {
        return failure instanceof StreamException.Unavailable unavailable && unavailable.isFinal();
    }
}
