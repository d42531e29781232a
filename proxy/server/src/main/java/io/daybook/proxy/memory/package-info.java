/** The byte budgets that bound a proxy's memory, for all protocols. */
@NullMarked
package io.daybook.proxy.memory;

import org.jspecify.annotations.NullMarked;
