/**
 * The gRPC protocol that proxies and their clients share: conversions between the messages of {@code daybook.proto} and
 * the types of {@code io.daybook.stream}, and connection settings.
 */
@NullMarked
package io.daybook.proxy.wire;

import org.jspecify.annotations.NullMarked;
