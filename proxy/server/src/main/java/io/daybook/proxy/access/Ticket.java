package io.daybook.proxy.access;

import io.daybook.base.config.Secret;

/**
 * A credential for clients that cannot set headers, such as a browser's EventSource. A ticket is sent in the URL, so it
 * grants much less than the token from which it was derived: reading one stream, for a limited time. Every proxy of the
 * namespace accepts a ticket any number of times, as long as the original token would be accepted.
 *
 * @param text the value of the query parameter {@code ticket}
 * @param expiresMillis the expiry time, in milliseconds since the epoch
 */
public record Ticket(Secret text, long expiresMillis) {
    /** The scheme under which {@link Authenticator#authenticate} accepts a ticket in place of a bearer token. */
    public static final String SCHEME = "Ticket";
}
