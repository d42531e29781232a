package io.daybook.stream.writer;

import io.daybook.base.time.CheckedClock;
import io.daybook.ledger.LedgerClient;
import io.daybook.stream.metadata.Ownership;

/** What the acquisitions of one direct client share. */
record AcquisitionContext(
        LedgerClient ledgers, Ownership ownership, Claims claims, WriterConfig settings, CheckedClock clock) {}
