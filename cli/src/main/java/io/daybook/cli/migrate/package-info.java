/** The commands of {@code daybook migrate}. */
@NullMarked
package io.daybook.cli.migrate;

import org.jspecify.annotations.NullMarked;
