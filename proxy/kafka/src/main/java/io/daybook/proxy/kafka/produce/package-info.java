/** Produce and InitProducerId: converts the record batches of Kafka producers, and appends them to streams. */
@NullMarked
package io.daybook.proxy.kafka.produce;

import org.jspecify.annotations.NullMarked;
