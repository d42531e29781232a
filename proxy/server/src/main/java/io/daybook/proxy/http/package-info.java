/**
 * The HTTP adapter of {@link io.daybook.proxy.service.StreamService}. {@link io.daybook.proxy.http.Route} lists the
 * requests, and {@link io.daybook.proxy.http.HttpApi} serves them. The API is described in docs/reference/http.md.
 */
@NullMarked
package io.daybook.proxy.http;

import org.jspecify.annotations.NullMarked;
