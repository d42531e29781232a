/**
 * Starts the servers and clients of a benchmark as child JVMs, which exit when the parent process exits for any reason.
 *
 * <p>{@link io.daybook.benchmarks.child.Children} is the parent's side, and
 * {@link io.daybook.benchmarks.child.ExitWithParent} is the child's side. Neither depends on the program that the child
 * runs.
 *
 * <p>Thread safety: one thread may stop the children while another thread is starting more. Each child has one extra
 * thread, which watches the parent.
 */
@NullMarked
package io.daybook.benchmarks.child;

import org.jspecify.annotations.NullMarked;
