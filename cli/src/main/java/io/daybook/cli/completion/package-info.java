/**
 * Generates the completion scripts of bash, zsh and fish. A script contains a table of all commands and options, so
 * that completing a word does not start a JVM. Start at {@link io.daybook.cli.completion.Shell}.
 */
@NullMarked
package io.daybook.cli.completion;

import org.jspecify.annotations.NullMarked;
