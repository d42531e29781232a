/**
 * Limits the memory of a client. {@link io.daybook.stream.memory.ClientMemory} is the budget, and each writer and reader
 * has an account in it.
 */
@NullMarked
package io.daybook.stream.memory;

import org.jspecify.annotations.NullMarked;
