/** The {@code daybook archive} commands. */
@NullMarked
package io.daybook.cli.archive;

import org.jspecify.annotations.NullMarked;
