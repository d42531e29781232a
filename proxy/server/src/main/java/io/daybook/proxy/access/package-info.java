/**
 * Authentication and authorization of a proxy's callers, without transport types.
 *
 * <p>{@link io.daybook.proxy.access.Authenticator} verifies a caller's credential. The resulting {@link
 * io.daybook.proxy.access.AuthenticatedRequest} checks each {@link io.daybook.proxy.access.RequiredPermission} against
 * the access rules, and ends the request when the credential expires or is revoked.
 */
@NullMarked
package io.daybook.proxy.access;

import org.jspecify.annotations.NullMarked;
