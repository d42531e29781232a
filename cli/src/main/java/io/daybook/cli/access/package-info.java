/** The {@code daybook access} commands. */
@NullMarked
package io.daybook.cli.access;

import org.jspecify.annotations.NullMarked;
