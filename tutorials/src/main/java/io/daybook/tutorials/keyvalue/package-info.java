/** Tutorial 3: a key-value store that uses a stream as its write-ahead log. */
@NullMarked
package io.daybook.tutorials.keyvalue;

import org.jspecify.annotations.NullMarked;
