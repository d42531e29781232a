/**
 * File system access and the directory layout of a bookie.
 *
 * <p>{@link io.daybook.bookie.disk.Layout} defines all file names. {@link io.daybook.bookie.disk.FileDisk} is the
 * production implementation of {@link io.daybook.base.seam.Disk}. {@link io.daybook.base.file.DirectoryLock} keeps
 * other processes out of the directories, and {@link io.daybook.bookie.disk.DiskWatch} monitors free space.
 *
 * <p>A file belongs to the loop that opened it. This package does not depend on any file format.
 */
@NullMarked
package io.daybook.bookie.disk;

import org.jspecify.annotations.NullMarked;
