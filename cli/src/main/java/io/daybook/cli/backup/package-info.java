/**
 * The commands {@code cluster backup} and {@code cluster restore}.
 */
@NullMarked
package io.daybook.cli.backup;

import org.jspecify.annotations.NullMarked;
