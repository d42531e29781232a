/** Prints the results of commands as text or JSON on standard output, and their progress on standard error. */
@NullMarked
package io.daybook.cli.output;

import org.jspecify.annotations.NullMarked;
