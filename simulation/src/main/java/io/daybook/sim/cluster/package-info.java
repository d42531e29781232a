/**
 * Simulates the whole stack: proxies, streams, janitors, and real bookies on simulated disks with garbage collection
 * and repair. {@code ClusterRun} is the sequence of one run, and {@code Invariant} lists the invariants.
 */
@NullMarked
package io.daybook.sim.cluster;

import org.jspecify.annotations.NullMarked;
