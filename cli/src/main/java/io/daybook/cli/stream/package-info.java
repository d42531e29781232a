/** The {@code daybook stream} commands, and the {@code daybook topic} commands, which combine several streams. */
@NullMarked
package io.daybook.cli.stream;

import org.jspecify.annotations.NullMarked;
