package io.daybook.proxy.access;

import io.daybook.base.error.ShellQuoting;
import io.daybook.namespace.access.Acl;
import io.daybook.namespace.access.Acls.Decision;
import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.Permission;
import io.daybook.namespace.access.StreamRules;
import io.daybook.proxy.access.RequiredPermission.Protocol;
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
    private final String remoteAddress;
    private final Consumer<StreamException> onAccessLost;
    private final Protocol protocol;
    private final Set<RequiredPermission> granted = ConcurrentHashMap.newKeySet();

    AuthenticatedRequest(
            Authenticator authenticator,
            Credential credential,
            String remoteAddress,
            Protocol protocol,
            Consumer<StreamException> onAccessLost) {
        this.protocol = protocol;
        this.authenticator = authenticator;
        this.credential = credential;
        this.remoteAddress = remoteAddress;
        this.onAccessLost = onAccessLost;
    }

    /** Returns the caller. */
    public Identity identity() {
        return credential.identity();
    }

    /**
     * Checks that the caller has all of {@code permissions}. If the caller loses one of them later, the request is
     * aborted, unless it stands for a {@linkplain Authenticator#authenticateConnection connection}.
     *
     * @throws StreamException.Denied if the rules or the caller's ticket do not permit one of them
     */
    public void authorize(List<RequiredPermission> permissions) {
        String ticketStream = credential.ticketStream();
        // A ticket allows only reading its stream. Even operations that require no permission are denied.
        if (ticketStream != null
                && !permissions.equals(List.of(RequiredPermission.of(Permission.READ, ticketStream)))) {
            throw denied("this ticket only allows reading stream '%s'; send a bearer token".formatted(ticketStream));
        }
        for (RequiredPermission permission : permissions) {
            if (granted.contains(permission)) {
                continue;
            }
            Decision decision = decide(permission);
            if (decision != Decision.ALLOWED) {
                throw denied("%s may not %s%s"
                        .formatted(
                                identity().principal(),
                                permission,
                                decision == Decision.DENIED
                                        ? ", because an ACL denies it; see 'daybook access list'"
                                        : "; %sask an administrator for an access rule%s"
                                                .formatted(
                                                        aclHint(permission) + listingHint(permission),
                                                        ruleHint(permission))));
            }
            // A Kafka connection outlives its operations, so it is not aborted when it loses a permission.
            if (protocol == Protocol.NATIVE) {
                granted.add(permission);
            }
        }
    }

    private Decision decide(RequiredPermission permission) {
        return identity().trusted() ? Decision.ALLOWED : permission.decide(authenticator.rules(), identity(), protocol);
    }

    /** Explains a denial that the caller's ACLs seem to contradict, or returns the empty string. */
    private String aclHint(RequiredPermission denied) {
        if (protocol == Protocol.KAFKA || !(denied instanceof RequiredPermission.OnStream wanted)) {
            return "";
        }
        if (wanted.decide(authenticator.rules(), identity(), Protocol.KAFKA) == Decision.ALLOWED) {
            return "over HTTP and gRPC, its ACLs do not cover this request, so ";
        }
        return wanted.operation() == Acl.Operation.DESCRIBE_CONFIGS ? "add an ACL for DescribeConfigs, or " : "";
    }

    /** Returns the command that grants the permission, or nothing if no rule covers exactly the requested streams. */
    private String ruleHint(RequiredPermission denied) {
        String options = denied.ruleOptions();
        return options == null
                ? ""
                : " in this proxy's namespace, such as 'daybook access allow %s'"
                        .formatted(ShellQuoting.quote(identity().principal()) + " " + options);
    }

    /** Returns whether the rules give the caller all of {@code permissions} now. A ticket gives none. */
    public boolean permits(List<RequiredPermission> permissions) {
        return credential.ticketStream() == null
                && permissions.stream().allMatch(permission -> decide(permission) == Decision.ALLOWED);
    }

    /**
     * Returns a hint for the error message, or an empty string. The hint names longer prefixes that the caller is
     * allowed to list.
     */
    private String listingHint(RequiredPermission denied) {
        if (!(denied instanceof RequiredPermission.OnAll listing) || listing.permission() != Permission.DESCRIBE) {
            return "";
        }
        List<String> allowed = authenticator.rules().rules().stream()
                .filter(rule -> rule.principal().equals(identity().principal())
                        || rule.principal().equals(StreamRules.ANYBODY))
                .map(StreamRules.Rule::listablePrefix)
                .filter(prefix -> prefix.startsWith(listing.prefix()))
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
     * @throws StreamException.Denied if the caller may not read the stream, or has authenticated with a ticket
     */
    public Ticket issueTicket(String stream) {
        if (credential.ticketStream() != null || identity().trusted()) {
            throw denied("a ticket can only be requested with a caller's bearer token or certificate");
        }
        authorize(List.of(RequiredPermission.of(Permission.READ, stream)));
        return authenticator.issueTicket(credential, stream);
    }

    /** The message names the subject of a certificate, which an ACL must repeat exactly. */
    private StreamException denied(String problem) {
        String message = identity().subject().isEmpty()
                        || authenticator.rules().acls().all().isEmpty()
                ? problem
                : "%s (in ACLs, this certificate is User:%s)"
                        .formatted(problem, identity().subject());
        return authenticator.auditDenial(
                identity().principal(), remoteAddress, new StreamException.Denied(Outcome.NOT_APPLIED, message));
    }

    /**
     * Aborts the request if its credential or permissions are no longer valid. The outcome is reported as unknown,
     * because part of the request may have been applied.
     */
    void recheck(long nowMillis) {
        boolean expired = !identity().trusted() && credential.hasExpired(nowMillis);
        if (expired || !authenticator.hasTrustedKey(credential)) {
            // Expiry and key rotation are routine: they are not audited, and clients retry with their new token.
            if (authenticator.release(this)) {
                String reason = expired ? "the token has expired" : "the key of the token is no longer trusted";
                onAccessLost.accept(
                        new StreamException.Unavailable(Outcome.UNKNOWN, reason + "; retry with a new token", null));
            }
            return;
        }
        StreamException missing = authenticator.missingMetadata(identity(), Outcome.UNKNOWN);
        if (missing != null) {
            if (authenticator.release(this)) {
                onAccessLost.accept(missing);
            }
            return;
        }
        StreamException denial = lostAccess();
        if (denial != null && authenticator.release(this)) {
            onAccessLost.accept(authenticator.auditDenial(identity().principal(), remoteAddress, denial));
        }
    }

    private @Nullable StreamException lostAccess() {
        if (!authenticator.rules().knows(identity())) {
            return Authenticator.revoked(identity(), Outcome.UNKNOWN);
        }
        for (RequiredPermission permission : granted) {
            if (decide(permission) != Decision.ALLOWED) {
                return new StreamException.Denied(
                        Outcome.UNKNOWN,
                        "%s may no longer %s".formatted(identity().principal(), permission));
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
