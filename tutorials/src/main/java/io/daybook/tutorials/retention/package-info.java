/** Tutorial 6: truncation and retention. */
@NullMarked
package io.daybook.tutorials.retention;

import org.jspecify.annotations.NullMarked;
