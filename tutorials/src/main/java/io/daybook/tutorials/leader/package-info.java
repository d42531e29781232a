/** Tutorial 4: a replicated state machine that fences its former leaders. */
@NullMarked
package io.daybook.tutorials.leader;

import org.jspecify.annotations.NullMarked;
