/** Tutorial 2: one process appends to a stream, and another follows it. */
@NullMarked
package io.daybook.tutorials.tail;

import org.jspecify.annotations.NullMarked;
