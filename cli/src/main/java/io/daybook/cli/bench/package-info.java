/** The {@code daybook bench} commands. The workloads, runners and reports are in {@code io.daybook.benchmarks}. */
@NullMarked
package io.daybook.cli.bench;

import org.jspecify.annotations.NullMarked;
