package io.daybook.backup.archive;

import io.daybook.backup.BackedUpNamespace;
import io.daybook.stream.metadata.proto.ArchiveRestoreRecord.Mode;
import org.jspecify.annotations.Nullable;

/**
 * The operator's choices for an {@link ArchiveRestore}.
 *
 * @param uri the normalized location of the archive
 * @param acceptDataLoss whether to restore an archive that is incomplete or damaged
 * @param backup the old namespace in a backup, or null if there is none
 */
public record ArchiveRestoreOptions(
        String uri,
        Mode mode,
        boolean dryRun,
        boolean acceptDataLoss,
        @Nullable BackedUpNamespace backup) {

    /** Returns the time that identifies the backup, or 0 without one. */
    long backupStartedMillis() {
        return backup == null ? 0 : backup.startedMillis();
    }
}
