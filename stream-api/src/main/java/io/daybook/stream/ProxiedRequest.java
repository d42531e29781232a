package io.daybook.stream;

import io.daybook.base.Internal;
import java.util.List;

/**
 * What the client of a proxy adds to an append.
 *
 * @param writerEpoch the ownership epoch in which the client's writer was opened, or {@link #NO_WRITER}
 * @param leader whether that writer has taken the stream over; see {@link WriterClaim}
 * @param appendSizes if the request combines several appends of one producer, the number of records in each. The
 *     appends have consecutive sequence numbers. Otherwise empty.
 * @param whole whether those appends have never been sent in other requests, so that a duplicate has consecutive offsets
 * @param byName whether the client has sent no stream id with the request of a leader
 * @hidden
 */
@Internal
public record ProxiedRequest(
        long writerEpoch, boolean leader, List<Integer> appendSizes, boolean whole, boolean byName) {
    public static final long NO_WRITER = -1;
    public static final ProxiedRequest NONE = new ProxiedRequest(NO_WRITER, false, List.of(), false, false);

    public ProxiedRequest {
        appendSizes = List.copyOf(appendSizes);
    }

    public static ProxiedRequest of(long writerEpoch, boolean leader) {
        return new ProxiedRequest(writerEpoch, leader, List.of(), false, false);
    }

    public ProxiedRequest combining(List<Integer> sizes, boolean isWhole) {
        return new ProxiedRequest(writerEpoch, leader, sizes, isWhole, byName);
    }

    public ProxiedRequest withByName(boolean next) {
        return new ProxiedRequest(writerEpoch, leader, appendSizes, whole, next);
    }

    /** Returns whether the request combines several appends. */
    public boolean isCombined() {
        return !appendSizes.isEmpty();
    }
}
