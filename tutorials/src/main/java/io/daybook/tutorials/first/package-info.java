/** Tutorial 1: creates a stream, appends records and reads them. */
@NullMarked
package io.daybook.tutorials.first;

import org.jspecify.annotations.NullMarked;
