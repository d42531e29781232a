/**
 * The threading model. A {@link io.daybook.base.exec.Loop} is a single thread with a task queue and timers, and a
 * {@link io.daybook.base.exec.Promise} is a future that completes on its loop. Every stateful object in Daybook belongs
 * to one loop, and other threads interact with it by submitting tasks. Only this package creates threads.
 *
 * <p>Background work is built from {@link io.daybook.base.exec.Async}, {@link io.daybook.base.exec.Retry} and
 * {@link io.daybook.base.exec.PeriodicTask}.
 */
@NullMarked
package io.daybook.base.exec;

import org.jspecify.annotations.NullMarked;
