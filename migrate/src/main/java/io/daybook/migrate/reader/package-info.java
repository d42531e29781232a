/**
 * The child process that reads with DistributedLog's released jars. Only this package may use their classes, and only
 * those methods that all releases since 4.7 have. Of Daybook, the process has only this module and {@code base}.
 */
@NullMarked
package io.daybook.migrate.reader;

import org.jspecify.annotations.NullMarked;
