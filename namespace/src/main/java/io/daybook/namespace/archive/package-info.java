/** Sets up the archive of a namespace, and examines its content. */
@NullMarked
package io.daybook.namespace.archive;

import org.jspecify.annotations.NullMarked;
