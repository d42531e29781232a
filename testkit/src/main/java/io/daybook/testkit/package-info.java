/**
 * Support for testing applications that use Daybook. {@link io.daybook.testkit.DaybookTest} runs a cluster in the JVM
 * of the tests, and {@link io.daybook.testkit.TestBookie} injects faults into it.
 *
 * <p>The bookies run the production code. Faults are injected only into their disks and network connections.
 */
@NullMarked
package io.daybook.testkit;

import org.jspecify.annotations.NullMarked;
