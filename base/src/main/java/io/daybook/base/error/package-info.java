/**
 * Error handling. {@link io.daybook.base.error.DaybookException} is the base class of all reported failures, and
 * carries an {@link io.daybook.base.error.Advice}. Each API defines one sealed hierarchy of subclasses.
 * {@link io.daybook.base.error.Check} verifies preconditions and invariants.
 */
@NullMarked
package io.daybook.base.error;

import org.jspecify.annotations.NullMarked;
