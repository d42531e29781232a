/**
 * The data behind the console's stream pages and charts. {@link io.daybook.proxy.console.ConsoleApi} samples all
 * streams and bookies in the background, keeps the samples of the last hour in memory, and serves them on the proxy's
 * admin port. The console itself is described in docs/operate/console.md.
 */
@NullMarked
package io.daybook.proxy.console;

import org.jspecify.annotations.NullMarked;
