/** Tests that run Daybook's servers and commands as separate processes, and kill and restart them. */
@NullMarked
package io.daybook.process;

import org.jspecify.annotations.NullMarked;
