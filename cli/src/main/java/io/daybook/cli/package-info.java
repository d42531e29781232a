/**
 * The {@code daybook} command-line program, built on picocli.
 *
 * <p>Start at {@link io.daybook.cli.Main}. Each command group has a subpackage, such as {@code stream} or
 * {@code bookie}. The groups share the packages {@code support}, {@code output}, {@code input} and {@code connection}.
 * Results go to standard output, and all other messages to standard error. No other module depends on this one.
 */
@NullMarked
package io.daybook.cli;

import org.jspecify.annotations.NullMarked;
