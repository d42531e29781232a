/**
 * The stream API over gRPC, for applications that reach a cluster through its proxies.
 *
 * <p>{@link io.daybook.proxy.client.ProxyNamespace} is the entry point. Each client has one loop, which serves its
 * connections and owns the state of all its writers, readers and cursors.
 */
@NullMarked
package io.daybook.proxy.client;

import org.jspecify.annotations.NullMarked;
