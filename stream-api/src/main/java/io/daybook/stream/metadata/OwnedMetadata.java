package io.daybook.stream.metadata;

import io.daybook.base.Internal;
import io.daybook.ledger.LedgerId;
import io.daybook.ledger.LedgerMetadata;
import java.util.Map;

/**
 * What the writer of a stream knows without a request. The stream's metadata can lack changes by other processes.
 *
 * @param ledgers the ledgers that the writer appends to or has prepared
 * @hidden
 */
@Internal
public record OwnedMetadata(StreamMetadata stream, Map<LedgerId, LedgerMetadata> ledgers) {}
