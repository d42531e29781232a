/**
 * Read-only access to a DistributedLog namespace. DistributedLog's libraries clash with Daybook's, so they run in a
 * child process. {@link io.daybook.migrate.source.SourceNamespace} is the client of that process, and the records of
 * this package are their messages.
 */
@NullMarked
package io.daybook.migrate.source;

import org.jspecify.annotations.NullMarked;
