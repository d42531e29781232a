package io.daybook.ledger.session;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import java.time.Duration;

/**
 * What writers, readers and recoveries take from the configuration of their client, {@code ClientConfig}, which
 * explains each.
 *
 * @hidden
 */
@Internal
public interface ClientSettings {

    Duration addTimeout();

    Duration readTimeout();

    int windowEntries();

    DataSize windowSize();

    DataSize bookieBudget();

    DataSize readAhead();

    Duration hedgeDelay();

    Duration quarantine();

    int ensembleChangesMax();

    DataSize frameSizeMax();

    /** Largest payload of one entry, in bytes. */
    int payloadBytesMax();

    /** Whether adds and reads go over the v2 format. */
    boolean usesV2();
}
