package io.daybook.proxy.access;

import io.daybook.base.config.Secret;

/**
 * A credential for clients that cannot set headers, such as a browser's EventSource. It is sent in a URL, so it allows
 * much less than the token from which it was derived: reading one stream, for a limited time. Every proxy of the
 * namespace accepts it, any number of times, as long as it would accept that token.
 *
 * @param text the value of the query parameter {@code ticket}
 * @param expiresMillis when it expires, in milliseconds since the epoch
 */
public record Ticket(Secret text, long expiresMillis) {
    /** The scheme under which {@link Authenticator#authenticate} accepts a ticket in place of a bearer token. */
    public static final String SCHEME = "Ticket";
}
