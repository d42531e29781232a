/** The port for Kafka clients: connections, API versions and authentication. */
@NullMarked
package io.daybook.proxy.kafka.server;

import org.jspecify.annotations.NullMarked;
