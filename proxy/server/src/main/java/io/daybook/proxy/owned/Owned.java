package io.daybook.proxy.owned;

import io.daybook.stream.StreamWriter;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A stream that is ours, or of which it is not known yet. Belongs to the loop of {@link OwnedStreams}. */
final class Owned {
    final List<Runnable> waiting = new ArrayList<>(); // in order, until it is known who has the stream

    @Nullable
    StreamWriter writer; // while it is ours

    @Nullable
    Throwable refusal; // why it is not

    long id; // of the stream that is open or being opened, or 0 while that is not known
    boolean offered; // to another proxy
    int underWay;
    long sinceNanos;
    long usedNanos;
    long bytes; // since they were counted
}
