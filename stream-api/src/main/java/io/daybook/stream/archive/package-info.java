/** The objects of an archive: their format, and how they are written, read and cached. */
@NullMarked
package io.daybook.stream.archive;

import org.jspecify.annotations.NullMarked;
