package io.daybook.proxy.access;

import io.daybook.namespace.access.Identity;
import io.daybook.namespace.access.Permission;
import io.daybook.stream.StreamException;
import io.daybook.stream.StreamException.Outcome;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An authenticated request in flight, with the permissions that it has used so far. Thread-safe. */
public final class Admission implements AutoCloseable {
    private final Gate gate;
    private final Credential credential;
    private final String from;
    private final Consumer<StreamException> end;
    private final Set<Demand> granted = ConcurrentHashMap.newKeySet();

    Admission(Gate gate, Credential credential, String from, Consumer<StreamException> end) {
        this.gate = gate;
        this.credential = credential;
        this.from = from;
        this.end = end;
    }

    /** Returns the caller. */
    public Identity who() {
        return credential.identity();
    }

    /**
     * Authorizes operations. The request is ended if the caller loses one of these permissions later.
     *
     * @throws StreamException.Denied if the rules or the caller's ticket do not permit one of them
     */
    public void demand(List<Demand> demands) {
        String ticketStream = credential.ticketStream();
        // Also for operations that require no permission.
        if (ticketStream != null && !demands.equals(List.of(Demand.of(Permission.READ, ticketStream)))) {
            throw denied("this ticket only allows reading stream '%s'; send a bearer token".formatted(ticketStream));
        }
        for (Demand each : demands) {
            if (granted.contains(each)) {
                continue;
            }
            if (!each.isMet(gate.rules(), who())) {
                throw denied(
                        "%s may not %s; ask an administrator for an access rule".formatted(who().principal(), each));
            }
            granted.add(each);
        }
    }

    /**
     * Issues a ticket with which the caller can read {@code stream}.
     *
     * @throws StreamException.Denied if the caller may not read it, or has itself sent a ticket
     */
    public Ticket issueTicket(String stream) {
        if (credential.ticketStream() != null || who().trusted()) {
            throw denied("a ticket can only be requested with a caller's bearer token or certificate");
        }
        demand(List.of(Demand.of(Permission.READ, stream)));
        return gate.issueTicket(credential, stream);
    }

    private StreamException denied(String message) {
        return gate.audited(who().principal(), from, new StreamException.Denied(Outcome.NOT_APPLIED, message));
    }

    /** Ends the request if it would no longer be admitted. What it has sent so far may have been applied. */
    void recheck(long nowMillis) {
        boolean expired = !who().trusted() && credential.hasExpired(nowMillis);
        if (expired || !gate.hasTrustedKey(credential)) {
            // Expiry and key rotation are routine: they are not audited, and clients retry with their new token.
            if (gate.release(this)) {
                String reason = expired ? "the token has expired" : "the key of the token is no longer trusted";
                end.accept(new StreamException.Unavailable(Outcome.UNKNOWN, reason + "; retry with a new token", null));
            }
            return;
        }
        StreamException denial = lostAccess();
        if (denial != null && gate.release(this)) {
            end.accept(gate.audited(who().principal(), from, denial));
        }
    }

    private @Nullable StreamException lostAccess() {
        if (!gate.rules().knows(who())) {
            return Gate.revoked(Outcome.UNKNOWN);
        }
        for (Demand each : granted) {
            if (!each.isMet(gate.rules(), who())) {
                return new StreamException.Denied(
                        Outcome.UNKNOWN, "%s may no longer %s".formatted(who().principal(), each));
            }
        }
        return null;
    }

    /** Marks the request as finished. Idempotent. */
    @Override
    public void close() {
        gate.release(this);
    }
}
