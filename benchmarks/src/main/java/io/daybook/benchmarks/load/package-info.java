/**
 * The load generator behind {@code daybook bench}. It measures a cluster under a given load, and verifies that every
 * acknowledged record can be read back.
 *
 * <p>{@link io.daybook.benchmarks.load.LoadTarget} is the system under test, implemented by
 * {@link io.daybook.benchmarks.load.LedgerLoad} and {@link io.daybook.benchmarks.load.StreamLoad}.
 * {@link io.daybook.benchmarks.load.ClosedLoop} keeps a fixed number of appends in flight, and
 * {@link io.daybook.benchmarks.load.OpenLoop} appends at a fixed rate. {@link io.daybook.benchmarks.load.Verifier}
 * checks the records. {@link io.daybook.benchmarks.load.WriteLoad} shows how these parts form a run.
 * {@link io.daybook.benchmarks.load.LocalCluster} starts a temporary cluster.
 *
 * <p>Thread safety: one thread runs the workload and waits for results. A closed loop appends on the client's own event
 * loops, and an open loop uses one additional thread. The generator shares the machine with the system under test, so
 * it takes no locks, and costs only one copy and one clock reading per record.
 *
 * <p>This package does not depend on the command line. Only the {@code daybook} command may import it.
 */
@NullMarked
package io.daybook.benchmarks.load;

import org.jspecify.annotations.NullMarked;
