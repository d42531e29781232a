/** Tutorial 11: a table in a compacted stream. */
@NullMarked
package io.daybook.tutorials.table;

import org.jspecify.annotations.NullMarked;
