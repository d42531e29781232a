/**
 * Copies DistributedLog's logs to streams. {@link io.daybook.migrate.copy.Migration} schedules the work, and {@code
 * LogCopy} has the steps for one log. All state is in the streams: each record has its DLSN in a header, and {@code
 * CopyState} is in the properties. See docs/migrate/distributedlog.md.
 */
@NullMarked
package io.daybook.migrate.copy;

import org.jspecify.annotations.NullMarked;
