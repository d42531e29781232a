/** Tutorial 8: a state machine that restarts from a snapshot. */
@NullMarked
package io.daybook.tutorials.snapshot;

import org.jspecify.annotations.NullMarked;
