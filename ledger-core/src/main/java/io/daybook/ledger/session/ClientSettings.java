package io.daybook.ledger.session;

import io.daybook.base.Internal;
import io.daybook.base.config.DataSize;
import java.time.Duration;

/**
 * The settings that writers, readers and recoveries use. {@code ClientConfig} implements this interface and documents
 * each setting.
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

    default String zone() {
        return "";
    }

    /** Returns the maximum payload size of an entry, in bytes. */
    int payloadBytesMax();

    /** Returns whether adds and reads use version 2 of the wire protocol. */
    boolean usesV2();
}
