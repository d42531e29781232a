/** Tutorial 7: starts a reader at a point in time. */
@NullMarked
package io.daybook.tutorials.time;

import org.jspecify.annotations.NullMarked;
