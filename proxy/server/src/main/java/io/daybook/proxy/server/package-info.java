/**
 * Assembles a proxy. {@link io.daybook.proxy.server.ProxyProcess} starts and stops all of its parts, and {@link
 * io.daybook.proxy.server.ProxyServer} is the port on which it serves HTTP and gRPC.
 */
@NullMarked
package io.daybook.proxy.server;

import org.jspecify.annotations.NullMarked;
