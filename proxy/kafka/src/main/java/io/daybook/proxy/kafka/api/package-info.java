/** What the handlers of Kafka's APIs share: requests, the state of a connection, and the view of topics and brokers. */
@NullMarked
package io.daybook.proxy.kafka.api;

import org.jspecify.annotations.NullMarked;
