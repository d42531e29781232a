/** Tutorial 5: copies each record of a stream exactly once, despite crashes. */
@NullMarked
package io.daybook.tutorials.copy;

import org.jspecify.annotations.NullMarked;
