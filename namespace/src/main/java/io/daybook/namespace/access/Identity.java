package io.daybook.namespace.access;

import io.daybook.base.Internal;

/**
 * An authenticated client.
 *
 * @param principal the name of the client
 * @param token the id of the token that the client presented, or the empty string if it presented none
 * @param issuedMillis when the credential was issued, in milliseconds since the epoch
 * @param endsMillis when the token expires; {@link Long#MAX_VALUE} for a password, and for a certificate, whose validity
 *     is checked only when the connection is opened
 * @param trusted whether the client is another proxy of the same namespace, which has already checked the access rules
 *     for the request that it forwards
 * @param subject the distinguished name in the client's certificate (RFC 2253), or the empty string
 * @param userCreatedMillis {@link User#createdMillis} if the client presented a password, and otherwise 0
 * @hidden
 */
@Internal
public record Identity(
        String principal,
        String token,
        long issuedMillis,
        long endsMillis,
        boolean trusted,
        String subject,
        long userCreatedMillis) {

    /** Creates the identity of a client that has presented a token. */
    public Identity(String principal, String token, long issuedMillis, long endsMillis, boolean trusted) {
        this(principal, token, issuedMillis, endsMillis, trusted, "", 0);
    }

    /** Returns the identity of a client that has presented a certificate. */
    public static Identity ofCertificate(String principal, String subject, long issuedMillis) {
        return new Identity(principal, "", issuedMillis, Long.MAX_VALUE, false, subject, 0);
    }

    /** Returns whether the client has presented a password. */
    public boolean isUser() {
        return userCreatedMillis != 0;
    }
}
