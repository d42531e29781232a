/**
 * Fills a new cluster from an archive. {@link io.daybook.backup.archive.ArchiveRestore} runs the steps, and
 * {@link io.daybook.backup.archive.PlannedMove} prepares the old cluster so that nothing is lost.
 */
@NullMarked
package io.daybook.backup.archive;

import org.jspecify.annotations.NullMarked;
