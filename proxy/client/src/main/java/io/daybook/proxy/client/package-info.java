/**
 * The implementation of the stream API over gRPC, for applications that reach a cluster through its proxies.
 *
 * <p>Start reading at {@link io.daybook.proxy.client.ProxyNamespace}. Each client has one event loop, which serves its
 * connections and owns the state of all its writers, readers and cursors.
 */
@NullMarked
package io.daybook.proxy.client;

import org.jspecify.annotations.NullMarked;
