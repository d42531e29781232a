/**
 * Armeria-specific code that the HTTP and gRPC adapters share: authentication of requests, memory accounting and
 * back-pressure.
 */
@NullMarked
package io.daybook.proxy.transport;

import org.jspecify.annotations.NullMarked;
