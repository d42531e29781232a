package io.daybook.proxy.follow;

import io.daybook.base.exec.Futures;
import io.daybook.base.exec.Loop;
import io.daybook.stream.ArchiveStatus;
import io.daybook.stream.LogStream;
import io.daybook.stream.StreamInfo;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tracks which offsets of a stream are evicted, that is, stored only in the archive. Confined to the reader's loop. */
final class EvictedOffsets {
    private static final Logger LOG = LoggerFactory.getLogger(EvictedOffsets.class);

    private long firstLocal = -1;
    private boolean lookingUp;

    boolean isKnown() {
        return firstLocal >= 0;
    }

    boolean contains(long offset) {
        return isKnown() && offset < firstLocal;
    }

    /**
     * Fetches the first offset that is still on the bookies in the background, unless a lookup is in flight. A failure
     * is only logged; the reader calls this method again when it next has to wait.
     */
    void lookUp(LogStream stream, Loop loop) {
        if (lookingUp) {
            return;
        }
        lookingUp = true;
        Futures.whenDone(loop.<StreamInfo>adopt(stream.describe()), loop, (info, failure) -> {
            lookingUp = false;
            if (info == null) {
                LOG.debug("stream={} cannot be described for a reader", stream.id(), failure);
                return;
            }
            ArchiveStatus archive = info.archive();
            firstLocal = archive == null ? 0 : archive.localOffset();
        });
    }
}
