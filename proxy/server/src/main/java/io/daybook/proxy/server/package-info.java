/** A proxy as a server: {@link io.daybook.proxy.server.ProxyServer} listens, and hands each request to what answers it. */
@NullMarked
package io.daybook.proxy.server;

import org.jspecify.annotations.NullMarked;
