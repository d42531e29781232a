package io.daybook.stream.writer;

import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.LedgerClient;
import io.daybook.stream.metadata.Ownership;

/** The collaborators that every {@link SegmentAcquisition} of one direct client shares. */
record AcquisitionContext(
        LedgerClient ledgers, Ownership ownership, Claims claims, WriterConfig settings, CheckedClock clock) {}
