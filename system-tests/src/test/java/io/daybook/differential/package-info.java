/** Sends the same seeded calls to a stock Kafka broker and to Daybook, and compares the results. */
@NullMarked
package io.daybook.differential;

import org.jspecify.annotations.NullMarked;
