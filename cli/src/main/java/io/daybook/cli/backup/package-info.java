/**
 * The commands {@code cluster backup} and {@code cluster restore}: the backup file, the walk that fills it, its load
 * into an empty ZooKeeper, and the reconciliation of the restored streams with the bookies. All methods block.
 */
@NullMarked
package io.daybook.cli.backup;

import org.jspecify.annotations.NullMarked;
