/** Serves Kafka's APIs for ACLs and users, and verifies the passwords of users. */
@NullMarked
package io.daybook.proxy.kafka.security;

import org.jspecify.annotations.NullMarked;
