/**
 * Authentication and authorization of a bookie's clients.
 *
 * <p>{@link io.daybook.bookie.access.AccessRules} assigns {@link io.daybook.bookie.access.Role}s to identities, and
 * {@link io.daybook.bookie.access.AccessFile} reloads the rules from a file.
 * {@link io.daybook.bookie.access.AuthProvider} is the plug-in interface for authentication without certificates.
 * Denied requests go to the {@link io.daybook.base.audit.AuditLog}.
 *
 * <p>This package does not handle connections; {@code bookie.server} enforces the rules. See docs/operate/security.md.
 */
@NullMarked
package io.daybook.bookie.access;

import org.jspecify.annotations.NullMarked;
