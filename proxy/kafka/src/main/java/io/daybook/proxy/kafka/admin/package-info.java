/** The Kafka APIs that create, grow, configure and delete topics. */
@NullMarked
package io.daybook.proxy.kafka.admin;

import org.jspecify.annotations.NullMarked;
