/** In-memory implementations of the journal and the entry store, for simulations that do not need the disk formats. */
@NullMarked
package io.daybook.bookie.memory;

import org.jspecify.annotations.NullMarked;
