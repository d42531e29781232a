/**
 * Tests of the load generator. The loops run in virtual time, and the workloads run on an in-memory target that can
 * return wrong data.
 */
@NullMarked
package io.daybook.benchmarks.load;

import org.jspecify.annotations.NullMarked;
