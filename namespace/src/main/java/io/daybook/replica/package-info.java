/**
 * A replicated state machine on top of a stream. The application implements {@link io.daybook.replica.StateMachine},
 * and each process runs it in a {@link io.daybook.replica.Replica}. This package uses only Daybook's public API.
 */
@NullMarked
package io.daybook.replica;

import org.jspecify.annotations.NullMarked;
