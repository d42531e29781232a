/** The {@code daybook bookie} commands. The logic of the offline tools is in {@code io.daybook.bookie.tools}. */
@NullMarked
package io.daybook.cli.bookie;

import org.jspecify.annotations.NullMarked;
