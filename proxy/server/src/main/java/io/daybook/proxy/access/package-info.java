/**
 * Authentication and authorization of a proxy's callers, without transport types.
 *
 * <p>{@link io.daybook.proxy.access.Authenticator} authenticates a request. Its {@link io.daybook.proxy.access.AuthenticatedRequest} checks each
 * {@link io.daybook.proxy.access.RequiredPermission} against the access rules, and ends the request when the caller's credential
 * expires or is revoked.
 */
@NullMarked
package io.daybook.proxy.access;

import org.jspecify.annotations.NullMarked;
