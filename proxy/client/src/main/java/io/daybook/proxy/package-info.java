/**
 * The client that reaches streams through proxies, without a connection to ZooKeeper or bookies. Applications select it
 * by passing a {@code daybook://} URI to {@code Daybook.connect}.
 */
@NullMarked
package io.daybook.proxy;

import org.jspecify.annotations.NullMarked;
