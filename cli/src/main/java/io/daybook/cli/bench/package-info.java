/** The {@code daybook bench} commands. The workloads themselves are in {@code io.daybook.benchmarks}. */
@NullMarked
package io.daybook.cli.bench;

import org.jspecify.annotations.NullMarked;
