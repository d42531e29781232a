/**
 * Consumer groups: the group APIs, served by Kafka's group coordinator. The types of that library are used only in this
 * package.
 */
@NullMarked
package io.daybook.proxy.kafka.group;

import org.jspecify.annotations.NullMarked;
