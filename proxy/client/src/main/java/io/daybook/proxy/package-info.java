/**
 * Streams for programs that are no ledger clients: {@link io.daybook.proxy.server.ProxyServer} owns streams and appends to them for whoever sends it HTTP requests.
 */
@NullMarked
package io.daybook.proxy;

import org.jspecify.annotations.NullMarked;
