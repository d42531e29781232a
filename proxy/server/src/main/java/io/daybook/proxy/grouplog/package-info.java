/**
 * Stores the state of consumer groups in system streams, as described in docs/internals/formats/group-log.md.
 *
 * <p>{@link io.daybook.proxy.grouplog.GroupLogs} decides which streams this proxy owns, and
 * {@link io.daybook.proxy.grouplog.GroupLog} loads and writes one of them. The package uses none of Kafka's
 * classes, and runs in the simulator.
 */
@NullMarked
package io.daybook.proxy.grouplog;

import org.jspecify.annotations.NullMarked;
