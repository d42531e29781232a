/** Streams through proxies, behind the same interfaces as those of a cluster's own client. {@link io.daybook.proxy.client.ProxyNamespace} is where to start. */
@NullMarked
package io.daybook.proxy.client;

import org.jspecify.annotations.NullMarked;
