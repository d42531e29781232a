/** Reads the entries of segments from their ledgers or from the archive. */
@NullMarked
package io.daybook.stream.source;

import org.jspecify.annotations.NullMarked;
