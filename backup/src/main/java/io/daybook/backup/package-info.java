/**
 * Backups of the metadata: the file, the walk that fills it, and its load into an empty metadata store. Each operation is confined to one loop, on which it also reads or writes the file.
 */
@NullMarked
package io.daybook.backup;

import org.jspecify.annotations.NullMarked;
