package io.daybook.proxy.service;

import io.daybook.proxy.access.AuthenticatedRequest;
import io.daybook.proxy.access.Ticket;
import io.daybook.stream.StreamException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The client of one request or session: its permissions, the name under which its quota is counted, and how many
 * proxies have forwarded the request.
 *
 * <p>The {@link AuthenticatedRequest} remembers the permissions that the request has used. It aborts the request if one
 * of them is revoked or the token expires. Close the caller when the request is over.
 *
 * <p>Thread safety: immutable.
 */
public final class Caller implements AutoCloseable {
    private final @Nullable AuthenticatedRequest request;
    private final String quotaName;
    private final int hops;

    private Caller(@Nullable AuthenticatedRequest request, String quotaName, int hops) {
        this.request = request;
        this.quotaName = quotaName;
        this.hops = hops;
    }

    /**
     * Returns a caller that may do everything, for a port without authentication.
     *
     * @param address the client's IP address, which is used as its quota name
     */
    public static Caller unrestricted(String address) {
        return new Caller(null, address, 0);
    }

    /**
     * Returns a caller that may do what the access rules permit. Takes ownership of {@code request}.
     *
     * @param address the client's IP address
     */
    public static Caller authenticated(AuthenticatedRequest request, String address) {
        return new Caller(
                request,
                request.identity().trusted() ? address : request.identity().principal(),
                0);
    }

    /**
     * Returns a copy of this caller with the forwarding details of a request. The copy shares this caller's
     * authenticated request.
     *
     * @param hops how many proxies have forwarded the request, as an unsigned number
     * @param origin the quota name of the original client, or empty. It is ignored if this caller is authenticated and
     *     is not a proxy.
     */
    public Caller forwarded(int hops, String origin) {
        return new Caller(
                request, mayBeProxy() && !origin.isEmpty() ? origin : quotaName, hops < 0 ? Integer.MAX_VALUE : hops);
    }

    /** Returns whether this caller has authenticated as a proxy, or the port has no authentication. */
    public boolean mayBeProxy() {
        return request == null || request.identity().trusted();
    }

    /**
     * Checks that this caller may perform an operation. The service does this for every operation. An adapter can call
     * it earlier, to refuse a request before it reads or decodes the body.
     *
     * @param stream the name of the stream or group, the prefix for {@link Action#LIST}, or else empty
     * @throws StreamException.Denied if the access rules do not permit it
     */
    public void authorize(Action action, String stream) {
        if (request != null) {
            request.authorize(action.requiredPermissions(stream));
        }
    }

    /** Checks an operation as {@link #authorize} does, but returns false for a denial, which is audited. */
    public boolean tryAuthorize(Action action, String stream) {
        try {
            authorize(action, stream);
            return true;
        } catch (StreamException.Denied audited) {
            return false;
        }
    }

    /** Returns whether the port has authentication, so that rules and ACLs apply to this caller. */
    public boolean isAuthenticated() {
        return request != null;
    }

    /**
     * Returns whether this caller may perform an operation, for filtering a list. Unlike {@link #authorize}, this
     * method neither audits a denial nor aborts the request if the permission is revoked later.
     *
     * @param stream as for {@link #authorize}
     */
    public boolean permits(Action action, String stream) {
        return request == null || request.permits(action.requiredPermissions(stream));
    }

    /** Returns a ticket for reading {@code stream}, or nothing if the port has no authentication. */
    Optional<Ticket> ticket(String stream) {
        return request == null ? Optional.empty() : Optional.of(request.issueTicket(stream));
    }

    String quotaName() {
        return quotaName;
    }

    int hops() {
        return hops;
    }

    /** Stops checking the permissions of the request. */
    @Override
    public void close() {
        if (request != null) {
            request.close();
        }
    }
}
