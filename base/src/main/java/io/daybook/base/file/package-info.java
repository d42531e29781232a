/** Creates, locks and deletes the data directories of servers. */
@NullMarked
package io.daybook.base.file;

import org.jspecify.annotations.NullMarked;
