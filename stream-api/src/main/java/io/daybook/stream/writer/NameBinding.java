package io.daybook.stream.writer;

import io.daybook.stream.StreamException;
import io.daybook.stream.metadata.NameWithdrawal;
import io.daybook.stream.metadata.StreamMetadata;
import org.jspecify.annotations.Nullable;

/**
 * Ties a proxy's writer to the name under which it was opened; see {@link NameWithdrawal}. The name of any other writer is never lost.
 *
 * <p>Thread safety: confined to the stream's loop.
 */
final class NameBinding {
    private final @Nullable String name;
    private Runnable listener = () -> {};
    private boolean lost;

    /** @param name null if the writer follows its stream through renames */
    NameBinding(@Nullable String name) {
        this.name = name;
    }

    /** Sets the listener that runs once when the name is lost. */
    void onLost(Runnable next) {
        listener = next;
        if (lost) {
            next.run();
        }
    }

    /** Takes note of a version of the metadata, and returns whether this or an earlier one has lacked the name. */
    boolean isLost(StreamMetadata stream) {
        if (!lost && name != null && !NameWithdrawal.keepsName(stream, name)) {
            lost = true;
            listener.run();
        }
        return lost;
    }

    boolean wasLost() {
        return lost;
    }

    /** Returns the failure of a request that the writer no longer serves. */
    StreamException failure(StreamException.Outcome outcome) {
        return new StreamException.Closed(
                outcome, "stream %s is being renamed or deleted; send the request again".formatted(name));
    }
}
