/** The {@code daybook proxy} commands. */
@NullMarked
package io.daybook.cli.proxy;

import org.jspecify.annotations.NullMarked;
