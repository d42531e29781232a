/**
 * The operations of a proxy, independent of any protocol. Authorization, limits, routing and forwarding exist only
 * here; the protocol adapters translate to and from {@link io.daybook.proxy.service.StreamService}.
 */
@NullMarked
package io.daybook.proxy.service;

import org.jspecify.annotations.NullMarked;
