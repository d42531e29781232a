/**
 * The HTTP server through which operators monitor and manage a bookie or proxy: health checks, metrics, the admin API
 * and the web console.
 *
 * <p>{@link io.daybook.admin.AdminServer} is the entry point, and {@code RequestGuard} authorizes each of its requests.
 * {@link io.daybook.admin.AdminJson} creates JSON responses, and {@link io.daybook.admin.Problem} creates error
 * responses. This package does not depend on the bookie or the proxy, which supply their own metrics, readiness checks
 * and services.
 *
 * <p>Requests run on Armeria's event loops. Work that waits for a disk or another server must be asynchronous, or run
 * in a {@link io.daybook.admin.BlockingResponder}.
 */
@NullMarked
package io.daybook.admin;

import org.jspecify.annotations.NullMarked;
