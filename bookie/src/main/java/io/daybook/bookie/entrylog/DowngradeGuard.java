package io.daybook.bookie.entrylog;

import io.daybook.base.exec.Loop;
import io.daybook.base.exec.Promise;
import io.daybook.base.seam.Disk;
import io.daybook.base.seam.DiskFile;
import java.nio.file.Path;

/**
 * Keeps releases that cannot read adopted entry logs from opening a directory that may contain some.
 *
 * <p>Such a release rejects the journal's format version, but it opens the entry logs first. If its index lacks an
 * adopted file, as after a crash, it records that file as damaged in the index and marks the store as suspect. Before
 * that, it deletes everything named {@code *.partial}, and refuses to start if a deletion fails. The guard is therefore
 * a non-empty directory with such a name, and the name appears in the error message.
 *
 * <p>Thread safety: confined to the flush loop.
 */
final class DowngradeGuard {
    static final String NAME = "written-by-a-newer-release.partial";
    private static final String CONTENT = "adopted-entry-logs";

    private final Path entries;
    private final Disk disk;
    private final Loop loop;
    private boolean durable;

    DowngradeGuard(Path entries, Disk disk, Loop loop) {
        this.entries = entries;
        this.disk = disk;
        this.loop = loop;
    }

    /** Creates the guard durably, or completes one that a crash has left unfinished. */
    Promise<Void> ensure() {
        if (durable) {
            return loop.completed(null);
        }
        Path guard = entries.resolve(NAME);
        return disk.createDirectories(guard, loop)
                .thenCompose(created -> disk.list(guard, loop))
                .thenCompose(names -> names.contains(CONTENT)
                        ? loop.completed(null)
                        : disk.create(guard.resolve(CONTENT), Disk.Access.READ_WRITE, loop)
                                .thenCompose(DiskFile::close))
                .thenCompose(filled -> disk.syncDirectory(guard, loop))
                .thenCompose(synced -> disk.syncDirectory(entries, loop))
                .thenRun(() -> durable = true);
    }
}
