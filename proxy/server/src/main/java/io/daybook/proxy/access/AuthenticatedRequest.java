package io.daybook.proxy.access;

import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An authenticated request in flight, with the permissions that it has used so far. Thread-safe. */
public final class AuthenticatedRequest implements AutoCloseable {
    private static final int HINTED_PREFIXES_MAX = 3;

    private final Authenticator authenticator;
    private final Credential credential;
    private final String from;
    private final Consumer<StreamException> end;
    private final Set<RequiredPermission> granted = ConcurrentHashMap.newKeySet();

    AuthenticatedRequest(
            Authenticator authenticator, Credential credential, String from, Consumer<StreamException> end) {
        this.authenticator = authenticator;
        this.credential = credential;
        this.from = from;
        this.end = end;
    }

    /** Returns the caller. */
    public Identity identity() {
        return credential.identity();
    }

    /**
     * Authorizes operations. The request is ended if the caller loses one of these permissions later.
     *
     * @throws StreamException.Denied if the rules or the caller's ticket do not permit one of them
     */
    public void authorize(List<RequiredPermission> permissions) {
        String ticketStream = credential.ticketStream();
        // Also for operations that require no permission.
        if (ticketStream != null
                && !permissions.equals(List.of(RequiredPermission.of(Permission.READ, ticketStream)))) {
            throw denied("this ticket only allows reading stream '%s'; send a bearer token".formatted(ticketStream));
        }
        for (RequiredPermission each : permissions) {
            if (granted.contains(each)) {
                continue;
            }
            if (!each.isMet(authenticator.rules(), identity())) {
                throw denied("%s may not %s; %sask an administrator for an access rule"
                        .formatted(identity().principal(), each, listingHint(each)));
            }
            granted.add(each);
        }
    }

    /** Names longer prefixes that the caller may list, or returns an empty string. */
    private String listingHint(RequiredPermission denied) {
        if (!denied.below() || denied.permission() != Permission.DESCRIBE) {
            return "";
        }
        StreamRules rules = authenticator.rules();
        List<String> allowed = rules.rules().stream()
                .filter(rule -> rule.principal().equals(identity().principal())
                        || rule.principal().equals(StreamRules.ANYBODY))
                .map(rule -> rule.prefix().endsWith("/") ? rule.prefix() : rule.prefix() + "/")
                .filter(prefix -> prefix.startsWith(denied.stream()))
                .distinct()
                .limit(HINTED_PREFIXES_MAX)
                .toList();
        return allowed.isEmpty()
                ? ""
                : "to list streams, use the prefix '%s', or ".formatted(String.join("' or '", allowed));
    }

    /**
     * Issues a ticket with which the caller can read {@code stream}.
     *
     * @throws StreamException.Denied if the caller may not read it, or has itself sent a ticket
     */
    public Ticket issueTicket(String stream) {
        if (credential.ticketStream() != null || identity().trusted()) {
            throw denied("a ticket can only be requested with a caller's bearer token or certificate");
        }
        authorize(List.of(RequiredPermission.of(Permission.READ, stream)));
        return authenticator.issueTicket(credential, stream);
    }

    private StreamException denied(String message) {
        return authenticator.audited(
                identity().principal(), from, new StreamException.Denied(Outcome.NOT_APPLIED, message));
    }

    /** Ends the request if it would no longer be accepted. What it has sent so far may have been applied. */
    void recheck(long nowMillis) {
        boolean expired = !identity().trusted() && credential.hasExpired(nowMillis);
        if (expired || !authenticator.hasTrustedKey(credential)) {
            // Expiry and key rotation are routine: they are not audited, and clients retry with their new token.
            if (authenticator.release(this)) {
                String reason = expired ? "the token has expired" : "the key of the token is no longer trusted";
                end.accept(new StreamException.Unavailable(Outcome.UNKNOWN, reason + "; retry with a new token", null));
            }
            return;
        }
        StreamException denial = lostAccess();
        if (denial != null && authenticator.release(this)) {
            end.accept(authenticator.audited(identity().principal(), from, denial));
        }
    }

    private @Nullable StreamException lostAccess() {
        if (!authenticator.rules().knows(identity())) {
            return Authenticator.revoked(Outcome.UNKNOWN);
        }
        for (RequiredPermission each : granted) {
            if (!each.isMet(authenticator.rules(), identity())) {
                return new StreamException.Denied(
                        Outcome.UNKNOWN,
                        "%s may no longer %s".formatted(identity().principal(), each));
            }
        }
        return null;
    }

    /** Marks the request as finished. Idempotent. */
    @Override
    public void close() {
        authenticator.release(this);
    }
}
