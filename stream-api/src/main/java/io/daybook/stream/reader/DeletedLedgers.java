package io.daybook.stream.reader;

import io.daybook.base.exec.Loop;
import io.daybook.base.time.Deadline;
import io.daybook.ledger.LedgerId;
import io.daybook.stream.metadata.SegmentInfo;
import io.daybook.stream.metadata.StreamMetadataHandle;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether the missing ledger of a closed segment means that records are lost. Truncation and rewrites also
 * delete ledgers, but they remove a ledger from the stream's metadata first. So when a ledger is missing, this class
 * reads the metadata again. The records are lost only if the metadata still lists the ledger.
 *
 * <p>Thread safety: confined to the reader's loop.
 */
final class DeletedLedgers {
    private static final Logger LOG = LoggerFactory.getLogger(DeletedLedgers.class);

    private final StreamMetadataHandle metadataHandle;
    private final Loop loop;
    private final Duration timeout;
    private @Nullable LedgerId stillListed;

    DeletedLedgers(StreamMetadataHandle metadataHandle, Loop loop, Duration timeout) {
        this.metadataHandle = metadataHandle;
        this.loop = loop;
        this.timeout = timeout;
    }

    /** Reports that the ledger of {@code segment} was not found. Returns true if it is lost, or false to retry. */
    boolean confirmLoss(SegmentInfo segment) {
        if (segment.state() != SegmentInfo.State.CLOSED) {
            // The segment may be empty, in which case its writer may replace the ledger.
            return false;
        }
        if (segment.ledger().equals(stillListed)) {
            return true;
        }
        metadataHandle
                .read(Deadline.after(loop.clock(), timeout))
                .onComplete(
                        metadata -> {
                            SegmentInfo listed = metadata.segment(segment.seq());
                            stillListed = listed != null
                                            && listed.copy() == null
                                            && listed.ledger().equals(segment.ledger())
                                    ? segment.ledger()
                                    : null;
                        },
                        failure -> LOG.debug("cannot check ledger {}: {}", segment.ledger(), failure.getMessage()));
        return false;
    }
}
