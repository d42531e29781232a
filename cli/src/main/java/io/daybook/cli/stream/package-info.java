/** The {@code daybook stream} commands. */
@NullMarked
package io.daybook.cli.stream;

import org.jspecify.annotations.NullMarked;
