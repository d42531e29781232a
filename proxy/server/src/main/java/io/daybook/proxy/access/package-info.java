/**
 * Authentication and authorization of a proxy's callers, without transport types.
 *
 * <p>{@link io.daybook.proxy.access.Gate} admits a request. Its {@link io.daybook.proxy.access.Admission} checks each
 * {@link io.daybook.proxy.access.Demand} against the access rules, and ends the request when the caller's credential
 * expires or is revoked.
 */
@NullMarked
package io.daybook.proxy.access;

import org.jspecify.annotations.NullMarked;
