/**
 * Benchmarks of whole clusters, which are part of the {@code daybook} command. Only that command may import them.
 *
 * <p>The JMH microbenchmarks are in the separate module {@code benchmarks/micro}, so that the distribution does not
 * include JMH.
 */
@NullMarked
package io.daybook.benchmarks;

import org.jspecify.annotations.NullMarked;
