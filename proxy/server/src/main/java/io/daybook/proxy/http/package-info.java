/**
 * Streams for programs that speak HTTP: {@link io.daybook.proxy.http.HttpApi} finds out what is asked for; records and answers are JSON, lines of text, or events. The contract is in
 * docs/proxy.md.
 */
@NullMarked
package io.daybook.proxy.http;

import org.jspecify.annotations.NullMarked;
